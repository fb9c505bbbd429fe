/**
 * Finds in a node's log the processes and static pods that keep failing while the node itself keeps running.
 * Pure.
 */
import type { LEADERSHIP_LOST } from '@kubelab/client';
import { attempt } from '@kubelab/component-base';
import { readableLine } from '@kubelab/lab/plan';

export interface LogEntry {
  readonly line: string;
  readonly level?: string;
  readonly ts?: string;
  readonly msg?: string;
  /** The fields of the kubelet's lines about a static pod or its manifest. */
  readonly pod?: string;
  readonly podUID?: string;
  readonly reason?: string;
  readonly path?: string;
  /** The fields of the node's line about a process that has exited. */
  readonly process?: string;
  readonly exitsInRow?: number;
}

/** A node's process that has exited this many times in a row is not expected to recover. */
const EXITS_MAX = 4;
/**
 * How many events with each reason show that a pod will not recover. The second `BackOff` follows the third
 * exit. `Failed` is also the reason of a failed pull, which is normal until the lab's image server has
 * started.
 */
const EVENTS_MAX: Readonly<Record<string, number>> = {
  BackOff: 2,
  Failed: 3,
  InspectFailed: 1,
  ErrImageNeverPull: 1,
};

/** Returns the JSON lines that were written since `sinceMs`. */
export function entriesSince(lines: readonly string[], sinceMs: number): LogEntry[] {
  return lines
    .filter((line) => line.startsWith('{'))
    .map((line): LogEntry => ({ ...attempt(() => JSON.parse(line) as object), line }))
    .filter(({ ts = '' }) => Date.parse(ts) >= sinceMs);
}

/**
 * Returns the last line about a process of the node that keeps exiting, such as its kubelet or its container
 * runtime.
 */
export function repeatedExit(entries: readonly LogEntry[]): LogEntry | undefined {
  return entries.findLast(({ exitsInRow = 0, process }) => process !== undefined && exitsInRow >= EXITS_MAX);
}

/** Reports whether a component has lost its Lease, which on a busy machine it often renews too late. */
export function hasLostElection(entries: readonly LogEntry[]): boolean {
  return entries.some(({ reason }) => reason === ('LeadershipLost' satisfies typeof LEADERSHIP_LOST));
}

/**
 * Explains why a static pod does not run. Returns undefined if it may still start. `file` is the name of its
 * manifest.
 */
export function podFailure(
  entries: readonly LogEntry[],
  pod: string,
  file: string,
): { readonly isCrashing: boolean; readonly why: string } | undefined {
  const isInvalid = ({ level, path }: LogEntry) => level === 'error' && path?.endsWith(`/${file}`) === true;
  // Only events count, and not those of probes, which also fail while a container is starting or has just
  // exited.
  const isEvent = (entry: LogEntry) =>
    entry.pod === pod &&
    entry.podUID !== undefined &&
    entry.reason !== undefined &&
    entry.reason !== 'Unhealthy';
  const about = entries.filter((entry) => isEvent(entry) || isInvalid(entry));
  const last = about.at(-1);
  if (last === undefined) return undefined;
  if (isInvalid(last)) return { isCrashing: false, why: readableLine(last.line) };
  // An edited manifest is a new pod, with another uid.
  const own = about.filter(({ podUID }) => podUID === last.podUID);
  const warnings = own.filter(({ level }) => level === 'warn');
  const latest = warnings.at(-1);
  const hasRecovered = own.findLastIndex(({ reason }) => reason === 'Started') > own.indexOf(latest ?? last);
  const count = warnings.filter(({ reason }) => reason === latest?.reason).length;
  if (latest === undefined || hasRecovered || count < (EVENTS_MAX[latest.reason ?? ''] ?? Infinity))
    return undefined;
  // A container that could not be started has no log, so the event has the only explanation.
  const failed = warnings.slice(-2).findLast(({ reason }) => reason !== 'BackOff');
  const hasRun = own.some(({ reason }) => reason === 'Started');
  return { isCrashing: hasRun, why: (hasRun ? latest : (failed ?? latest)).msg ?? '' };
}
