import { spawn } from 'node:child_process';
import { createReadStream, createWriteStream } from 'node:fs';
import { open, stat } from 'node:fs/promises';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createZstdDecompress } from 'node:zlib';
import { errorMessage } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { decodeText } from '@kubelab/component-base/text';
import { checkTar, freeBytes, leadsOut, TarRefusal } from './check-tar.ts';
import { entriesOf, type ManifestEntry, plainArchive } from './plain-archive.ts';

/** An image in an archive. */
export interface ArchivedImage {
  /** The image's id, `sha256:…`, as the engine names it. */
  readonly id: string;
  /** The references (`name:tag`) under which the image was saved. */
  readonly tags: readonly string[];
}

/** An archive that every engine can load. */
export interface EngineArchive {
  readonly path: string;
  readonly images: readonly ArchivedImage[];
}

/** An OCI descriptor, as listed in `index.json` and in image indexes. */
interface Descriptor {
  readonly digest: string;
  readonly platform?: { readonly os?: string; readonly architecture?: string };
  readonly annotations?: Readonly<Record<string, string>>;
}
interface ImageManifest {
  readonly manifests?: readonly Descriptor[];
  readonly config?: Descriptor;
  readonly layers?: readonly Descriptor[];
}

/** The size limit for manifests and indexes. They are small, so a larger file cannot be one. */
const MANIFEST_BYTES_MAX = 4 << 20;
const ARCHIVE_BYTES_MAX = 64 * 2 ** 30;
const ENTRIES_MAX = 100_000;
/** The number of images in an OCI layout is limited, because the tar is read again for each image. */
const LAYOUT_IMAGES_MAX = 100;
/**
 * The annotations that may hold an image's full name. The standard OCI annotation, listed last, often holds
 * only the tag.
 */
const NAME_ANNOTATIONS = ['io.containerd.image.name', 'org.opencontainers.image.ref.name'];

/**
 * Reads an image archive created by `docker save`, `podman save`, `buildah`, `skopeo` or `nix`. Throws if the
 * file is not an image archive.
 *
 * The archive is a tar file that has a `manifest.json` or uses the OCI layout. It may be compressed with
 * gzip, xz, zstd or bzip2. If a container engine would not accept the archive, a converted copy is written to
 * `scratch`. An image that has no name is given `name`.
 */
export async function readArchive(path: string, scratch: string, name?: string): Promise<EngineArchive> {
  if ((await stat(path)).isDirectory())
    throw new Error(`${path} is a folder: use "docker save" to write an image to a file`);
  const unpacked = await unpack(path, scratch);
  const found = await readEntries(
    unpacked,
    path,
    (entry) => entry === 'manifest.json' || entry === 'index.json',
  );
  const manifest = found.get('manifest.json');
  const entries = await manifestOf(found, unpacked, path);
  requireInside(entries, path);
  const named = name === undefined ? entries : entries.map((entry) => ({ ...entry, RepoTags: [name] }));
  const images = named.map(({ Config, RepoTags }) => ({
    id: `sha256:${/[0-9a-f]{64}/.exec(Config)?.[0] ?? ''}`,
    tags: RepoTags ?? [],
  }));
  if (images.every(({ tags }) => tags.length === 0))
    throw new Error(`${path} has no image names: save the image by name, not by ID, or name it with --as`);
  const isPlain = !found.has('index.json') && name === undefined && manifest?.[0] !== 0xef;
  if (isPlain) return { path: unpacked, images };
  const rewritten = `${scratch}/engine.tar`;
  await pipeline(
    plainArchive(createReadStream(unpacked), () => named),
    createWriteStream(rewritten),
  ).catch((cause: unknown) => {
    const problem = `cannot copy ${path} to ${scratch} (${errorMessage(cause)})`;
    throw new Error(`${problem}: fix the cause, or set TMPDIR to another folder`, { cause });
  });
  return { path: rewritten, images };
}

function requireInside(entries: readonly ManifestEntry[], path: string): void {
  const files = [entries].flat().flatMap((entry) => [entry?.Config, entry?.Layers ?? []].flat());
  if (!Array.isArray(entries) || files.some((file) => typeof file !== 'string'))
    throw new Error(`${path} is damaged: its manifest is not a list of images`);
  const outside = files.find(leadsOut);
  if (outside !== undefined)
    throw new Error(
      `${path} was rejected: ${JSON.stringify(outside)} in its manifest points outside the archive`,
    );
}

async function manifestOf(
  found: ReadonlyMap<string, Buffer>,
  unpacked: string,
  path: string,
): Promise<readonly ManifestEntry[]> {
  const manifest = found.get('manifest.json');
  if (manifest !== undefined) return parse(manifest, path) as ManifestEntry[];
  const index = found.get('index.json');
  if (index === undefined)
    throw new Error(
      `${path} is not an image archive: it has neither a manifest.json nor an index.json ("docker save" creates one)`,
    );
  const { manifests = [] } = parse(index, path) as ImageManifest;
  if (manifests.length > LAYOUT_IMAGES_MAX)
    throw new Error(`${path} was rejected: it has more than ${LAYOUT_IMAGES_MAX} images`);
  return Promise.all(manifests.map((descriptor) => fromLayout(descriptor, unpacked, path)));
}

/** Reads an image from an OCI layout. For a multi-platform image, this machine's platform is used. */
async function fromLayout(descriptor: Descriptor, unpacked: string, path: string): Promise<ManifestEntry> {
  const name = NAME_ANNOTATIONS.map((key) => descriptor.annotations?.[key]).find(
    (each) => each !== undefined && /[:/]/.test(each),
  );
  let current: Descriptor | undefined = descriptor;
  for (let depth = 0; current !== undefined && depth < 4; depth++) {
    const blob = blobPath(current);
    const bytes = (await readEntries(unpacked, path, (entry) => entry === blob)).get(blob);
    if (bytes === undefined) throw new Error(`${path} is incomplete: ${blob} is missing`);
    const manifest = parse(bytes, path) as ImageManifest;
    if (manifest.config !== undefined)
      return {
        Config: blobPath(manifest.config),
        RepoTags: name === undefined ? null : [name],
        Layers: (manifest.layers ?? []).map(blobPath),
      };
    current = manifest.manifests?.find(isForHere);
  }
  throw new Error(`${path} has no image for linux/${architecture()}`);
}

function blobPath({ digest }: Descriptor): string {
  return `blobs/${digest.replace(':', '/')}`;
}

function isForHere({ platform }: Descriptor): boolean {
  return platform === undefined || (platform.os === 'linux' && platform.architecture === architecture());
}

function architecture(): string {
  return process.arch === 'x64' ? 'amd64' : process.arch;
}

function parse(bytes: Buffer, path: string): unknown {
  try {
    return JSON.parse(decodeText(bytes, path));
  } catch (error) {
    throw new Error(`${path} is damaged: its manifest is not JSON`, { cause: error });
  }
}

type Packing = 'gzip' | 'xz' | 'zstd' | 'bzip2';

const MAGIC: readonly (readonly [hex: string, kind: Packing])[] = [
  ['1f8b', 'gzip'],
  ['fd377a585a00', 'xz'],
  ['28b52ffd', 'zstd'],
  ['425a68', 'bzip2'],
];

/**
 * Validates the archive and returns the path of the uncompressed tar. A compressed archive is decompressed
 * into `scratch`.
 */
async function unpack(path: string, scratch: string): Promise<string> {
  const start = await firstBytes(path, 6).catch((error: unknown) => {
    throw tarProblem(path, error);
  });
  const kind = MAGIC.find(([hex]) => start.startsWith(hex))?.[1];
  const target = kind === undefined ? path : `${scratch}/unpacked.tar`;
  const bytesMax = Math.min(ARCHIVE_BYTES_MAX, kind === undefined ? Infinity : await freeBytes(scratch));
  const parts = kind === undefined ? createReadStream(path) : unpackTo(target, kind, path);
  await checkTar(parts, { file: path, entriesMax: ENTRIES_MAX, bytesMax, mayLinkInside: true }).catch(
    (error: unknown) => {
      throw error instanceof TarRefusal ? error : tarProblem(path, error);
    },
  );
  return target;
}

/**
 * Decompresses the archive into `target`, and yields each chunk that it writes. Writing therefore stops as
 * soon as the caller rejects the archive.
 */
async function* unpackTo(target: string, kind: Packing, path: string): AsyncGenerator<Buffer> {
  await using file = await open(target, 'w');
  try {
    const parts = kind === 'gzip' || kind === 'zstd' ? unpackHere(kind, path) : unpackBy(kind, path);
    for await (const part of parts) {
      await file.writeFile(part);
      yield part;
    }
  } catch (error) {
    throw new TarRefusal(`${path} cannot be unpacked: ${errorMessage(error)}`, { cause: error });
  }
}

function unpackHere(kind: 'gzip' | 'zstd', path: string): AsyncIterable<Buffer> {
  const plain = kind === 'gzip' ? createGunzip() : createZstdDecompress();
  pipeline(createReadStream(path), plain).catch(harmless('the reader of the stream receives the error too'));
  return plain;
}

async function firstBytes(path: string, count: number): Promise<string> {
  await using file = await open(path);
  const { buffer, bytesRead } = await file.read(Buffer.alloc(count), 0, count, 0);
  return buffer.subarray(0, bytesRead).toString('hex');
}

/** Decompresses with the host's `xz` or `bzip2` program, because Node.js does not support these formats. */
async function* unpackBy(program: 'xz' | 'bzip2', path: string): AsyncGenerator<Buffer> {
  const child = spawn(program, ['--decompress', '--stdout', '--', path], {
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  const problem = new Promise<string | undefined>((resolve) => {
    child.once('error', () => resolve(`it was compressed with ${program}, which is not installed`));
    child.once('exit', (code) => resolve(code === 0 ? undefined : `${program} reports that it is damaged`));
  });
  yield* child.stdout;
  const why = await problem;
  if (why !== undefined) throw new Error(why);
}

function tarProblem(path: string, error: unknown): Error {
  const why = errorMessage(error);
  if (error instanceof Error && 'syscall' in error)
    return new Error(`${path} cannot be read (${why}): fix the cause and try again`, { cause: error });
  return new Error(
    /end of data/i.test(why)
      ? `${path} is truncated: save or download it again`
      : `${path} is not an image archive: ${why}`,
    { cause: error },
  );
}

/**
 * Reads the entries of a tar archive for which `isWanted` returns true. The result is keyed by entry name,
 * without a leading `./`.
 */
async function readEntries(
  tar: string,
  path: string,
  isWanted: (name: string) => boolean,
): Promise<Map<string, Buffer>> {
  const found = new Map<string, Buffer>();
  try {
    for await (const { name, header, content } of entriesOf(createReadStream(tar))) {
      if (!isWanted(name)) continue;
      if ((header.size ?? 0) > MANIFEST_BYTES_MAX) throw new Error(`its ${name} is larger than 4 MiB`);
      found.set(name, await buffer(content));
    }
  } catch (error) {
    throw tarProblem(path, error);
  }
  return found;
}
