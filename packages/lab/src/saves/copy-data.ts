/**
 * Copies a lab's data into archives, for saves and backups.
 *
 * DATA-2: the archives show one point in time, or the copy fails. The pods that use the data are frozen, and
 * the files are compared before and after the copy, because a freeze can fail and other programs can write
 * too.
 */
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { KubeObject, PersistentVolume } from '@kubelab/api';
import { isAtOrBelow } from '@kubelab/api/node-data';
import { UsageError } from '@kubelab/component-base';
import { pack, type Place } from '../drivers/volume-archive.ts';
import { archiveOf, atEach, digestsAt, type DigestsByPlace } from './claim-files.ts';
import { type DeclaredPath, declaredPaths } from './core/data-folders.ts';
import { hasSameFiles } from './core/digests.ts';
import { describeVolume, podsOfVolumes, uncopiedVolumes } from './core/volume-users.ts';
import { freezePods } from './freeze-pods.ts';
import { stateOf } from './host-folder.ts';
import { findData, type FolderKind, type PlaceData } from './lab-data.ts';

export interface SavedFolder extends FolderKind {
  readonly node: string;
  readonly path: string;
  readonly digest: string;
  readonly isFile?: true;
  /** The name of its archive. */
  readonly archive: string;
}

export interface DataCopy {
  /** The volumes of the built-in storage classes. Each place has one archive. */
  readonly volumes: DigestsByPlace;
  /** All other data. Absent in a save from before 0.8.0, which says nothing about it. */
  readonly folders?: readonly SavedFolder[];
}

/** The format version of the saves and backups that this release writes. Each one has more kinds of data. */
export const DATA_VERSION = 3;
export type DataVersion = 1 | 2 | typeof DATA_VERSION;
export const isDataVersion = (version: unknown): version is DataVersion =>
  version === 1 || version === 2 || version === DATA_VERSION;

export const FOLDER_ARCHIVE = /^folder_\d+\.tar$/;
const ATTEMPTS_MAX = 3;

/**
 * Writes the archives into `target`. `objects` include the lab's pods, PersistentVolumes and workloads.
 * `others` are further paths to copy.
 */
export async function copyData(
  places: readonly Place[],
  objects: readonly KubeObject[],
  target: string,
  others: readonly DeclaredPath[] = [],
): Promise<Required<DataCopy>> {
  for (let attempt = 1; ; attempt++) {
    const { changed, ...copy } = await copyOnce(
      await findData(places, [...declaredPaths(objects), ...others]),
      objects,
      target,
    );
    if (changed.length === 0) return copy;
    if (attempt === ATTEMPTS_MAX)
      throw new Error(
        `cannot make a consistent copy, because files kept changing in ${changed.join(', ')}. ` +
          'Stop whatever writes there, and try again',
      );

    for (const file of await readdir(target)) if (file.endsWith('.tar')) await rm(join(target, file));
  }
}

/**
 * Throws if some data is stored on the nodes in a form that cannot be copied. `command` has the flag
 * `--partial`.
 */
export function requireCopyable(
  places: readonly Place[],
  objects: readonly KubeObject[],
  command: string,
): void {
  const names = uncopiedIn(places, objects).map(describeVolume);
  if (names.length > 0)
    throw new UsageError(
      `kubelab cannot copy the data of these volumes: ${names.join(', ')}`,
      `add --partial to "${command}" to leave them out`,
    );
}

/** Returns the volumes whose data these places store, but that a copy of them would lack. */
export function uncopiedIn(places: readonly Place[], objects: readonly KubeObject[]): PersistentVolume[] {
  const names = places.flatMap(({ name, node }) => (node?.hasContainers === true ? name : []));
  return uncopiedVolumes(objects, names);
}

async function copyOnce(found: readonly PlaceData[], objects: readonly KubeObject[], target: string) {
  const folders = new Map(await atEach(found, async (data) => [[data, await data.folders()] as const]));
  const volumes: Record<string, DigestsByPlace[string]> = {};
  const saved: SavedFolder[] = [];
  const changed: string[] = [];
  let archiveCount = 0;

  const copyVolumes = async ({ place }: PlaceData) => {
    const digests = await digestsAt(place, 'files');
    const handles = Object.keys(digests);
    if (handles.length === 0) return;

    const archive = join(target, archiveOf(place.name));
    const [, attributes] = await both(pack(place, handles, archive), digestsAt(place, 'copy'));
    const withAttributes = handles.map((handle) => [handle, `${digests[handle]}${attributes[handle] ?? ''}`]);
    volumes[place.name] = Object.fromEntries(withAttributes) as Record<string, string>;

    const after = await digestsAt(place, 'files');
    for (const handle of handles)
      if (!hasSameFiles(digests[handle], after[handle])) changed.push(`the volume ${handle}`);
  };
  const copyFolders = (data: PlaceData) =>
    atEach(folders.get(data) ?? [], async ({ folder, kind }) => {
      const state = await folder.describe('files');
      if (typeof state !== 'object') return [];

      const { node, path } = folder;
      const archive = `folder_${++archiveCount}.tar`;
      const [, attributes] = await both(folder.pack(state, join(target, archive)), folder.describe('copy'));
      const digest = state.digest + (stateOf(attributes)?.digest ?? '');
      saved.push({ node, path, digest, archive, ...kind, ...(state.isFile && { isFile: true }) });

      if (!hasSameFiles(digest, stateOf(await folder.describe('files'))?.digest)) changed.push(folder.name);
      return [];
    });

  // All pods are frozen before anything is read. A node's pods resume once its data and the shared data are
  // copied.
  const hasData = found.some((data) => data.handles.length + (folders.get(data)?.length ?? 0) > 0);
  await using cleanup = new AsyncDisposableStack();
  const freezes = new Map(
    await atEach(hasData ? found : [], async (data) => {
      const paths = (folders.get(data) ?? []).map(({ folder }) => folder.path);
      const uids = usersOf(data, objects, { paths, hasClaims: true });
      return [[data, cleanup.use(await freezePods(data.place, uids))] as const];
    }),
  );
  const shared = found.filter(({ place }) => place.node === undefined).map(copyVolumes);
  await atEach(found, async (data) => {
    const own = data.place.node === undefined ? [] : [copyVolumes(data), copyFolders(data)];
    await atEach([...shared, ...own], async (step) => [await step]);
    await freezes.get(data)?.[Symbol.asyncDispose]();
    return [];
  });

  return { volumes, folders: saved, changed };
}

/**
 * Returns the UIDs of the node's pods that use these paths or, with `hasClaims`, any other claim. The
 * kubelet's notes also cover static pods, symbolic links and pods that are newer than `objects`.
 */
export function usersOf(
  { place, users }: PlaceData,
  objects: readonly KubeObject[],
  { paths, hasClaims }: { readonly paths: readonly string[]; readonly hasClaims: boolean },
): string[] {
  const isAffected = (used: string | undefined) =>
    used === undefined ? hasClaims : paths.some((path) => isAtOrBelow(used, path) || isAtOrBelow(path, used));
  const all = [...users, ...podsOfVolumes(objects, place.name)];
  return [...new Set(all.filter(({ path }) => isAffected(path)).map(({ uid }) => uid))];
}

/** Like `Promise.all`, but waits for both, so that no process is still writing when the caller cleans up. */
async function both<A, B>(a: Promise<A>, b: Promise<B>): Promise<[A, B]> {
  // This only waits. The next line throws the first error.
  await Promise.allSettled([a, b]);
  return Promise.all([a, b]);
}
