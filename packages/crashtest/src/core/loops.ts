/**
 * Finds the objects that an operator keeps writing although nothing else happens. Such a loop often sets only
 * a timestamp, or changes nothing, so comparing final states cannot find it.
 */
import { isDeepStrictEqual } from 'node:util';
import { differences, pathText } from '@kubelab/inspect/differences';
import type { Ignores } from './fields.ts';
import { actionOf, type Request, type Run } from './run.ts';
import { counted, durationText } from './words.ts';

export interface Loop {
  /** Such as `Database db`, or `Pod backup-*` for generated names. */
  readonly object: string;
  readonly writes: number;
  readonly observedMs: number;
  readonly writesPerHour: number;
  /** The fields that the writes change, or the lists that they reorder, most frequent first. */
  readonly fields: readonly string[];
  readonly effect: 'changes' | 'recreates' | 'reorders' | 'fails' | 'nothing';
  /** The server's last message, if the writes fail. */
  readonly error?: string | undefined;
}

/**
 * An object is in a loop if it is written in most slots of this length. Counting slots instead of writes
 * keeps a slow heartbeat from looking like a loop, even if each beat has many writes.
 */
const SLOT_MS = 2000;
const BUSY_SHARE = 0.8;
const SLOTS_MIN = 3;
const FIELDS_MAX = 3;
const BOOKKEEPING = /^metadata\.(resourceVersion|generation|managedFields)\b/;

/** Judges the last `windowMs` of a run. The requests of a run include neither Leases nor Events. */
export function findLoops(run: Run, ignores: Ignores, windowMs: number): Loop[] {
  return busyGroups(run, ignores, windowMs, (writes, kind) =>
    Map.groupBy(writes, (write) => `${kind} ${nameOf(write)}`),
  );
}

/**
 * Describes the kinds whose objects the operator writes in turn, without a pause. A client's rate limit
 * spreads a loop over many objects like this. Heartbeats can look the same, so this is only a reason for a
 * warning.
 */
export function possibleLoopWarning(run: Run, ignores: Ignores, windowMs: number): string | undefined {
  const kinds = busyGroups(run, ignores, windowMs, (writes, kind) => {
    const updates = writes.filter(({ change }) => change?.type !== 'ADDED');
    return [[counted(new Set(updates.map(nameOf)).size, `${kind} object`), updates]];
  });
  if (kinds.length === 0) return undefined;
  return [
    'the operator may be in a loop, although no single object is written often enough to count as one.',
    ...kinds.map(loopText),
    "These are heartbeats, or a loop that the client's rate limit slows down. To find out, create fewer objects.",
  ].join('\n  ');
}

/**
 * Splits the recent writes to each kind into named groups, and returns the groups that have writes in most
 * slots.
 */
function busyGroups(
  run: Run,
  ignores: Ignores,
  windowMs: number,
  groupsOf: (writes: Request[], kind: string) => Iterable<[string, Request[]]>,
): Loop[] {
  const { requests = [], endMs = 0, workloadMs } = run;
  const slotCount = Math.floor(Math.min(windowMs, endMs - workloadMs[1]) / SLOT_MS);
  if (!(slotCount >= SLOTS_MIN)) return [];
  const observedMs = slotCount * SLOT_MS;
  const recent = requests.filter(({ code, atMs }) => code !== undefined && atMs > endMs - observedMs);
  const kindOf = ({ resource }: Request) => run.kinds.get(resource) ?? resource;
  const counting = recent.filter((write) => !isIgnored(write, kindOf(write), ignores));
  return [...Map.groupBy(counting, kindOf)]
    .flatMap(([kind, writes]) => [...groupsOf(writes, kind)])
    .filter(([, writes]) => {
      const slots = new Set(writes.map(({ atMs }) => Math.floor((endMs - atMs) / SLOT_MS)));
      return slots.size >= BUSY_SHARE * slotCount;
    })
    .map(([object, writes]) => ({
      object,
      writes: writes.length,
      observedMs,
      writesPerHour: Math.round((writes.length * 3_600_000) / observedMs),
      ...effectOf(writes),
    }))
    .toSorted((a, b) => b.writes - a.writes);
}

function nameOf({ namespace = 'default', name = '*', change }: Request): string {
  const { generateName } = change?.object.metadata ?? {};
  const isNew = change !== undefined && actionOf(change) !== 'update';
  return `${namespace === 'default' ? '' : `${namespace}/`}${generateName && isNew ? `${generateName}*` : name}`;
}

function isIgnored(write: Request, kind: string, ignores: Ignores): boolean {
  const { changed, reordered } = pathsOf(write);
  const fields = [...changed, ...reordered];
  return ignores(kind, '') || (fields.length > 0 && fields.every((field) => ignores(kind, field)));
}

/** Returns what an update has changed. Unlike the comparison of runs, this includes timestamps. */
function pathsOf({ change }: Request): { changed: string[]; reordered: string[] } {
  if (change === undefined || actionOf(change) !== 'update') return { changed: [], reordered: [] };
  const isContent = (path: string) => !BOOKKEEPING.test(path);
  const reordered = reorderedLists(change.before, change.object, []).filter(isContent);
  const changed = differences(change.before, change.object)
    .map(({ path }) => pathText(path))
    .filter((path) => isContent(path) && !reordered.some((list) => path.startsWith(`${list}[`)));
  return { changed, reordered };
}

/**
 * Finds the lists that have the same items in another order, which is typical of a list built from a Go map.
 */
function reorderedLists(before: unknown, after: unknown, path: readonly string[]): string[] {
  if (!(before instanceof Object && after instanceof Object) || isDeepStrictEqual(before, after)) return [];
  if (!Array.isArray(before) || !Array.isArray(after))
    return Object.entries(before).flatMap(([key, value]) =>
      reorderedLists(value, Reflect.get(after, key), [...path, key]),
    );
  const sorted = (list: unknown[]) => list.map((item) => JSON.stringify(item)).sort();
  if (isDeepStrictEqual(sorted(before), sorted(after))) return [pathText(path)];
  return before.flatMap((item, index) =>
    reorderedLists(item, after[index], [...path, `[${item?.name ?? item?.type ?? index}]`]),
  );
}

function byFrequency(paths: readonly string[]): string[] {
  return [...Map.groupBy(paths, (path) => path)]
    .toSorted(([, a], [, b]) => b.length - a.length)
    .map(([path]) => path);
}

function effectOf(writes: readonly Request[]): Pick<Loop, 'effect' | 'fields' | 'error'> {
  const paths = writes.map(pathsOf);
  const fields = byFrequency(paths.flatMap(({ changed }) => changed));
  if (writes.some(({ change }) => change?.type === 'ADDED')) return { effect: 'recreates', fields };
  if (fields.length > 0) return { effect: 'changes', fields };
  if (writes.some(({ change }) => change?.type === 'MODIFIED'))
    return { effect: 'reorders', fields: byFrequency(paths.flatMap(({ reordered }) => reordered)) };
  const failed = writes.filter(({ code = 0 }) => code >= 400);
  if (failed.length > writes.length / 2) return { effect: 'fails', fields, error: failed.at(-1)?.error };
  return { effect: 'nothing', fields };
}

export function loopText({ object, writes, observedMs, writesPerHour, effect, fields, error }: Loop): string {
  const more = fields.length > FIELDS_MAX ? ` and ${counted(fields.length - FIELDS_MAX, 'other field')}` : '';
  const listed = `${fields.slice(0, FIELDS_MAX).join(', ')}${more}`;
  const effects = {
    changes: `The writes change ${listed}.`,
    recreates: 'The writes create it again and again.',
    reorders: `The writes change only the order of ${listed || 'a list, or managedFields'}.`,
    fails: `The writes fail: ${error ?? 'the server gave no reason'}`,
    nothing: 'The writes change nothing.',
  };
  const rate = `${writes} times in ${durationText(observedMs)}, or ${writesPerHour.toLocaleString('en-US')} times an hour`;
  return `The operator keeps writing ${object} after the workload has ended: ${rate}. ${effects[effect]}`;
}
