import type { DriverName, MemberKind } from './plan.ts';

/** In a lab with up to this many nodes, each node has its own process, which users can find with `ps` and send signals to. */
const OWN_PROCESSES_MAX = 5;
/**
 * The number of hollow nodes that share a process. A thousand nodes can then use four cores. If one process crashes, too few nodes become
 * unhealthy to trigger the reduced eviction rate.
 */
const NODES_PER_PROCESS = 250;

/** The members of a light lab run in the supervisor's process, because each extra process would add a third to the lab's memory. */
export const SUPERVISOR = 'supervisor';

/** Returns the name of the shared process that a new member runs in, or undefined if it gets a dedicated process. Pure. */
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
