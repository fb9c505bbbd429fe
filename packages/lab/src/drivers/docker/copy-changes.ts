/**
 * Copies the files that were written to a container's own file system into the container that replaces it.
 */
import { isWithin } from '../../core/mounts.ts';
import { failingWith, run } from '../../run.ts';
import {
  type Container,
  copyEntries,
  type Files,
  listFiles,
  mountOf,
  openVolumes,
  rootOf,
} from './container-files.ts';
import { NO_SUCH_OBJECT } from './engine.ts';
import { pathOf, type TarEntry, type TarFile } from './filter-tar.ts';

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

/** Reads a list of paths, and removes those that exist. The find of BusyBox has no `-delete`. */
const REMOVE = `xargs -0 sh -ec 'for each; do
  [ -e "$each" ] || [ -L "$each" ] || continue
  find "$each" -xdev -depth -type d -exec rmdir {} ";" -o -exec rm -f {} ";"
done' -`;

/**
 * Copies added and modified files with their owners, modes and links, and checks that they have arrived.
 * Neither container may be running, and `from` is not changed. Returns the modified programs that were left
 * out, because the new image has another version of them.
 */
export async function copyChanges(from: Container, to: Container): Promise<string[]> {
  const changes = (await changesOf(from)).filter(
    ({ path }) => mountOf(from, path) === undefined && !NEVER_COPIED.some((each) => isWithin(path, each)),
  );
  const changed = changes.filter(({ kind }) => kind !== 'D').map(({ path }) => path);
  const programs = changed.filter((path) => PROGRAM_PATH.test(path));
  const updated = await updatedPaths(from.image, to.image, programs);
  const wanted = new Set(changed.filter((path) => !updated.has(path)).map(comparable));

  const isCopied = ({ path, isFolder }: TarEntry) => {
    if (!wanted.has(comparable(path))) return false;
    const mount = mountOf(to, path);
    if (mount?.Type !== 'bind') return true;
    if (isFolder) return false;
    throw new Error(
      `the new mount at ${mount.Destination} would hide ${path}: move the file or change the mount`,
    );
  };
  const canLink = ({ path, linkedKey }: TarEntry) =>
    linkedKey === undefined ||
    (wanted.has(comparable(pathOf(linkedKey))) && mountOf(to, pathOf(linkedKey)) === mountOf(to, path));
  const isInRoot = ({ path }: { readonly path: string }) => mountOf(to, path) === undefined;

  const files = await copyEntries(
    rootOf(from),
    rootOf(to),
    (entry) => isCopied(entry) && isInRoot(entry) && canLink(entry),
  );
  const copied = [...files.values()].filter(isCopied);
  await finishCopy(rootOf(from), rootOf(to), copied.filter(isInRoot), canLink);

  const moved = copied.filter((file) => !isInRoot(file));
  if (moved.length > 0) {
    const mounts = to.mounts.filter((mount) => moved.some(({ path }) => mountOf(to, path) === mount));
    await using volumes = await openVolumes(to, mounts);
    // The engine has filled the volumes from the image, and tar does not replace a folder with a file.
    const replaced = [
      ...changes.filter(({ kind }) => kind === 'D'),
      ...moved.filter((file) => !file.isFolder),
    ];
    const paths = replaced
      .map(({ path }) => path)
      .filter((path) => mounts.some((each) => each === mountOf(to, path)));
    await volumes.run(REMOVE, paths.join('\0'));

    await copyEntries(
      rootOf(from),
      volumes,
      (entry) => isCopied(entry) && !isInRoot(entry) && canLink(entry),
    );
    await finishCopy(rootOf(from), volumes, moved, canLink);
  }

  return [...files.values()]
    .filter((file) => updated.has(file.path) && !file.isFolder)
    .map(({ path }) => path);
}

/**
 * Copies the hard links whose other name is on another volume or was not copied, as separate files. Then
 * throws unless `to` has all of the expected files.
 */
async function finishCopy(
  from: Files,
  to: Files,
  expected: readonly TarFile[],
  canLink: (entry: TarEntry) => boolean,
): Promise<void> {
  // An archive has each file's content once, so every pass makes one copy of it.
  for (let left = expected.filter((file) => !canLink(file)); left.length > 0; ) {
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

/** Returns the paths that were added (A), changed (C) or deleted (D) in the container's own file system. */
async function changesOf({ name }: Container): Promise<{ kind: string; path: string }[]> {
  // This calls `run` directly, because on a busy machine `docker diff` can exceed the timeout of the
  // `docker()` helper.
  const listing = await run(['docker', 'diff', name]);
  // A file name may contain a line break.
  const lines = listing.replace(/\n$/, '').split(/\n(?=[ACD] \/)/);
  return lines.filter(Boolean).map((line) => ({ kind: line.charAt(0), path: line.slice(2) }));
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
