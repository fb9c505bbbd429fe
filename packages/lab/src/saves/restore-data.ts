/** Restores a lab's data from the archives of a save or a backup. */
import { createReadStream } from 'node:fs';
import { join } from 'node:path';
import type { KubeObject } from '@kubelab/api';
import { type HostPathRecord, isAtOrBelow, MANIFESTS } from '@kubelab/api/node-data';
import type { Place } from '../drivers/volume-archive.ts';
import { atEach, type ChangedVolumes, VolumeRestore } from './claim-files.ts';
import { DATA_VERSION, type DataCopy, type DataVersion, type SavedFolder, usersOf } from './copy-data.ts';
import { covers, declaredPaths, isOfControlPlane, isOfHost, mayHoldData } from './core/data-folders.ts';
import { isUnchanged } from './core/digests.ts';
import { freezePods } from './freeze-pods.ts';
import { type HostFolder, type Obstacle, stateOf } from './host-folder.ts';
import { findData, type PlaceData } from './lab-data.ts';

const OBSTACLES = {
  mounted: 'is now a mount of the host',
  linked: 'is now behind a symbolic link',
  blocked: 'is now below a file',
} as const satisfies Record<Obstacle | 'mounted', string>;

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
  /**
   * The folders, as `node:path`, with files that the save has no record of, and that are left as they are.
   */
  readonly left: readonly string[];
}

export type VersionedCopy = DataCopy & { readonly version: DataVersion };

/** Disposing this object removes staged files that were not used. */
export class DataRestore implements AsyncDisposable {
  readonly #copy: VersionedCopy;
  readonly #source: string;
  readonly #objects: readonly KubeObject[];
  readonly #volumes: VolumeRestore;
  /**
   * By node. A reset can stop a pod of the control plane, but the save for the undo lacks that pod's files.
   */
  readonly #controlPlanePaths = new Map<string, Set<string>>();
  readonly #checked = new Set<SavedFolder>();

  /** `source` holds the archives. `objects` include the saved pods, PersistentVolumes and workloads. */
  constructor(copy: VersionedCopy, source: string, objects: readonly KubeObject[]) {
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
    const folders = await atEach(found, (data) => this.#changedFolders(data, left));

    const users = found.flatMap((data) => this.#usersOf(data, folders));
    return { volumes, folders, users: new Set(users), left: left.toSorted() };
  }

  /**
   * Applies the result of the last `stage` call. The caller has ended the pods that it can recreate. Others,
   * such as static pods, are frozen meanwhile and then restarted.
   *
   * Folders are restored in place, because they may be mounted. If that is interrupted, they still differ
   * from the save, so the next reset restores them.
   */
  async swap({ volumes, folders }: DataChanges): Promise<void> {
    await this.#volumes.swap(volumes);

    await atEach([...Map.groupBy(folders, ({ data }) => data)], async ([data, changed]) => {
      await using _frozen = await freezePods(data.place, this.#usersOf(data, changed), { kills: true });

      // Static pods are removed before their data changes, and come back after it.
      const isManifests = ({ folder }: ChangedFolder) => Number(folder.path === MANIFESTS);
      const inOrder = changed.toSorted((a, b) => isManifests(a) - isManifests(b));
      for (const { folder, saved } of inOrder.toReversed())
        if (!saved?.isUserFolder) await folder.clear(saved);
      for (const { folder, saved } of inOrder) {
        if (saved === undefined) continue;
        await folder.unpack(saved, join(this.#source, saved.archive));
        if (!saved.isUserFolder) await data.addRecord(folder, saved);
      }
      return [];
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#volumes[Symbol.asyncDispose]();
  }

  #usersOf(data: PlaceData, changed: readonly ChangedFolder[]): string[] {
    const paths = changed.flatMap((each) =>
      each.data === data && !each.saved?.isUserFolder ? each.folder.path : [],
    );
    return paths.length === 0 ? [] : usersOf(data, this.#objects, { paths, hasClaims: false });
  }

  async #changedFolders(data: PlaceData, left: string[]): Promise<ChangedFolder[]> {
    const saved = (this.#copy.folders ?? []).filter(({ node }) => node === data.place.name);
    const present = await this.#presentVolumes(data);
    if (saved.length + present.length === 0) return [];
    const node = await data.open();
    const savedPaths = saved.map(({ path }) => path);
    const ofControlPlane = this.#controlPlanePaths.getOrInsert(data.place.name, new Set());
    for (const path of node.layout.controlPlanePaths) ofControlPlane.add(path);

    const differing = await atEach(saved, async (each): Promise<ChangedFolder[]> => {
      const system = each.hasSystemFiles ? await node.systemEntries(each.path) : [];
      if (system.includes(each.path) || isOfControlPlane(node.layout, each.path)) return [];

      const folder = node.folder(each.path, [...savedPaths, ...system, ...ofControlPlane], each.isUserFolder);
      const state = isOfHost(node.layout, each.path) ? 'mounted' : await folder.describe('files');
      if (typeof state === 'string')
        throw new Error(`${folder.name} ${OBSTACLES[state]}, so its saved files cannot be restored there`);
      const readAll = async () => stateOf(await folder.describe('attributes'))?.digest;
      if (await isUnchanged(each.digest, state?.digest, readAll)) return [];

      await this.#check(each, folder);
      return [{ data, folder, saved: each }];
    });

    const volumes = saved.flatMap(({ path, isUserFolder }) => (isUserFolder ? [] : path));
    return [
      ...differing,
      ...(await this.#laterFolders(data, present, [...volumes, ...ofControlPlane], left)),
    ];
  }

  async #presentVolumes(data: PlaceData): Promise<HostPathRecord[]> {
    if (this.#copy.version === DATA_VERSION)
      return [...data.records, ...(data.hasManifests ? [{ path: MANIFESTS, before: [] }] : [])];

    // An earlier version did not save every kind of volume, so all files may be older than the save.
    return (await data.folders()).map(({ folder: { path }, kind }) => ({ path, before: ['.'], ...kind }));
  }

  /** Folders are emptied before they are unpacked, and earlier versions wrote archives that tar rejects. */
  async #check(saved: SavedFolder, { name }: HostFolder): Promise<void> {
    if (this.#copy.version === DATA_VERSION || this.#checked.has(saved)) return;

    const { checkTar } = await import('../images/check-tar.ts');
    const rules = { entriesMax: Infinity, bytesMax: Infinity, isOfPods: () => true };
    await checkTar(createReadStream(join(this.#source, saved.archive)), {
      file: `the copy of ${name}`,
      ...rules,
    });
    this.#checked.add(saved);
  }

  /** Returns the volumes to empty, because they were first used after the save. Adds the others to `left`. */
  async #laterFolders(
    data: PlaceData,
    present: readonly HostPathRecord[],
    savedPaths: readonly string[],
    left: string[],
  ): Promise<ChangedFolder[]> {
    const node = await data.open();
    const { layout } = node;
    const unsaved = present.filter(
      ({ path }) => mayHoldData(layout, path) && !savedPaths.some((outer) => covers(layout, outer, path)),
    );
    // A folder inside another volume may have been filled through that volume before a pod mounted it
    // directly.
    const later = unsaved.filter(
      ({ path }) =>
        !unsaved.some(
          (outer) =>
            outer.path !== path &&
            covers(layout, outer.path, path) &&
            !outer.before.some((name) => isAtOrBelow(path, join(outer.path, name))),
        ),
    );
    const volumes = [...savedPaths, ...later.map(({ path }) => path)];

    return atEach(later, async ({ path, before, hasSystemFiles }): Promise<ChangedFolder[]> => {
      const system = hasSystemFiles ? await node.systemEntries(path) : [];
      const whole = node.folder(path, [...volumes, ...system]);
      // Entries that are older than the first pod that could write are the user's.
      const older = before.map((name) => join(path, name));
      if (older.includes(path)) {
        if (stateOf(await whole.describe('none'))?.hasNoFiles === false) left.push(whole.name);
        return [];
      }

      const isOfOther = (entry: string) =>
        system.includes(entry) || volumes.some((other) => other !== path && isAtOrBelow(other, entry));
      if (!older.every(isOfOther)) left.push(whole.name);
      const folder = whole.without(older);
      return stateOf(await folder.describe('none'))?.isEmpty === false ? [{ data, folder }] : [];
    });
  }
}
