import type { KeyHistory, KeyVersion } from './key-version.ts';
import type { MvccStore } from './mvcc-store.ts';

/**
 * These limits set how much work is done between yields: how many key histories are visited, and how many
 * versions are sorted or merged. They are small enough not to delay other requests.
 */
const SLICE_KEYS = 128;
const RUN_VERSIONS = 1024;
const SLICE_VERSIONS = 4096;

/**
 * Returns the versions that `select` picks from each key's history, sorted by revision (the store itself is
 * ordered by key). Compaction waits until the last key has been visited.
 *
 * The generator yields periodically so that other work can run. `select` must omit versions that were written
 * after the generator started.
 */
export function* versionsByRevision(
  store: MvccStore,
  select: (history: KeyHistory) => Iterable<KeyVersion>,
): Generator<undefined, KeyVersion[]> {
  const versions: KeyVersion[] = [];
  for (const slice of store.walk(SLICE_KEYS)) {
    // Avoid `push(...versions)`, because the number of versions of a key can exceed the limit on function
    // arguments.
    for (const history of slice) for (const version of select(history)) versions.push(version);
    yield;
  }
  return yield* sortByRevision(versions);
}

/**
 * Sorts the versions by revision. The work is split into small steps, and the generator yields after each
 * one.
 */
export function* sortByRevision(versions: readonly KeyVersion[]): Generator<undefined, KeyVersion[]> {
  let runs: KeyVersion[][] = [];
  for (let at = 0; at < versions.length; at += RUN_VERSIONS) {
    runs.push(versions.slice(at, at + RUN_VERSIONS).sort(byRevision));
    yield;
  }
  while (runs.length > 1) {
    const merged: KeyVersion[][] = [];
    for (let i = 0; i < runs.length; i += 2) {
      merged.push(yield* merge(runs[i] ?? [], runs[i + 1] ?? []));
      yield;
    }
    runs = merged;
  }
  return runs[0] ?? [];
}

function byRevision(a: KeyVersion, b: KeyVersion): number {
  return a.modRevision - b.modRevision || a.sub - b.sub;
}

function* merge(a: readonly KeyVersion[], b: readonly KeyVersion[]): Generator<undefined, KeyVersion[]> {
  const merged: KeyVersion[] = [];
  for (let i = 0, j = 0; ;) {
    const left = a[i];
    const right = b[j];
    if (left !== undefined && (right === undefined || byRevision(left, right) < 0)) {
      merged.push(left);
      i++;
    } else if (right !== undefined) {
      merged.push(right);
      j++;
    } else return merged;
    if (merged.length % SLICE_VERSIONS === 0) yield;
  }
}
