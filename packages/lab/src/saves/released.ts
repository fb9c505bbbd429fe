/** Exports of earlier releases that kubelab itself no longer uses. */
import { type ChangedVolumes, digestsAt, type DigestsByPlace, HANDLE, VolumeRestore } from './claim-files.ts';
import type { Place } from '../drivers/volume-archive.ts';

interface Changes extends ChangedVolumes {
  /** The changed volumes that the save contains. */
  readonly saved: readonly string[];
}

export async function changedVolumes(places: readonly Place[], saved: DigestsByPlace): Promise<Changes[]> {
  const comparing = places.map(async (place) => {
    const [then, now] = [saved[place.name] ?? {}, await digestsAt(place)];
    const all = Object.keys({ ...then, ...now });
    const handles = all.filter((one) => HANDLE.test(one) && then[one] !== now[one]);
    return { place, handles, saved: handles.filter((one) => one in then) };
  });
  return (await Promise.all(comparing)).filter(({ handles }) => handles.length > 0);
}

export async function restoreFiles({ place, handles, saved }: Changes, folder: string): Promise<void> {
  // An empty digest matches no volume, so each saved volume is unpacked.
  const digests = Object.fromEntries(saved.map((handle) => [handle, '']));
  await using restore = new VolumeRestore({ [place.name]: digests }, folder);
  await restore.stage([place]);
  await restore.swap([{ place, handles }]);
}
