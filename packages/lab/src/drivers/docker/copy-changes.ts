/**
 * Copies the files that were written to a container's own file system into the container that replaces it.
 */
import { isWithin } from '../../core/mounts.ts';
import { failingWith, run } from '../../run.ts';
import {
  type Container,
  copyEntries,
  changesOf,
  comparable,
  finishCopy,
  mountOf,
  openVolumes,
  rootOf,
} from './container-files.ts';
import { NO_SUCH_OBJECT } from './engine.ts';
import { pathOf, type TarEntry, type TarFile } from '../../images/filter-tar.ts';
import { recoverHiddenFiles } from './hidden-files.ts';
import { LABELS, runHelper } from './objects.ts';

/** The compile caches belong to the old image's code, and the engine mounts the others. */
const NEVER_COPIED = [
  '/kubelab/.cache',
  '/kubelab/dist',
  '/opt/kubelab/.cache',
  '/run',
  '/etc/hostname',
  '/etc/hosts',
  '/etc/resolv.conf',
];
/** Where a modified program is kept, under its whole path, if the new image replaces it. */
export const REPLACED = '/var/backups/kubelab';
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

/** A file cannot be copied to the place of a new mount, because that is a folder of the host. */
export class HidingMountError extends Error {}

/**
 * Copies added and modified files with their owners, modes and links, and checks that they have arrived.
 * Neither container may be running. Returns the modified programs that were copied to `REPLACED` instead,
 * because the new image has another version of them.
 */
export async function copyChanges(from: Container, to: Container): Promise<string[]> {
  const allChanges = await changesOf(from);
  const changes = allChanges.filter(
    ({ path }) => mountOf(from, path) === undefined && !NEVER_COPIED.some((each) => isWithin(path, each)),
  );
  const changed = changes.filter(({ kind }) => kind !== 'D').map(({ path }) => path);
  const programs = changed.filter((path) => PROGRAM_PATH.test(path));
  const updated = await updatedPaths(from, to.image, programs);
  const wanted = new Set(changed.filter((path) => !updated.has(path)).map(comparable));

  const isCopied = ({ path, isFolder }: TarEntry) => {
    if (!wanted.has(comparable(path))) return false;
    const mount = mountOf(to, path);
    if (mount?.Type !== 'bind') return true;
    if (isFolder) return false;
    throw new HidingMountError(
      `the new mount at ${mount.Destination} would hide ${path}: move the file or change the mount`,
    );
  };
  const canLink = ({ path, linkedKey }: TarEntry) =>
    linkedKey === undefined ||
    (wanted.has(comparable(pathOf(linkedKey))) && mountOf(to, pathOf(linkedKey)) === mountOf(to, path));
  const isInRoot = ({ path }: TarEntry) => mountOf(to, path) === undefined;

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
    await volumes.remove(paths);

    await copyEntries(
      rootOf(from),
      volumes,
      (entry) => isCopied(entry) && !isInRoot(entry) && canLink(entry),
    );
    await finishCopy(rootOf(from), volumes, moved, canLink);
  }

  await recoverHiddenFiles(from, to, allChanges, [...files.values()]);

  const replaced = [...files.values()].filter((file) => updated.has(file.path) && !file.isFolder);
  if (replaced.length > 0) await copyReplaced(from, to, replaced);
  return replaced.map(({ path }) => path);
}

async function copyReplaced(from: Container, to: Container, files: readonly TarFile[]): Promise<void> {
  await using volumes = await openVolumes(
    to,
    to.mounts.filter((mount) => mount === mountOf(to, REPLACED)),
  );
  const aside = volumes.below(REPLACED, ...new Set(files.map(({ path }) => `/${path.split('/')[1]}`)));
  const keys = new Set(files.map(({ key }) => key));
  const canLink = ({ linkedKey }: TarEntry) => linkedKey === undefined || keys.has(linkedKey);

  await volumes.run(`mkdir -p -m 700 ${REPLACED}`);
  await copyEntries(rootOf(from), aside, (entry) => keys.has(entry.key) && canLink(entry));
  await finishCopy(rootOf(from), aside, files, canLink);
}

/** Returns the paths at which the new image has something other than the old one. */
async function updatedPaths(
  { image: old, labels }: Container,
  next: string,
  paths: readonly string[],
): Promise<Set<string>> {
  if (old === next || paths.length === 0) return new Set();
  const fingerprints = async (image: string) => {
    const options = ['--interactive', '--pull=never', '--network=none', '--entrypoint=node'];
    const printed = await run(
      ['docker', ...runHelper(labels?.[LABELS.folder]), ...options, image, '-e', FINGERPRINTS],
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
