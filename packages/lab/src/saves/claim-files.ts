/**
 * Saves and restores the data of volumes from the lab's built-in storage classes. Each volume is a folder,
 * either on one node or shared by all nodes.
 */
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { type Place, runAt, unpack } from '../drivers/volume-archive.ts';
import { isUnchanged } from './core/digests.ts';
import { type Detail, runFileScript } from './file-script.ts';

/** Maps each volume to the digest of its files. */
type Digests = Readonly<Record<string, string>>;
export type DigestsByPlace = Readonly<Record<string, Digests>>;

/** Matches the handles of the volumes that the built-in storage classes create. */
export const HANDLE = /^pvc-[0-9a-f-]+$/;

export const archiveOf = (place: string) => `${place}.tar`;

export interface ChangedVolumes {
  readonly place: Place;
  /** The volumes that were changed, removed or created since the save. */
  readonly handles: readonly string[];
}

/**
 * Restores the volumes of one save. Disposing this object removes unused staged files. RESET-4: each volume
 * is restored atomically, because its saved files are unpacked into a staging folder and then renamed into
 * place.
 */
export class VolumeRestore implements AsyncDisposable {
  readonly #saved: DigestsByPlace;
  readonly #folder: string;
  /**
   * The staging folder's name is unique, because the tar process of a killed reset may still be writing to an
   * earlier staging folder.
   */
  readonly #staging = `.reset-${randomUUID()}`;
  readonly #staged = new Map<string, ChangedVolumes>();

  /** `folder` holds the save's archives. */
  constructor(saved: DigestsByPlace, folder: string) {
    this.#saved = saved;
    this.#folder = folder;
  }

  /** Finds the volumes that differ from the save and unpacks their saved files. No volume changes yet. */
  stage(places: readonly Place[]): Promise<ChangedVolumes[]> {
    return atEach(places, async (place) => {
      const [then, now] = [this.#saved[place.name] ?? {}, await digestsAt(place, 'files', this.#staging)];
      let complete: Promise<Digests> | undefined;
      const handles = await atEach(Object.keys({ ...then, ...now }), async (one) => {
        const readAll = async () => (await (complete ??= digestsAt(place, 'attributes')))[one];
        return HANDLE.test(one) && !(await isUnchanged(then[one], now[one], readAll)) ? [one] : [];
      });

      const staged = this.#staged.get(place.name)?.handles ?? [];
      const missing = handles.filter((one) => one in then && !staged.includes(one));
      if (missing.length > 0) {
        this.#staged.set(place.name, { place, handles: [...staged, ...missing] });
        const archive = join(this.#folder, archiveOf(place.name));
        await unpack({ ...place, path: join(place.path, this.#staging) }, missing, archive);
      }
      return handles.length === 0 ? [] : [{ place, handles }];
    });
  }

  /**
   * Swaps in the volumes that the last `stage` call returned. No pod may be using these volumes, because a
   * running pod would keep the old folder mounted.
   */
  async swap(changed: readonly ChangedVolumes[]): Promise<void> {
    await atEach(changed, async ({ place, handles }) => {
      this.#staged.delete(place.name);
      const words = handles.map((one) => (one in (this.#saved[place.name] ?? {}) ? `+${one}` : `-${one}`));
      await runFileScript(place, ['swap_volumes', place.path, this.#staging, ...words]);
      return [];
    });
  }

  /** Removes the staging folders. */
  async [Symbol.asyncDispose](): Promise<void> {
    // Anything that cannot be removed now is removed by the next reset.
    await Promise.allSettled(
      [...this.#staged.values()].map(({ place }) =>
        runAt(place, ['rm', '-rf', '--one-file-system', join(place.path, this.#staging)]),
      ),
    );
  }
}

export async function digestsAt(place: Place, detail: Detail, ownStaging = ''): Promise<Digests> {
  if (place.isEmpty === true) return {};
  const printed = await runFileScript(place, ['digest_volumes', place.path, detail, ownStaging]);
  const lines = printed.matchAll(/^(\S+) (\w+)$/gm);
  return Object.fromEntries(
    [...lines].flatMap(([, handle = '', digest = '']) => (HANDLE.test(handle) ? [[handle, digest]] : [])),
  );
}

/**
 * Runs `work` on all items concurrently. It waits for every call even if one fails, so that no process is
 * still writing when the caller cleans up.
 */
export async function atEach<T, R>(things: readonly T[], work: (thing: T) => Promise<R[]>): Promise<R[]> {
  const running = things.map(work);
  // This only waits. The next line throws the first error.
  await Promise.allSettled(running);
  return (await Promise.all(running)).flat();
}
