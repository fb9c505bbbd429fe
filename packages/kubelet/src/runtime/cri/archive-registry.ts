/**
 * Serves a `docker save` archive as a read-only registry on loopback, because pulling is the only way to add
 * an image with CRI.
 */
import { createHash, hash } from 'node:crypto';
import { once } from 'node:events';
import { createReadStream, createWriteStream } from 'node:fs';
import { mkdir, mkdtempDisposable, readFile } from 'node:fs/promises';
import type { Server } from 'node:http';
import { dirname, join, normalize } from 'node:path';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { Clock } from '@kubelab/component-base';
import { ARCHIVE_REGISTRY } from '@kubelab/component-base/default-networks';
import { harmless } from '@kubelab/component-base/errors';
import { freeChunks } from '@kubelab/component-base/free-chunks';
import { http } from '@kubelab/component-base/http';
import { extract } from 'tar-stream';
import { digestName } from '../by-digest.ts';
import { ALIAS_PREFIX, aliasOf } from '../image-alias.ts';

const OCI = 'application/vnd.oci.image';
const COMPRESSIONS = { '1f8b': '+gzip', '28b5': '+zstd' } as Readonly<Record<string, string>>;
const PORT_RETRY_MS = 200;
const PORT_WAIT_MS_MAX = 10 * 60_000;

interface Blob {
  readonly path: string;
  readonly digest: string;
  readonly size: number;
  readonly compression: string;
}

interface ArchivedImage {
  readonly Config: string;
  readonly RepoTags: readonly string[] | null;
  readonly Layers: readonly string[];
}

export interface ServeOptions {
  /**
   * The requested image name. If it contains a digest, the archive's first image is also served under this
   * name.
   */
  readonly name: string;
  /** A folder with room for the unpacked archive. */
  readonly scratch: string;
  readonly clock: Pick<Clock, 'monotonic' | 'sleep'>;
  readonly address?: { readonly host: string; readonly port: number };
}

/**
 * Serves the images in the archive from a temporary registry, and calls `pull` with each image's alias. The
 * registry stops when the last call has finished.
 */
export async function serveArchive(
  tar: Readable,
  { name, scratch, clock, address = ARCHIVE_REGISTRY }: ServeOptions,
  pull: (alias: string) => Promise<void>,
): Promise<void> {
  await mkdir(scratch, { recursive: true });
  await using folder = await mkdtempDisposable(join(scratch, 'archive-'));
  const { blobs, blobAt } = await unpack(tar, folder.path);
  const images = JSON.parse(await readFile(blobAt('manifest.json').path, 'utf8')) as ArchivedImage[];
  const manifests = new Map<string, string>();
  for (const image of images) {
    const byDigest = image === images[0] && digestName(name) !== undefined ? [name] : [];
    for (const tag of [...(image.RepoTags ?? []), ...byDigest])
      manifests.set(aliasOf(tag), manifestOf(blobAt(image.Config), image.Layers.map(blobAt)));
  }
  const server = http.createServer(({ url = '' }, response) => {
    const [, repository, kind, reference = ''] = /^\/v2\/(.+)\/(manifests|blobs)\/([^/]+)$/.exec(url) ?? [];
    const manifest =
      kind === 'manifests' ? manifests.get(`${ALIAS_PREFIX}${repository}:${reference}`) : undefined;
    const blob = kind === 'blobs' ? blobs.find(({ digest }) => digest === reference) : undefined;
    if (manifest !== undefined) {
      const digest = `sha256:${hash('sha256', manifest)}`;
      response
        .writeHead(200, { 'content-type': `${OCI}.manifest.v1+json`, 'docker-content-digest': digest })
        .end(manifest);
    } else if (blob !== undefined) {
      response.writeHead(200, { 'content-length': blob.size });
      pipeline(createReadStream(blob.path), freeChunks, response).catch(
        harmless('the image pull reports the error'),
      );
    } else response.writeHead(url === '/v2/' ? 200 : 404).end();
  });
  await listenWhenFree(server, address, clock);
  try {
    for (const alias of manifests.keys()) await pull(alias);
  } finally {
    server.close().closeAllConnections();
  }
}

function manifestOf(config: Blob, layers: readonly Blob[]): string {
  const describe = (mediaType: string, { digest, size }: Blob) => ({ mediaType, digest, size });
  return JSON.stringify({
    schemaVersion: 2,
    mediaType: `${OCI}.manifest.v1+json`,
    config: describe(`${OCI}.config.v1+json`, config),
    layers: layers.map((layer) => describe(`${OCI}.layer.v1.tar${layer.compression}`, layer)),
  });
}

/**
 * Unpacks the archive into numbered files, so that untrusted entry names are never used as paths on the node.
 */
async function unpack(tar: Readable, folder: string) {
  const files = new Map<string, Blob>();
  const links = new Map<string, string>();
  const entries = extract();
  pipeline(tar, entries).catch(harmless('the loop below throws the same error'));
  let count = 0;
  for await (const entry of entries) {
    const { name, type, linkname } = entry.header;
    // If a layer occurs more than once, `docker save` stores the duplicates as links.
    if (linkname) links.set(normalize(name), join(type === 'symlink' ? dirname(name) : '.', linkname));
    if (type !== 'file') {
      entry.resume();
      continue;
    }
    const path = join(folder, String(count++));
    const sum = createHash('sha256');
    let magic = '';
    const measure = async function* () {
      for await (const chunk of entry as AsyncIterable<Buffer>) {
        magic += chunk.toString('hex', 0, 2 - magic.length / 2);
        sum.update(chunk);
        yield chunk;
      }
    };
    await pipeline(measure, freeChunks, createWriteStream(path));
    const [digest, size] = [`sha256:${sum.digest('hex')}`, entry.header.size ?? 0];
    files.set(normalize(name), { path, digest, size, compression: COMPRESSIONS[magic] ?? '' });
  }
  const blobAt = (name: string): Blob => {
    const blob = files.get(links.get(normalize(name)) ?? normalize(name));
    if (blob === undefined) throw new Error(`the image archive has no ${name}`);
    return blob;
  };
  return { blobs: [...files.values()], blobAt };
}

/**
 * Listens on the address, and retries while the address is in use. The port acts as a lock, so only one image
 * is loaded at a time, even across processes.
 */
async function listenWhenFree(server: Server, address: object, clock: ServeOptions['clock']): Promise<void> {
  const untilMs = clock.monotonic() + PORT_WAIT_MS_MAX;
  for (;;) {
    try {
      return void (await once(server.listen(address), 'listening'));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE' || clock.monotonic() > untilMs) throw error;
      await clock.sleep(PORT_RETRY_MS);
    }
  }
}
