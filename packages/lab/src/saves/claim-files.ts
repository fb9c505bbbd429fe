/**
 * Saves and restores the data of volumes from the lab's built-in storage classes. Each volume is a folder, either on one node or shared by
 * all nodes.
 */
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { type Place, runAt, unpack } from '../drivers/volume-archive.ts';

/** Maps each volume to the digest of its files. */
type Digests = Readonly<Record<string, string>>;
export type DigestsByPlace = Readonly<Record<string, Digests>>;

/** The end of a `find` command that prints a digest of the files' names, sizes, times, modes and owners. */
export const DIGEST_OF_FILES = `-type s -o -type d -printf '%p %m %U %G\\0' -o -printf '%p %y %m %U %G %s %T@ %l\\0' | sort -z | sha256sum`;

/**
 * A script that prints a digest of each volume. It first recovers any volume that an interrupted reset left in a staging folder.
 *
 * During a reset, `$1` is the reset's own staging folder, and the script removes all other staging folders. During a save, `$1` is omitted
 * and no staging folder is removed, because the save may be part of a reset that has already staged its files.
 */
const DIGESTS = `if ! problem=$(ls "$0/" 2>&1 >/dev/null); then
  case $problem in *'No such file or directory') exit 0 ;; esac
  echo "$problem" >&2
  exit 2
fi
cd "$0" || exit 2
for staging in .reset-*; do
  [ -d "$staging" ] && [ "$staging" != "$1" ] || continue
  for old in "$staging"/old/pvc-*; do
    [ ! -d "$old" ] || [ -e "\${old##*/}" ] || mv "$old" . || exit 2
  done
  [ -z "$1" ] || rm -rf --one-file-system "$staging"
done
for volume in pvc-*; do
  [ -d "$volume" ] || continue
  printf '%s ' "$volume"
  find "$volume" ${DIGEST_OF_FILES}
done`;
/**
 * A script that replaces each `+volume` argument with its staged copy, and removes each `-volume`. It first detaches a block volume's loop
 * device, which would keep the old file open.
 *
 * It swaps with `mv --exchange`, which needs coreutils 9.5, and falls back to two renames. If it is killed between the renames, the
 * `DIGESTS` script recovers the volume.
 */
const SWAP = `trap '' INT TERM HUP
cd "$0" && staging=$1 && shift && mkdir -p "$staging/old" || exit 2
for word; do
  volume=\${word#?}
  [ "$word" = "-$volume" ] || ls -d "$staging/$volume" >/dev/null || exit 2
  [ -f "$volume/disk.img" ] && losetup -n -O NAME -j "$volume/disk.img" 2>/dev/null | xargs -r losetup -d
  if [ "$word" = "-$volume" ]; then
    [ ! -e "$volume" ] || mv -T "$volume" "$staging/$volume" || exit 2
  elif ! mv --exchange -T "$staging/$volume" "$volume" 2>/dev/null; then
    [ ! -e "$volume" ] || mv -T "$volume" "$staging/old/$volume" || exit 2
    mv -T "$staging/$volume" "$volume" || exit 2
  fi
done
sync -f . || exit 2
rm -rf --one-file-system "$staging"
exit 0`;
/** Matches the handles of the volumes that the built-in storage classes create. */
export const HANDLE = /^pvc-[0-9a-f-]+$/;

export const archiveOf = (place: string) => `${place}.tar`;

export interface ChangedVolumes {
  readonly place: Place;
  /** The volumes that were changed, removed or created since the save. */
  readonly handles: readonly string[];
}

/**
 * Restores the volumes of one save. Disposing this object removes unused staged files. RESET-4: each volume is restored atomically, because
 * its saved files are unpacked into a staging folder and then renamed into place.
 */
export class VolumeRestore implements AsyncDisposable {
  readonly #saved: DigestsByPlace;
  readonly #folder: string;
  /** The staging folder's name is unique, because the tar process of a killed reset may still be writing to an earlier staging folder. */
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
      const [then, now] = [this.#saved[place.name] ?? {}, await digestsAt(place, this.#staging)];
      const handles = Object.keys({ ...then, ...now }).filter(
        (one) => HANDLE.test(one) && then[one] !== now[one],
      );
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
   * Swaps in the volumes that the last `stage` call returned. No pod may be using these volumes, because a running pod would keep the old
   * folder mounted.
   */
  async swap(changed: readonly ChangedVolumes[]): Promise<void> {
    await atEach(changed, async ({ place, handles }) => {
      this.#staged.delete(place.name);
      const words = handles.map((one) => (one in (this.#saved[place.name] ?? {}) ? `+${one}` : `-${one}`));
      await runAt(place, ['sh', '-c', SWAP, place.path, this.#staging, ...words]);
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

export async function digestsAt(place: Place, ownStaging = ''): Promise<Digests> {
  if (place.isEmpty === true) return {};
  const lines = (await runAt(place, ['sh', '-c', DIGESTS, place.path, ownStaging])).matchAll(
    /^(\S+) (\w+) /gm,
  );
  return Object.fromEntries(
    [...lines].flatMap(([, handle = '', digest = '']) => (HANDLE.test(handle) ? [[handle, digest]] : [])),
  );
}

/**
 * Runs `work` on all items concurrently. It waits for every call even if one fails, so that no process is still writing when the caller
 * cleans up.
 */
export async function atEach<T, R>(things: readonly T[], work: (thing: T) => Promise<R[]>): Promise<R[]> {
  const running = things.map(work);
  // This only waits. The next line throws the first error.
  await Promise.allSettled(running);
  return (await Promise.all(running)).flat();
}
