/** Changes the settings of a lab's existing nodes. Pure. */
import { UsageError } from '@kubelab/component-base';
import { definedFields } from './defined-fields.ts';
import { type LabPlan, type MemberPlan, membersOf } from './plan.ts';
import { type Allocator, extendPlan, hostCount, type LabRequest, requestedNode } from './planning.ts';
import type { NodePort, NodeSettings } from './settings.ts';

/** The lists of an existing node that `up` replaces. A list that is not given is kept. */
export const NODE_LISTS = ['labels', 'taints', 'mounts', 'ports'] as const;

/**
 * Applies a request to an existing lab: it changes the nodes that the lab has, and adds the missing members.
 */
export function changePlan(before: LabPlan, request: LabRequest, allocate: Allocator): LabPlan {
  const plan = extendPlan(changeNodes(before, request, allocate), request, allocate);
  requireDistinctPorts(plan, before);
  return plan;
}

/** Returns the plan with the roles, labels, taints, mounts and ports that the request gives to its nodes. */
function changeNodes(plan: LabPlan, request: LabRequest, allocate: Allocator): LabPlan {
  const hosts = hostCount(request, plan);
  const change = (member: MemberPlan): MemberPlan => {
    const given = member.kind === 'node' ? requestedNode(request, hosts, member.index) : undefined;
    const changes = definedFields(given ?? {}, ['role', ...NODE_LISTS]);
    if (Object.keys(changes).length === 0) return member;

    // New labels must not take the role away from a node that runs the control plane.
    const role = member.index <= hosts ? { role: 'control-plane' as const } : {};
    const ports = changes.ports && { ports: withHostPorts(changes.ports, member.node, allocate) };
    return { ...member, node: { ...member.node, ...changes, ...role, ...ports } };
  };
  return { ...plan, members: plan.members.map(change) };
}

/**
 * Chooses a host port for each port that has none. A port that the node already publishes keeps its host
 * port.
 */
function withHostPorts(ports: readonly NodePort[], node: NodeSettings | undefined, allocate: Allocator) {
  const spare = (node?.ports ?? []).filter((old) => !ports.some(({ hostPort }) => hostPort === old.hostPort));
  return ports.map((port) => {
    if (port.hostPort !== 0) return port;

    const at = spare.findIndex(
      (old) => old.containerPort === port.containerPort && old.protocol === port.protocol,
    );
    const [kept] = at < 0 ? [] : spare.splice(at, 1);
    return { ...port, hostPort: kept?.hostPort ?? allocate.port() };
  });
}

/** Throws a usage error if a node would get a host port that the lab also uses for something else. */
function requireDistinctPorts(plan: LabPlan, before: LabPlan): void {
  const keyOf = ({ listenAddress, hostPort, protocol }: Omit<NodePort, 'containerPort'>) =>
    `${hostPort}/${protocol} on ${listenAddress}`;
  const keysOf = (each: LabPlan) => [
    ...[each.insecurePort ?? 0, ...each.members.flatMap(({ published }) => Object.values(published))].map(
      (hostPort) => keyOf({ listenAddress: '127.0.0.1', hostPort, protocol: 'TCP' }),
    ),
    ...membersOf(each, 'node').flatMap(({ node }) => (node?.ports ?? []).map(keyOf)),
  ];
  const [now, earlier] = [plan, before].map((each) => Map.groupBy(keysOf(each), (key) => key));
  for (const [key, { length }] of now ?? [])
    if (length > Math.max(1, earlier?.get(key)?.length ?? 0))
      throw new UsageError(`lab "${plan.name}" would use port ${key} twice`, 'choose another port');
}
