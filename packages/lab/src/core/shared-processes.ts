import type { DriverName, MemberKind } from './plan.ts';

/** In a lab with at most this many nodes each has a process of its own, which people can find with `ps` and signal. */
const OWN_PROCESSES_MAX = 5;
/** A thousand nodes then use up to four cores, and the death of one process silences too few of them to stop evictions. */
const NODES_PER_PROCESS = 250;

/** The members of a light lab run in their supervisor, because each further process would be a third of the lab's memory. */
export const SUPERVISOR = 'supervisor';

/** The name of the process that a new member shares with others. Undefined if it gets one of its own. Pure. */
export function sharedProcessOf(
  request: { readonly driver: DriverName; readonly light?: boolean | undefined; readonly nodes: number },
  kind: MemberKind,
  index: number,
): string | undefined {
  // The image server stays apart, because it holds the socket of the machine's engine.
  if (request.light === true && kind !== 'images' && (kind !== 'node' || request.driver === 'hollow'))
    return request.driver === 'docker' ? 'control-plane' : SUPERVISOR;
  if (kind !== 'node' || request.driver !== 'hollow' || request.nodes <= OWN_PROCESSES_MAX) return undefined;
  return `hollow-nodes-${Math.ceil(index / NODES_PER_PROCESS)}`;
}
