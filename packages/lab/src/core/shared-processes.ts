import type { DriverName, MemberKind } from './plan.ts';

/**
 * In a lab with up to this many nodes, each node has its own process, which users can find with `ps` and send
 * signals to.
 */
const OWN_PROCESSES_MAX = 5;
/**
 * The number of hollow nodes per process. With 250, a lab of 1,000 nodes can use four cores. The number is
 * also small enough that the crash of one process does not make the node lifecycle controller reduce its
 * eviction rate.
 */
const NODES_PER_PROCESS = 250;

/**
 * The name of the supervisor's process. The members of a light lab run in it, because each extra process
 * would increase the lab's memory use by a third.
 */
export const SUPERVISOR = 'supervisor';

/**
 * Returns the name of the shared process that a new member runs in, or undefined if it gets a dedicated
 * process. Pure.
 */
export function sharedProcessOf(
  request: { readonly driver: DriverName; readonly light?: boolean | undefined; readonly nodes: number },
  kind: MemberKind,
  index: number,
): string | undefined {
  // The image server always runs in a separate process, because it has access to the container engine's
  // socket.
  if (request.light === true && kind !== 'images' && (kind !== 'node' || request.driver === 'hollow'))
    return request.driver === 'docker' ? 'control-plane' : SUPERVISOR;
  if (kind !== 'node' || request.driver !== 'hollow' || request.nodes <= OWN_PROCESSES_MAX) return undefined;
  return `hollow-nodes-${Math.ceil(index / NODES_PER_PROCESS)}`;
}
