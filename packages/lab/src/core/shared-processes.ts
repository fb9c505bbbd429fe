import type { DriverName, MemberKind } from './plan.ts';

/** Up to this many nodes, each gets its own process, so that users can find it with `ps` and send it signals. */
const OWN_PROCESSES_MAX = 5;
/** With this size, a thousand nodes use up to four cores, and a crashed process does not take down enough nodes to slow down evictions. */
const NODES_PER_PROCESS = 250;

/** The members of a light lab run in the supervisor's process, because each extra process would add a third to the lab's memory. */
export const SUPERVISOR = 'supervisor';

/** The name of the process that a new member shares with others. Undefined if it gets one of its own. Pure. */
export function sharedProcessOf(
  request: { readonly driver: DriverName; readonly light?: boolean | undefined; readonly nodes: number },
  kind: MemberKind,
  index: number,
): string | undefined {
  // The image server keeps its own process, because it has access to the engine's socket.
  if (request.light === true && kind !== 'images' && (kind !== 'node' || request.driver === 'hollow'))
    return request.driver === 'docker' ? 'control-plane' : SUPERVISOR;
  if (kind !== 'node' || request.driver !== 'hollow' || request.nodes <= OWN_PROCESSES_MAX) return undefined;
  return `hollow-nodes-${Math.ceil(index / NODES_PER_PROCESS)}`;
}
