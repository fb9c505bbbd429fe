/** Reads and writes the files of stopped containers as tar streams, so that none is unpacked on the host. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { isWithin } from '../../core/mounts.ts';
import { run } from '../../run.ts';
import { EXACT } from '../volume-archive.ts';
import { WITHOUT_SELINUX_LABEL } from './containers.ts';
import { docker } from './engine.ts';
import { filterTar, type Selector, type TarEntry, type TarFile } from '../../images/filter-tar.ts';
import { KEPT_FOLDERS } from './kept-folders.ts';

/** The suffix of the name of the container that `openVolumes` runs. */
export const HELPER_SUFFIX = '_files';

/** Reads a list of paths, and removes those that exist. The find of BusyBox has no `-delete`. */
const REMOVE = `xargs -0 sh -ec 'for each; do
  [ -e "$each" ] || [ -L "$each" ] || continue
  find "$each" -xdev -depth -type d -exec rmdir {} ";" -o -exec rm -f {} ";"
done' -`;

export interface Mount {
  readonly Type: string;
  readonly Name: string;
  readonly Destination: string;
}

export interface Container {
  readonly name: string;
  readonly image: string;
  readonly id: string;
  readonly labels: Readonly<Record<string, string>> | null;
  readonly mounts: readonly Mount[];
}

/** A path that was added (A), changed (C) or deleted (D) in a container's own file system. */
export interface Change {
  readonly kind: string;
  readonly path: string;
}

/** The arguments of the `docker` commands that print an archive of some files, and that unpack one. */
export interface Files {
  readonly read: readonly string[];
  readonly write: readonly string[];
}

export interface Volumes extends Files, AsyncDisposable {
  /** Treats `root` as the root directory, and reads only this folder of it. */
  below(root: string, ...folders: string[]): Files;
  remove(paths: readonly string[]): Promise<unknown>;
  /** Runs a shell script that sees the volumes. */
  run(script: string, input?: string): Promise<string>;
}

export async function inspectContainer(name: string): Promise<Container> {
  const format =
    '{"image":{{json .Image}},"id":{{json .ID}},"labels":{{json .Config.Labels}},"mounts":{{json .Mounts}}}';
  return { ...JSON.parse(await docker('container', 'inspect', '--format', format, name)), name } as Container;
}

export async function changesOf({ name }: Container): Promise<Change[]> {
  // This calls `run` directly, because on a busy machine `docker diff` can exceed the timeout of the
  // `docker()` helper.
  const listing = await run(['docker', 'diff', name]);
  // A file name may contain a line break.
  const lines = listing.replace(/\n$/, '').split(/\n(?=[ACD] \/)/);
  return lines.filter(Boolean).map((line) => ({ kind: line.charAt(0), path: line.slice(2) }));
}

/** Go and Node.js differ in how many replacement characters they produce for bytes that are not UTF-8. */
export function comparable(path: string): string {
  return path.replaceAll(/\uFFFD+/g, '\uFFFD');
}

export function isKeptVolume({ Type, Destination }: Mount): boolean {
  return Type === 'volume' && KEPT_FOLDERS.includes(Destination);
}

/** Returns the innermost mount that contains the path. */
export function mountOf({ mounts }: Container, path: string): Mount | undefined {
  const outer = mounts.filter(({ Destination }) => isWithin(path, Destination));
  return outer.sort((a, b) => b.Destination.length - a.Destination.length)[0];
}

/**
 * The container's own file system. Do not write a path that is in a mount: Docker would write to the mount,
 * and podman to the folder that the mount hides.
 */
export function rootOf({ name }: Container): Files {
  return { read: ['export', name], write: ['cp', '-', `${name}:/`] };
}

/**
 * Runs a helper container that has these volumes of `container` at the same paths. It has the same labels
 * too, so that the lab's next command finds it if this one is killed.
 */
export async function openVolumes(container: Container, mounts: readonly Mount[]): Promise<Volumes> {
  const name = container.name + HELPER_SUFFIX;
  const options = [
    ['--pull=never', '--network=none', '--cap-add=MKNOD', `--security-opt=${WITHOUT_SELINUX_LABEL}`],
    Object.entries(container.labels ?? {}).map((label) => `--label=${label.join('=')}`),
    mounts.map(({ Name, Destination }) => `--volume=${Name}:${Destination}`),
    ['--stop-signal=KILL', '--entrypoint=sleep'],
  ].flat();
  await using stack = new AsyncDisposableStack();
  await docker('create', `--name=${name}`, ...options, container.image, '86400');
  stack.defer(async () => void (await docker('rm', '--force', name)));
  await docker('start', name);

  const shell = (script: string) => ['exec', '--interactive', name, 'sh', '-ec', script];
  // The tar of BusyBox has no options for extended attributes.
  const exact = `$(tar --version 2>&1 | grep -q GNU && echo '${EXACT.extract.join(' ')}')`;
  const below = (root: string, ...folders: string[]) => ({
    read: shell(`tar --numeric-owner -C ${root} -cf - ${folders.map((path) => path.slice(1)).join(' ')}`),
    write: shell(`set -f; tar --numeric-owner ${exact} -C ${root} -xpf -`),
  });
  const runScript = (script: string, input?: string) => run(['docker', ...shell(script)], input);
  const started = stack.move();
  return {
    ...below('/', ...mounts.map(({ Destination }) => Destination)),
    below,
    remove: (paths) => runScript(REMOVE, paths.join('\0')),
    run: runScript,
    [Symbol.asyncDispose]: () => started.disposeAsync(),
  };
}

export function listFiles(files: Files): Promise<Map<string, TarFile>> {
  return copyEntries(files, undefined, () => false);
}

/** Copies the selected entries, and returns all files of `from` by their keys. */
export async function copyEntries(
  from: Files,
  to: Files | undefined,
  select: Selector,
): Promise<Map<string, TarFile>> {
  const reader = spawn('docker', from.read, { stdio: ['ignore', 'pipe', 'pipe'] });
  const writer = to && spawn('docker', to.write, { stdio: ['pipe', 'ignore', 'pipe'] });
  const failures = (writer ? [writer, reader] : [reader]).map(async (child) => {
    const [message] = await Promise.all([text(child.stderr), once(child, 'close')]);
    if (child.exitCode === 0 || child.killed) return undefined;
    // After the first error, tar reports one for every file.
    return new Error(
      message.trim().split('\n', 3).join('; ') || `docker ${child.spawnargs[1]} was interrupted`,
    );
  });

  const files = new Map<string, TarFile>();
  const output = writer?.stdin ?? new Writable({ write: (_part, _encoding, done) => done() });
  let broken: Error | undefined;
  await pipeline(filterTar(reader.stdout, select, files), output).catch((error: Error) => {
    broken = error;
    if (!reader.stdout.readableEnded) reader.kill('SIGKILL');
    reader.stdout.destroy();
  });

  // The engine's message says more than the broken pipe that follows from it.
  const failure = (await Promise.all(failures)).find(Boolean) ?? broken;
  if (failure !== undefined) throw failure;
  return files;
}

/**
 * Copies the hard links whose other name is on another volume or was not copied, as separate files. Then
 * throws unless `to` has all of the expected files.
 */
export async function finishCopy(
  from: Files,
  to: Files,
  expected: readonly TarFile[],
  canLink: (entry: TarEntry) => boolean,
): Promise<void> {
  // An archive has each file's content once, so every pass makes one copy of it.
  for (let left = expected.filter((file) => !canLink(file)); left.length > 0;) {
    const names = new Map(left.map(({ key, linkedKey }) => [linkedKey, key]));
    await copyEntries(from, to, ({ key }) => names.get(key) ?? false);
    left = left.filter(({ key, linkedKey }) => names.get(linkedKey) !== key);
  }

  if (expected.length === 0) return;
  const found = await listFiles(to);
  const wrong = expected.find(({ key, fingerprint }) => found.get(key)?.fingerprint !== fingerprint);
  if (wrong !== undefined)
    throw new Error(
      `the copy of ${wrong.path} ${found.has(wrong.key) ? 'differs from the original' : 'is missing'}`,
    );
}

export function shortList(paths: readonly string[]): string {
  return paths.slice(0, 3).join(', ') + (paths.length > 3 ? ` and ${paths.length - 3} more files` : '');
}
