/** Locates the folders of one node, whether it is running or not. */
import { dirname, join } from 'node:path';
import { isAtOrBelow, KEPT_FILES, STORED_FOLDERS } from '@kubelab/api/node-data';
import { mountsWithin } from '@kubelab/component-base/remove-tree';
import type { NodeFiles, Place } from '../drivers/volume-archive.ts';
import {
  excludedFrom,
  isDataPath,
  isKept,
  type NodeLayout,
  normalPath,
  systemEntries,
} from './core/data-folders.ts';
import { foreignMounts } from './core/foreign-mounts.ts';
import { runFileScript } from './file-script.ts';
import { HostFolder } from './host-folder.ts';

export class OpenNode {
  readonly layout: NodeLayout;
  readonly #place: Place;
  readonly #files: NodeFiles;

  private constructor(place: Place, files: NodeFiles, layout: NodeLayout) {
    this.layout = layout;
    this.#place = { ...place, via: files.via };
    this.#files = files;
  }

  static async open(
    place: Place,
    known: Pick<NodeLayout, 'records' | 'controlPlanePaths'>,
  ): Promise<OpenNode> {
    if (place.node === undefined) throw new Error(`${place.name} is not a node`);
    const files = await place.node.open();

    // DATA-1: the kubelet records real paths, but a host mount's path may lead through a symbolic link.
    const mounts = files.hostMounts.map(normalPath);
    const hasOthers = mounts.length + foreignMounts(files.mountInfo, [], dataFolderOf(place)).length > 0;
    const toResolve = hasOthers ? [dataFolderOf(place), ...mounts] : [];
    const [dataFolder = dataFolderOf(place), ...real] = await realPaths(place, files, toResolve);
    const given = [...mounts, ...real, ...mounts.flatMap((mount) => mountedFrom(dataFolderOf(place), mount))];
    const hostMounts = [...given, ...foreignMounts(files.mountInfo, given, dataFolder)];
    const mountPoints = mountsWithin(files.mountInfo, '').filter((point) => point.length > 1);
    const { ownManifests } = place.node;
    return new OpenNode(place, files, { ...known, hostMounts, mountPoints, ownManifests });
  }

  /** `others` are further paths to leave alone. */
  folder(path: string, others: readonly string[], isUserFolder = false): HostFolder {
    const { name: node, via } = this.#place;
    const excluded = excludedFrom(this.layout, path, isUserFolder);
    const stored = this.#inDataFolder(path) ?? { ...this.#files.locate(path), isMounted: false };
    return new HostFolder({ node, path, via, ...stored, excluded }).without(others);
  }

  /** Returns the paths that the kubelet has not recorded, both as they are and without symbolic links. */
  async realPaths(paths: readonly string[]): Promise<string[]> {
    const recorded = new Set(this.layout.records.map(({ path }) => path));
    const unknown = [...new Set(paths)].filter((path) => !recorded.has(path) && isDataPath(path));
    return [...unknown, ...(await realPaths(this.#place, this.#files, unknown))];
  }

  /** Returns the files at or below the path that come from the node's image, relative to the path. */
  async imageFiles(path: string): Promise<string[]> {
    const { imageTree } = this.#files;
    if (imageTree === undefined) return [];
    return (await runFileScript(this.#place, ['image_files', imageTree, path])).split('\0').slice(0, -1);
  }

  /** DATA-1: returns the entries of the folder that belong to the operating system, or the path itself. */
  async systemEntries(path: string): Promise<string[]> {
    return systemEntries(path, await this.imageFiles(path));
  }

  async requireVisible(path: string): Promise<void> {
    const isOnRoot = !this.layout.mountPoints.some((point) => isAtOrBelow(path, point));
    if (!isOnRoot || this.#inDataFolder(path) || (await this.#files.hides?.(path)) !== true) return;
    const { name } = this.#place;
    throw new Error(`cannot read ${path} on ${name} while that node is not running: start it first`);
  }

  /**
   * Locates files that the node mounts from its data folder, which it does not while it is down or starting.
   */
  #inDataFolder(path: string) {
    if (isKept(this.layout, path))
      return { root: join(dirname(this.#place.path), KEPT_FILES), rest: path, isMounted: true };

    const [folder, name] = Object.entries(STORED_FOLDERS).find(([each]) => isAtOrBelow(path, each)) ?? [];
    if (folder === undefined || name === undefined) return undefined;
    // Another file system may be mounted on the way.
    const isInner = (point: string) => point.length > folder.length && isAtOrBelow(path, point);
    if (this.layout.mountPoints.some(isInner)) return undefined;
    const root = join(dataFolderOf(this.#place), name);
    return { root, rest: path.slice(folder.length), isMounted: path === folder };
  }
}

/** A node's built-in volumes are in `kubelet/volumes`. */
const dataFolderOf = ({ path }: Place) => dirname(dirname(path));

/** Returns the path at which a node also sees a mount in its data folder. */
function mountedFrom(dataFolder: string, mount: string): string[] {
  return Object.entries(STORED_FOLDERS).flatMap(([folder, name]) => {
    const source = join(dataFolder, name);
    return isAtOrBelow(mount, source) ? folder + mount.slice(source.length) : [];
  });
}

/** Links can only be resolved within the node's own mounts. */
async function realPaths(place: Place, { via, mountInfo }: NodeFiles, paths: readonly string[]) {
  if (paths.length === 0 || mountInfo === '') return [];
  return (await runFileScript({ ...place, via }, ['real_paths', ...paths])).split('\0').filter(Boolean);
}
