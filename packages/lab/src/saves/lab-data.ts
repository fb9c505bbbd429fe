/**
 * Finds a lab's data: what users and pods created in volumes that outlive a pod, and the static pod
 * manifests. Every command that copies, restores or deletes data starts here.
 */
import { createHash } from 'node:crypto';
import { dirname, join } from 'node:path';
import {
  HOST_PATH_RECORDS,
  type HostPathRecord,
  MANIFESTS,
  recordedEntries,
  USER_FOLDERS,
  VOLUME_USERS,
  type VolumeUser,
} from '@kubelab/api/node-data';
import type { Place } from '../drivers/volume-archive.ts';
import { atEach, HANDLE } from './claim-files.ts';
import {
  covers,
  dataPaths,
  type DeclaredPath,
  isOfHost,
  mayHaveSystemFiles,
  mayHoldData,
} from './core/data-folders.ts';
import { runFileScript } from './file-script.ts';
import type { FolderState, HostFolder } from './host-folder.ts';
import { OpenNode } from './open-node.ts';

/** Shells and tools create these by themselves, so they do not count as a user's files. */
const TOOL_FILES =
  '.ash_history .bash_history .cache .kube/cache .lesshst .npm .ssh/known_hosts .viminfo .wget-hsts'
    .split(' ')
    .map((name) => `/root/${name}`);

/** How a folder is copied, if it is not copied as a whole. */
export interface FolderKind {
  /** Set if the entries with the system's files are left out. */
  readonly hasSystemFiles?: true;
  /** Set for one of `USER_FOLDERS` that is not a volume. Restoring it deletes nothing. */
  readonly isUserFolder?: true;
}

export interface FoundFolder {
  readonly folder: HostFolder;
  readonly state: FolderState;
  readonly kind: FolderKind;
}

/** The data on one node, or in the shared folder. */
export class PlaceData {
  /** The place, with `isEmpty` set if it has no volumes of the built-in storage classes. */
  readonly place: Place;
  readonly handles: readonly string[];
  readonly records: readonly HostPathRecord[];
  readonly users: readonly VolumeUser[];
  readonly hasManifests: boolean;
  readonly #controlPlanePaths: readonly string[];
  readonly #declared: readonly DeclaredPath[];
  #opened: Promise<OpenNode> | undefined;

  constructor(place: Place, survey: string, declared: readonly DeclaredPath[]) {
    const [volumes = [], manifests = [], records = [], notes = []] = survey
      .split('\0')
      .map((part) => part.split('\n').filter(Boolean));
    this.place = { ...place, isEmpty: volumes.length === 0 };
    this.handles = volumes.filter((name) => HANDLE.test(name));
    this.records = records.map((line) => JSON.parse(line) as HostPathRecord);
    this.hasManifests = manifests.some((name) => place.node?.ownManifests.includes(name) === false);

    const users = notes.map((line) => JSON.parse(line) as VolumeUser);
    this.users = users.filter(({ isControlPlane }) => !isControlPlane);
    this.#controlPlanePaths = users.flatMap(({ isControlPlane, path }) => (isControlPlane && path) || []);

    const canHaveData = place.node?.hasContainers === true;
    this.#declared = canHaveData ? declared.filter(({ node = place.name }) => node === place.name) : [];
  }

  /** Returns the folders and files that exist and hold data, apart from the built-in volumes. */
  async folders(): Promise<FoundFolder[]> {
    if (this.records.length + this.#declared.length === 0 && !this.hasManifests) return [];
    const node = await this.open();
    const { layout } = node;

    const declared = this.#declared.flatMap(({ path, isUserFolder }) => (isUserFolder ? [] : path));
    const volumes = dataPaths(layout, await node.realPaths(declared));
    if (this.hasManifests && !isOfHost(layout, MANIFESTS)) volumes.push(MANIFESTS);
    const userFolders = this.#declared
      .flatMap(({ path, isUserFolder }) => (isUserFolder ? path : []))
      .filter((path) => mayHoldData(layout, path) && !volumes.some((outer) => covers(layout, outer, path)));

    const paths = [...new Set([...volumes, ...userFolders])];
    return atEach(paths, async (path): Promise<FoundFolder[]> => {
      const isUserFolder = !volumes.includes(path);
      const hasSystemFiles = !isUserFolder && mayHaveSystemFiles(layout, path);
      const kind = { ...(isUserFolder && { isUserFolder }), ...(hasSystemFiles && { hasSystemFiles }) };
      const system = hasSystemFiles ? await node.systemEntries(path) : [];
      if (system.includes(path)) return [];

      await node.requireVisible(path);
      const folder = node.folder(path, [...paths, ...system], isUserFolder);
      const state = await folder.describe('none');
      return typeof state === 'object' ? [{ folder, state, kind }] : [];
    });
  }

  open(): Promise<OpenNode> {
    this.#opened ??= OpenNode.open(this.place, {
      records: this.records,
      controlPlanePaths: this.#controlPlanePaths,
    });
    return this.#opened;
  }

  /** Records a path that was restored, so that it counts as data before any pod has mounted it. */
  async addRecord(folder: HostFolder, { hasSystemFiles }: FolderKind): Promise<void> {
    const { path } = folder;
    if (path === MANIFESTS || this.records.some((record) => record.path === path)) return;

    // No pod is known to have written these files, so a reset to an earlier save must keep them.
    const before = recordedEntries(await folder.entries());
    const record: HostPathRecord = { path, before, ...(hasSystemFiles && { hasSystemFiles }) };
    const name = `${createHash('sha256').update(path).digest('hex')}.json`;
    const file = join(dirname(this.place.path), HOST_PATH_RECORDS, name);
    await runFileScript(this.place, ['add_record', file, JSON.stringify(record)]);
  }
}

export function findData(places: readonly Place[], declared: readonly DeclaredPath[]): Promise<PlaceData[]> {
  return atEach(places, async (place) => {
    const words = ['survey', place.path, place.node?.manifests ?? '', HOST_PATH_RECORDS, VOLUME_USERS];
    return [new PlaceData(place, place.isEmpty === true ? '' : await runFileScript(place, words), declared)];
  });
}

/** Returns the folders in which users may have left files on this node, so that they count as its data. */
export function userFoldersOf(node: string): DeclaredPath[] {
  return USER_FOLDERS.map((path) => ({ path, node, isUserFolder: true }));
}

/** What a place would lose with its node or lab. Folders without any file do not count. */
export interface StoredData {
  readonly place: string;
  readonly handles: readonly string[];
  readonly paths: readonly string[];
}

export async function listData(
  places: readonly Place[],
  declared: readonly DeclaredPath[],
): Promise<StoredData[]> {
  return atEach(await findData(places, declared), async (data) => {
    const paths = await atEach(await data.folders(), async ({ folder, state, kind }) => {
      const hasFiles = !state.hasNoFiles && (!kind.isUserFolder || (await hasUserFiles(data, folder)));
      return hasFiles ? [folder.path] : [];
    });
    return [{ place: data.place.name, handles: data.handles, paths }];
  });
}

async function hasUserFiles(data: PlaceData, folder: HostFolder): Promise<boolean> {
  const imageFiles = await (await data.open()).imageFiles(folder.path);
  const others = [...TOOL_FILES, ...imageFiles.map((file) => join(folder.path, file))];
  const state = await folder.without(others).describe('none');
  return typeof state === 'object' && !state.hasNoFiles;
}
