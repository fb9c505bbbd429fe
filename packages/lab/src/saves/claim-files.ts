/** The files of claims of the lab's own classes: one folder for each volume, on a node or shared by all. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type FileHandle, open } from 'node:fs/promises';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { EXACT, HARMLESS } from '../folder/exact-tar.ts';

/** A folder of volumes. */
export interface Place {
  /** The name of a node, or `shared`. */
  readonly name: string;
  readonly path: string;
  /** The words before a command that make it run where the folder is. */
  readonly via: readonly string[];
  /** True if it is known to hold nothing, which spares a process. */
  readonly isEmpty?: boolean;
}

/** For each volume a digest of its files' names, sizes, times, modes and owners. */
type Digests = Readonly<Record<string, string>>;
export type DigestsByPlace = Readonly<Record<string, Digests>>;

const DIGESTS = `cd "$0" 2>/dev/null || exit 0
for volume in pvc-*; do
  [ -d "$volume" ] || continue
  printf '%s ' "$volume"
  find "$volume" -type s -o -type d -printf '%p %m %U %G\\0' -o -printf '%p %y %m %U %G %s %T@ %l\\0' | sort -z | sha256sum
done`;
/** A loop device would keep the file of a block volume after its removal. */
const REMOVE = `mkdir -p "$0" && cd "$0" || exit 2
for volume; do
  [ -f "$volume/disk.img" ] && losetup -n -O NAME -j "$volume/disk.img" 2>/dev/null | xargs -r losetup -d
  rm -rf --one-file-system "$volume" || exit 2
done`;
const HANDLE = /^pvc-[0-9a-f-]+$/;

/** Writes one archive into the folder for each place that has volumes. */
export async function saveFiles(places: readonly Place[], folder: string): Promise<DigestsByPlace> {
  const saving = places.map(async (place) => {
    // A file that changes between the digest and the archive counts as changed at each reset, which does no harm.
    const digests = await digestsAt(place);
    if (Object.keys(digests).length === 0) return [];
    await using archive = await open(join(folder, `${place.name}.tar`), 'wx', 0o600);
    const words = ['tar', '--numeric-owner', ...EXACT.create, '-C', place.path, '-cf', '-'];
    await runAt(place, [...words, ...Object.keys(digests)], { output: archive });
    await archive.sync();
    return [[place.name, digests] as const];
  });
  return Object.fromEntries((await Promise.all(saving)).flat());
}

export interface ChangedVolumes {
  readonly place: Place;
  /** The volumes that were changed, removed or made since the save. */
  readonly handles: readonly string[];
  /** Those of them that the save has. */
  readonly saved: readonly string[];
}

export async function changedVolumes(
  places: readonly Place[],
  saved: DigestsByPlace,
): Promise<ChangedVolumes[]> {
  const comparing = places.map(async (place) => {
    const [then, now] = [saved[place.name] ?? {}, await digestsAt(place)];
    const handles = Object.keys({ ...then, ...now }).filter(
      (one) => HANDLE.test(one) && then[one] !== now[one],
    );
    return handles.length === 0 ? [] : [{ place, handles, saved: handles.filter((one) => one in then) }];
  });
  return (await Promise.all(comparing)).flat();
}

/** No pod may use these volumes meanwhile. */
export async function restoreFiles({ place, handles, saved }: ChangedVolumes, folder: string): Promise<void> {
  await using archive = saved.length === 0 ? undefined : await open(join(folder, `${place.name}.tar`));
  await runAt(place, ['sh', '-c', REMOVE, place.path, ...handles]);
  if (archive === undefined) return;
  const words = ['tar', '--numeric-owner', ...EXACT.extract, '-C', place.path, '-xpf', '-'];
  await runAt(place, [...words, ...saved], { input: archive });
}

async function digestsAt(place: Place): Promise<Digests> {
  if (place.isEmpty === true) return {};
  const lines = (await runAt(place, ['sh', '-c', DIGESTS, place.path])).matchAll(/^(\S+) (\w+) /gm);
  return Object.fromEntries(
    [...lines].flatMap(([, handle = '', digest = '']) => (HANDLE.test(handle) ? [[handle, digest]] : [])),
  );
}

async function runAt(
  place: Place,
  words: readonly string[],
  { input, output }: { readonly input?: FileHandle; readonly output?: FileHandle } = {},
): Promise<string> {
  const [command = '', ...args] = [...place.via, 'env', 'LC_ALL=C', ...words];
  const child = spawn(command, args, { stdio: [input?.fd ?? 'ignore', output?.fd ?? 'pipe', 'pipe'] });
  const [said, messages] = [child.stdout, child.stderr].map(async (stream) =>
    stream === null ? '' : text(stream),
  );
  const [code] = (await once(child, 'close')) as [number | null];
  const lines = (await messages)?.split('\n').filter(Boolean) ?? [];
  const serious = lines.find((line) => !HARMLESS.test(line));
  if (code === 0 || (code === 1 && lines.length > 0 && serious === undefined)) return (await said) ?? '';
  throw new Error(`the files of claims (${place.name}): ${serious ?? `exit ${code}`}`);
}
