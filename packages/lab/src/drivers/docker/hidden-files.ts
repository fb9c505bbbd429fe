/**
 * On podman, version 0.6.0 copied a node's files to the folders that its new volumes hide. Such files exist
 * only in the container's own file system, so they must be recovered before the container is removed.
 */
import { posix } from 'node:path';
import { isWithin } from '../../core/mounts.ts';
import {
  type Change,
  type Container,
  comparable,
  copyEntries,
  finishCopy,
  isKeptVolume,
  listFiles,
  mountOf,
  openVolumes,
  rootOf,
  shortList,
  type Volumes,
} from './container-files.ts';
import type { TarEntry, TarFile } from '../../images/filter-tar.ts';

/** The folder at the top of a volume that takes the files which cannot go back to their own paths. */
const RECOVERED = 'kubelab-recovered';

/**
 * Reads a list of paths, and moves each from the current folder to its place, where at most empty folders
 * are. A rename is atomic, so a killed command leaves no incomplete file there.
 */
const MOVE_BACK = `xargs -0 sh -ec 'for each; do
  [ ! -d "$each" ] || find "$each" -xdev -depth -type d -exec rmdir {} ";"
  mv -T "${RECOVERED}$each" "$each"
  rmdir -p "${RECOVERED}\${each%/*}" 2>/dev/null || true
done' -`;

/** A folder that the user added, with its content, or a single file. */
type Tree = [top: TarFile, ...content: TarFile[]];

/**
 * Copies the hidden files of `from` into its volumes, and tells the user. It overwrites no file. `files` are
 * those of the container's own file system, and `to` provides the image for the helper container.
 */
export async function recoverHiddenFiles(
  from: Container,
  to: Container,
  changes: readonly Change[],
  files: readonly TarFile[],
): Promise<void> {
  const kinds = new Map(changes.map(({ kind, path }) => [comparable(path), kind]));
  const kindOf = ({ path }: TarFile) => kinds.get(comparable(path));
  const changed = files.filter(
    (file) =>
      (kindOf(file) === 'A' || (kindOf(file) === 'C' && !file.isFolder)) &&
      // The engine creates the mount points.
      !from.mounts.some(({ Destination }) => isWithin(Destination, file.path)),
  );

  for (const mount of from.mounts.filter(isKeptVolume)) {
    const folder = mount.Destination;
    const hidden = changed.filter(({ path }) => mountOf(from, path) === mount);
    const trees = treesOf(hidden);
    if (trees.length === 0) continue;

    await using volume = await openVolumes(to, [mount]);
    const visible = await listFiles(volume);
    const isVisible = ({ key, fingerprint }: TarFile) => visible.get(key)?.fingerprint === fingerprint;
    const lost = trees.filter((tree) => !tree.every(isVisible));
    if (lost.length === 0) continue;

    // Podman fills a volume that is empty at the first start with the hidden files. If one of them is missing
    // from such a volume, the user has deleted it.
    const isOriginal = (file: TarFile) =>
      isVisible(file) && visible.get(file.key)?.modifiedSeconds === file.modifiedSeconds;
    const wasFilled =
      !files.some((file) => file.path.startsWith(`${folder}/`) && kindOf(file) !== 'A') ||
      hidden.some((file) => kindOf(file) === 'A' && !file.isFolder && isOriginal(file));
    const back = wasFilled ? [] : lost.filter((tree) => hasFreePlace(tree, visible)).map(([top]) => top.path);

    await copyAside(from, volume, folder, lost);
    await volume.run(`cd ${folder}; ${MOVE_BACK}`, back.join('\0'));
    const aside = lost.map(([top]) => top.path).filter((path) => !back.includes(path));
    report(from.name, folder, back, aside);
  }
}

/** Groups files that are in the order of an archive, where a folder comes before its content. */
function treesOf(files: readonly TarFile[]): Tree[] {
  const treeOf = new Map<string, Tree>();
  for (const file of files) {
    const tree = treeOf.get(posix.dirname(file.key));
    tree?.push(file);
    treeOf.set(file.key, tree ?? [file]);
  }
  return [...new Set(treeOf.values())];
}

/**
 * A tree goes back as a whole or not at all, because an old journal beside a new database can damage it. The
 * kubelet may have recreated its folders.
 */
function hasFreePlace(tree: Tree, visible: ReadonlyMap<string, TarFile>): boolean {
  const [top] = tree;
  const folders = new Set(tree.filter(({ isFolder }) => isFolder).map(({ key }) => key));
  // A name that is not UTF-8 cannot be passed to the script.
  if (top.path.includes('\uFFFD') || visible.get(posix.dirname(top.key))?.isFolder !== true) return false;
  if (!visible.has(top.key)) return true;
  return visible
    .values()
    .every(({ key, isFolder }) => !isWithin(key, top.key) || (isFolder && folders.has(key)));
}

async function copyAside(
  from: Container,
  volume: Volumes,
  folder: string,
  trees: readonly Tree[],
): Promise<void> {
  const root = `${folder}/${RECOVERED}`;
  const aside = volume.below(root, folder);
  const keys = new Set(trees.flat().map(({ key }) => key));
  const canLink = ({ linkedKey }: TarEntry) => linkedKey === undefined || keys.has(linkedKey);
  try {
    await volume.run(`mkdir -p -m 700 ${root}`);
    await copyEntries(rootOf(from), aside, (entry) => keys.has(entry.key) && canLink(entry));
    await finishCopy(rootOf(from), aside, trees.flat(), canLink);
  } catch (error) {
    // The disk may be full, and the container still has the originals.
    await volume.remove(trees.map(([top]) => root + top.path));
    throw error;
  }
}

function report(node: string, folder: string, back: readonly string[], aside: readonly string[]): void {
  if (back.length > 0)
    process.stderr.write(`${node}: recovered ${shortList(back)}, which version 0.6.0 had hidden\n`);
  if (aside.length > 0)
    process.stderr.write(
      `warning: ${node}: version 0.6.0 had hidden older copies of ${shortList(aside)}. ` +
        `They are now in ${folder}/${RECOVERED} on the node: move back what you need, and delete the rest\n`,
    );
}
