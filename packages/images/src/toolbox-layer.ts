/** Collects the files of the toolbox image from this machine. */
import { createReadStream, existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { failingWith, findProgram, NOT_INSTALLED, run } from '@kubelab/lab/processes';
import { type Pack, pack } from 'tar-stream';
import { type StrippedProgram, strippedProgram } from './stripped-program.ts';
import { APPLETS_PROGRAM, wgetFiles } from './wget-timeout.ts';

/** These programs are used if the machine has no BusyBox, so that a user can still look around in a pod. */
const BASIC_PROGRAMS = ['sh', 'cat', 'env', 'ls', 'sleep'];
/**
 * Before version 2.34, glibc loads these libraries when it first resolves a name, so `ldd` does not list
 * them.
 */
const RESOLVER_LIBRARIES = ['libnss_dns.so.2', 'libnss_files.so.2', 'libresolv.so.2'];
const TEXTS = {
  'etc/passwd': 'root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534:nobody:/:/bin/sh\n',
  'etc/group': 'root:x:0:\nnogroup:x:65534:\n',
  'etc/nsswitch.conf': 'hosts: files dns\n',
};
export const CHUNK_BYTES = 1 << 20;
/** All entries have the same timestamp, so that the image is reproducible. */
export const mtime = new Date(0);

interface Contents {
  /** The files to copy from this machine, keyed by their paths in the image. */
  readonly files: ReadonlyMap<string, StrippedProgram & { readonly path: string }>;
  /**
   * Programs that are generated or modified instead of being copied from the machine, keyed by their paths in
   * the image.
   */
  readonly generated: ReadonlyMap<string, Buffer>;
  /** The names of the BusyBox applets. */
  readonly applets: readonly string[];
  readonly libraryFolders: readonly string[];
}

/**
 * Returns the toolbox's only layer, which has this process's Node.js binary, and BusyBox or a few basic
 * programs.
 */
export async function toolboxLayer(): Promise<{ readonly layer: Readable; readonly env: readonly string[] }> {
  const contents = await findContents();
  const env = ['PATH=/bin', `LD_LIBRARY_PATH=${contents.libraryFolders.join(':')}`];
  return { layer: layerOf(contents), env };
}

async function findContents(): Promise<Contents> {
  const busybox = await findProgram('busybox');
  const programs = new Map([['bin/node', process.execPath]]);
  for (const name of busybox === undefined ? BASIC_PROGRAMS : ['busybox']) {
    const path = await findProgram(name);
    if (path !== undefined) programs.set(`bin/${name}`, path);
  }
  const linked = (await Promise.all([...programs.values()].map(librariesOf))).flat();
  const libraryFolders = [...new Set(linked.map((path) => dirname(path)))];
  const resolvers = libraryFolders.flatMap((folder) => RESOLVER_LIBRARIES.map((name) => join(folder, name)));
  const libraries = [...linked, ...resolvers.filter((path) => existsSync(path))];
  const listed = busybox === undefined ? '' : await run([busybox, '--list']);
  const applets = listed.split('\n').filter(Boolean);
  const generated = busybox === undefined ? new Map<string, Buffer>() : await wgetFiles(busybox, applets);
  const files = [...programs, ...libraries.map((path) => [path.slice(1), path] as const)].map(
    async ([name, path]) => [name, { path, ...(await strippedProgram(path)) }] as const,
  );
  return {
    files: new Map(await Promise.all(files)),
    generated,
    applets: applets.filter((name) => name !== 'busybox' && !generated.has(`bin/${name}`)),
    libraryFolders,
  };
}

/**
 * Returns the shared libraries that a program needs. `ldd` fails for a statically linked program, so the
 * result is then empty.
 */
async function librariesOf(program: string): Promise<string[]> {
  const lines =
    (await run(['ldd', program]).catch(
      failingWith(NOT_INSTALLED, /not a (valid )?dynamic|^exit 1$|exited with unknown/i),
    )) ?? '';
  // With musl and newer versions of glibc, `ldd` prints the dynamic loader as "path => path". Programs look
  // for the loader at the first path.
  return [...lines.matchAll(/(?<=^\s*|=> )\/.*?(?= => | \(0x)/gm)].map(([path]) => join(path));
}

function layerOf({ files, generated, applets }: Contents): Readable {
  return packed(async (layer) => {
    const folders = [...files.keys(), ...Object.keys(TEXTS)].flatMap(foldersAbove);
    for (const name of new Set([...folders, 'root']))
      layer.entry({ name, type: 'directory', mode: 0o755, mtime });
    layer.entry({ name: 'tmp', type: 'directory', mode: 0o1777, mtime });
    for (const [name, text] of Object.entries(TEXTS)) layer.entry({ name, mtime }, text);
    for (const [name, bytes] of generated) layer.entry({ name, mode: 0o755, mtime }, bytes);
    const linkname = generated.has(`bin/${APPLETS_PROGRAM}`) ? APPLETS_PROGRAM : 'busybox';
    for (const name of applets) layer.entry({ name: `bin/${name}`, type: 'symlink', linkname, mtime });
    for (const [name, { path, head, size }] of files) {
      const rest = { start: head.length, end: size - 1, highWaterMark: CHUNK_BYTES };
      const chunks = async function* () {
        yield head;
        if (size > head.length) yield* createReadStream(path, rest);
      };
      await pipeline(chunks, layer.entry({ name, size, mode: 0o755, mtime }));
    }
  });
}

/** `usr/lib/libc.so` → `usr`, `usr/lib` */
function foldersAbove(path: string): string[] {
  const folder = dirname(path);
  return folder === '.' ? [] : [...foldersAbove(folder), folder];
}

/** Returns a tar stream that `fill` writes while it is read. If `fill` fails, the stream emits the error. */
export function packed(fill: (tar: Pack) => Promise<void>): Readable {
  const tar = pack();
  fill(tar).then(
    () => tar.finalize(),
    (error: unknown) => tar.destroy(error as Error),
  );
  return Readable.from(tar, { objectMode: false });
}
