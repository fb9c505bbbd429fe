/**
 * Finds the objects that an operator keeps writing although nothing else happens. Such a loop often sets only
 * a timestamp, or changes nothing, so comparing final states cannot find it.
 */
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
  /** The fields that the writes change, most frequent first. */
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
  const { requests = [], endMs = 0, workloadMs } = run;
  const slotCount = Math.floor(Math.min(windowMs, endMs - workloadMs[1]) / SLOT_MS);
  if (!(slotCount >= SLOTS_MIN)) return [];
  const observedMs = slotCount * SLOT_MS;
  const recent = requests.filter(({ code, atMs }) => code !== undefined && atMs > endMs - observedMs);
  const kindOf = ({ resource }: Request) => run.kinds.get(resource) ?? resource;
  const counting = recent.filter((write) => !isIgnored(write, kindOf(write), ignores));
  const byObject = Map.groupBy(counting, (write) => `${kindOf(write)} ${nameOf(write)}`);
  return [...byObject]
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
  const fields = changedPaths(write);
  return ignores(kind, '') || (fields.length > 0 && fields.every((field) => ignores(kind, field)));
}

/** Unlike the comparison of runs, this includes timestamps. */
function changedPaths({ change }: Request): string[] {
  if (change === undefined || actionOf(change) !== 'update') return [];
  return differences(change.before, change.object)
    .map(({ path }) => pathText(path))
    .filter((path) => !BOOKKEEPING.test(path));
}

function effectOf(writes: readonly Request[]): Pick<Loop, 'effect' | 'fields' | 'error'> {
  const fields = [...Map.groupBy(writes.flatMap(changedPaths), (path) => path)]
    .toSorted(([, a], [, b]) => b.length - a.length)
    .map(([path]) => path);
  if (writes.some(({ change }) => change?.type === 'ADDED')) return { effect: 'recreates', fields };
  if (fields.length > 0) return { effect: 'changes', fields };
  // Named list items are compared by name, so a change without changed fields has only moved them.
  if (writes.some(({ change }) => change?.type === 'MODIFIED')) return { effect: 'reorders', fields };
  const failed = writes.filter(({ code = 0 }) => code >= 400);
  if (failed.length > writes.length / 2) return { effect: 'fails', fields, error: failed.at(-1)?.error };
  return { effect: 'nothing', fields };
}

export function loopText({ object, writes, observedMs, writesPerHour, effect, fields, error }: Loop): string {
  const more = fields.length > FIELDS_MAX ? ` and ${counted(fields.length - FIELDS_MAX, 'other field')}` : '';
  const effects = {
    changes: `The writes change ${fields.slice(0, FIELDS_MAX).join(', ')}${more}.`,
    recreates: 'The writes create it again and again.',
    reorders: 'The writes change only the order of a list, or managedFields.',
    fails: `The writes fail: ${error ?? 'the server gave no reason'}`,
    nothing: 'The writes change nothing.',
  };
  const rate = `${writes} times in ${durationText(observedMs)}, or ${writesPerHour.toLocaleString('en-US')} times an hour`;
  return `The operator keeps writing ${object} after the workload has ended: ${rate}. ${effects[effect]}`;
}
