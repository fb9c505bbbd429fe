import type { DriverName, MemberKind } from './plan.ts';

/** In a lab with at most this many nodes each has a process of its own, which people can find with `ps` and signal. */
const OWN_PROCESSES_MAX = 5;
/** A thousand nodes then use up to four cores, and the death of one process silences too few of them to stop evictions. */
const NODES_PER_PROCESS = 250;

/** The name of the process that a new member shares with others. Undefined if it gets one of its own. Pure. */
export function sharedProcessOf(
  request: { readonly driver: DriverName; readonly nodes: number },
  kind: MemberKind,
  index: number,
): string | undefined {
  if (kind !== 'node' || request.driver !== 'hollow' || request.nodes <= OWN_PROCESSES_MAX) return undefined;
  return `hollow-nodes-${Math.ceil(index / NODES_PER_PROCESS)}`;
}
