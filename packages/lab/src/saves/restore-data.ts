/** Restores a lab's data from the archives of a save or a backup. */
import { join } from 'node:path';
import type { KubeObject } from '@kubelab/api';
import { isAtOrBelow, MANIFESTS } from '@kubelab/api/node-data';
import type { Place } from '../drivers/volume-archive.ts';
import { atEach, type ChangedVolumes, VolumeRestore } from './claim-files.ts';
import { type DataCopy, type SavedFolder, usersOf } from './copy-data.ts';
import { covers, declaredPaths, isDataPath, isOfHost } from './core/data-folders.ts';
import { freezePods } from './freeze-pods.ts';
import type { HostFolder } from './host-folder.ts';
import { findData, type PlaceData } from './lab-data.ts';

interface ChangedFolder {
  readonly data: PlaceData;
  readonly folder: HostFolder;
  /** Absent if the folder was first used after the save, and has to be emptied. */
  readonly saved?: SavedFolder;
}

export interface DataChanges {
  readonly volumes: readonly ChangedVolumes[];
  readonly folders: readonly ChangedFolder[];
  /** The UIDs of the pods that use the changed folders. */
  readonly users: ReadonlySet<string>;
  /** The folders, as `node:path`, with files that the save has no record of, and that are left as they are. */
  readonly left: readonly string[];
}

/** Disposing this object removes staged files that were not used. */
export class DataRestore implements AsyncDisposable {
  readonly #copy: DataCopy;
  readonly #source: string;
  readonly #objects: readonly KubeObject[];
  readonly #volumes: VolumeRestore;

  /** `source` holds the archives. `objects` include the saved pods, PersistentVolumes and workloads. */
  constructor(copy: DataCopy, source: string, objects: readonly KubeObject[]) {
    this.#copy = copy;
    this.#source = source;
    this.#objects = objects;
    this.#volumes = new VolumeRestore(copy.volumes, source);
  }

  /** Finds the data that differs from the copy, and throws if it cannot be restored. Nothing changes yet. */
  async stage(places: readonly Place[]): Promise<DataChanges> {
    const found = await findData(places, declaredPaths(this.#objects));
    const volumes = await this.#volumes.stage(found.map(({ place }) => place));

    const left: string[] = [];
    const folders = await atEach(found, async (data) => {
      if (this.#copy.folders !== undefined) return this.#changedFolders(data, left);
      for (const [{ name }, { hasNoFiles }] of await data.folders()) if (!hasNoFiles) left.push(name);
      return [];
    });

    const users = found.flatMap((data) => this.#usersOf(data, folders));
    return { volumes, folders, users: new Set(users), left: left.toSorted() };
  }

  /**
   * Applies the result of the last `stage` call. The caller has ended the pods that it can recreate. Others, such
   * as static pods, are frozen meanwhile and then restarted.
   *
   * Folders are restored in place, because they may be mounted. If that is interrupted, they still differ from
   * the save, so the next reset restores them.
   */
  async swap({ volumes, folders }: DataChanges): Promise<void> {
    await this.#volumes.swap(volumes);

    await atEach([...Map.groupBy(folders, ({ data }) => data)], async ([data, changed]) => {
      await using _frozen = await freezePods(data.place, this.#usersOf(data, changed), { kills: true });

      // Static pods are removed before their data changes, and come back after it.
      const isManifests = ({ folder }: ChangedFolder) => Number(folder.path === MANIFESTS);
      const inOrder = changed.toSorted((a, b) => isManifests(a) - isManifests(b));
      for (const { folder, saved } of inOrder.toReversed()) await folder.clear(saved);
      for (const { folder, saved } of inOrder) {
        if (saved === undefined) continue;
        await folder.unpack(saved, join(this.#source, saved.archive));
        await data.addRecord(folder);
      }
      return [];
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#volumes[Symbol.asyncDispose]();
  }

  #usersOf(data: PlaceData, changed: readonly ChangedFolder[]): string[] {
    const paths = changed.flatMap((each) => (each.data === data ? each.folder.path : []));
    return paths.length === 0 ? [] : usersOf(data, this.#objects, { paths, hasClaims: false });
  }

  async #changedFolders(data: PlaceData, left: string[]): Promise<ChangedFolder[]> {
    const saved = (this.#copy.folders ?? []).filter(({ node }) => node === data.place.name);
    if (saved.length + data.records.length === 0 && !data.hasManifests) return [];
    const node = await data.open();
    const savedPaths = saved.map(({ path }) => path);

    const differing = await atEach(saved, async (each): Promise<ChangedFolder[]> => {
      const folder = node.folder(each.path, savedPaths);
      const state = isOfHost(node.layout, each.path) ? 'mounted' : await folder.describe();
      if (typeof state !== 'string')
        return state?.digest === each.digest ? [] : [{ data, folder, saved: each }];
      const why = state === 'mounted' ? 'is now a mount of the host' : 'is now behind a symbolic link';
      throw new Error(`${folder.name} ${why}, so its saved files cannot be restored there`);
    });

    const unsaved = [...data.records, ...(data.hasManifests ? [{ path: MANIFESTS, before: [] }] : [])].filter(
      ({ path }) =>
        isDataPath(path) &&
        !isOfHost(node.layout, path) &&
        !savedPaths.some((outer) => covers(node.layout, outer, path)),
    );
    // A folder inside another volume may have been filled through that volume before a pod mounted it directly.
    const later = unsaved.filter(
      ({ path }) =>
        !unsaved.some(
          (outer) =>
            outer.path !== path &&
            covers(node.layout, outer.path, path) &&
            !outer.before.some((name) => isAtOrBelow(path, join(outer.path, name))),
        ),
    );
    const toEmpty = await atEach(later, async ({ path, before }): Promise<ChangedFolder[]> => {
      // Entries that are older than the first pod are the user's or the node's, unless they belong to other volumes.
      const older = before.map((name) => join(path, name));
      const volumes = [...savedPaths, ...later.map((each) => each.path)];
      if (older.some((entry) => !volumes.some((other) => other !== path && isAtOrBelow(other, entry))))
        left.push(`${data.place.name}:${path}`);
      if (older.includes(path)) return [];

      const folder = node.folder(path, [...volumes, ...older]);
      const state = await folder.describe();
      return typeof state === 'object' && !state.isEmpty ? [{ data, folder }] : [];
    });
    return [...differing, ...toEmpty];
  }
}
