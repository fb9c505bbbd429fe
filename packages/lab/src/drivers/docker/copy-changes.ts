/**
 * Copies the files that were written to a container's own file system into the container that replaces it.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { posix } from 'node:path';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { isWithin } from '../../core/mounts.ts';
import { failingWith, run } from '../../run.ts';
import { docker, NO_SUCH_OBJECT } from './engine.ts';
import { filterTar, type TarEntry } from './filter-tar.ts';

/** The compile caches belong to the old image's code, and `/run` is a tmpfs. */
const NEVER_COPIED = ['/kubelab/.cache', '/opt/kubelab/.cache', '/run'];
const PROGRAM_PATH = /^\/(usr|s?bin|lib\w*|kubelab|opt\/kubelab)(\/|$)/;

/**
 * Runs in an image. It reads a list of paths, and prints a fingerprint of each, or null if the path is
 * missing.
 */
const FINGERPRINTS = `const of = (path) => {
  const info = fs.existsSync(path + '/.') ? fs.statSync(path) : fs.lstatSync(path, { throwIfNoEntry: false });
  if (info === undefined) return null;
  if (info.isSymbolicLink()) return fs.readlinkSync(path);
  return info.isFile() ? require('crypto').hash('sha256', fs.readFileSync(path)) : 'folder';
};
console.log(JSON.stringify(JSON.parse(fs.readFileSync(0)).map(of)))`;

interface Inspected {
  readonly image: string;
  readonly mounts: readonly { readonly Type: string; readonly Destination: string }[];
}

/**
 * Copies added and modified files with their owners, modes and links. Neither container may be running, and
 * `from` is not changed. Returns the modified programs that were left out, because the new image has another
 * version of them.
 */
export async function copyChanges(from: string, to: string): Promise<string[]> {
  const [old, next] = await Promise.all([inspect(from), inspect(to)]);
  const skipped = [...NEVER_COPIED, ...old.mounts.map(({ Destination }) => Destination)];
  const changed = (await changedPaths(from)).filter((path) => !skipped.some((each) => isWithin(path, each)));

  const programs = changed.filter((path) => PROGRAM_PATH.test(path));
  const updated = await updatedPaths(old.image, next.image, programs);
  const wanted = new Set(changed.filter((path) => !updated.has(path)).map(comparable));

  const mounts = next.mounts.toSorted((a, b) => b.Destination.length - a.Destination.length);
  const mountOf = (path: string) => mounts.find(({ Destination }) => isWithin(path, Destination));
  const leftOut: string[] = [];
  const unlinked: string[] = [];
  await copyEntries(['export', from], `${to}:/`, ({ path, isFolder, linkedPath }) => {
    if (updated.has(path) && !isFolder) leftOut.push(path);
    if (!wanted.has(comparable(path))) return false;

    // The engine would write through a bind mount, into a folder of the host.
    const mount = mountOf(path);
    if (mount?.Type === 'bind') {
      if (isFolder) return false;
      throw new Error(
        `the new mount at ${mount.Destination} would hide ${path}: move the file or change the mount`,
      );
    }

    if (linkedPath === undefined) return true;
    const canLink = wanted.has(comparable(linkedPath)) && mountOf(linkedPath) === mount;
    if (!canLink) unlinked.push(path);
    return canLink;
  });

  // A hard link becomes a copy if its other name is on another volume, or was not copied.
  for (const path of unlinked)
    await copyEntries(['cp', `${from}:${path}`, '-'], `${to}:${posix.dirname(path)}`, () => true);
  return leftOut;
}

async function inspect(container: string): Promise<Inspected> {
  const format = '{"image":{{json .Image}},"mounts":{{json .Mounts}}}';
  return JSON.parse(await docker('container', 'inspect', '--format', format, container)) as Inspected;
}

async function changedPaths(container: string): Promise<string[]> {
  // This calls `run` directly, because on a busy machine `docker diff` can exceed the timeout of the
  // `docker()` helper.
  const listing = await run(['docker', 'diff', container]);
  // A file name may contain a line break.
  const changes = listing.replace(/\n$/, '').split(/\n(?=[ACD] \/)/);
  return changes.filter((change) => /^[AC]/.test(change)).map((change) => change.slice(2));
}

/** Go and Node.js differ in how many replacement characters they produce for bytes that are not UTF-8. */
function comparable(path: string): string {
  return path.replaceAll(/\uFFFD+/g, '\uFFFD');
}

/** Returns the paths at which the new image has something other than the old one. */
async function updatedPaths(old: string, next: string, paths: readonly string[]): Promise<Set<string>> {
  if (old === next || paths.length === 0) return new Set();
  const fingerprints = async (image: string) => {
    const options = ['--rm', '--interactive', '--pull=never', '--network=none', '--entrypoint=node'];
    const printed = await run(
      ['docker', 'run', ...options, image, '-e', FINGERPRINTS],
      JSON.stringify(paths),
    );
    return JSON.parse(printed) as (string | null)[];
  };

  // `docker rmi --force` removes the image of a stopped container.
  const [before, after] = await Promise.all([
    fingerprints(old).catch(failingWith(NO_SUCH_OBJECT)),
    fingerprints(next),
  ]);
  return new Set(paths.filter((_, index) => after[index] !== null && after[index] !== before?.[index]));
}

/** Streams entries of the archive that `docker <read>` prints, so that none is unpacked on the host. */
async function copyEntries(
  read: readonly string[],
  target: string,
  isWanted: (entry: TarEntry) => boolean,
): Promise<void> {
  const reader = spawn('docker', read, { stdio: ['ignore', 'pipe', 'pipe'] });
  const writer = spawn('docker', ['cp', '-', target], { stdio: ['pipe', 'ignore', 'pipe'] });
  const failures = [writer, reader].map(async (child) => {
    const [message] = await Promise.all([text(child.stderr), once(child, 'close')]);
    if (child.exitCode === 0 || child.killed) return undefined;
    return new Error(message.trim() || `docker ${child.spawnargs[1]} was interrupted`);
  });

  let broken: Error | undefined;
  await pipeline(filterTar(reader.stdout, isWanted), writer.stdin).catch((error: Error) => {
    broken = error;
    if (!reader.stdout.readableEnded) reader.kill('SIGKILL');
    reader.stdout.destroy();
  });

  // The engine's message says more than the broken pipe that follows from it.
  const failure = (await Promise.all(failures)).find(Boolean) ?? broken;
  if (failure !== undefined) throw failure;
}
