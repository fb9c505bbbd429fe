import type { ResourceAmounts } from '@kubelab/api';
import type { DevicePlans, FilterPlugin } from '../core/framework.ts';
import type { NodeInfo } from '../core/node-info.ts';
import type { PodInfo } from '../core/pod-info.ts';

/**
 * Rejects nodes without enough free CPU, memory, ephemeral storage or extended resources, or without room for
 * another pod.
 */
export const nodeResourcesFit = nodeResourcesFitWith();

/**
 * Creates the NodeResourcesFit filter. It can skip extended resources, so that an extender can check them
 * instead. `ignored` lists full resource names, and `ignoredGroups` lists prefixes (the part before the
 * slash).
 */
export function nodeResourcesFitWith(
  ignored: readonly string[] = [],
  ignoredGroups: readonly string[] = [],
): FilterPlugin {
  const isIgnored = (name: string) =>
    name.includes('/') && (ignored.includes(name) || ignoredGroups.includes(name.split('/')[0] ?? ''));
  return {
    name: 'NodeResourcesFit',
    wakesOn: ['NodeAdd', 'NodeAllocatable', 'AssignedPodDelete', 'AssignedPodUpdate', 'DeviceClass'],
    hints: {
      assignedPod: (_, { before, after }) =>
        after === undefined ||
        Object.entries(before?.requests ?? {}).some(([name, amount]) => (after.requests[name] ?? 0) < amount),
    },
    isNodeLocal: true,
    // Do not cache the result for a pod that requests extended resources, because it also depends on the DRA
    // drivers.
    dependsOn: ({ requests }) =>
      Object.keys(requests).some((name) => name.includes('/')) ? undefined : requests,
    filter(pod, { objects }) {
      const names = Object.keys(pod.requests).filter((name) => !isIgnored(name));
      const counted = Object.fromEntries(names.map((name) => [name, pod.requests[name] ?? 0]));
      return (node) => {
        if (!isFull(node) && !names.some((name) => lacks(node, name, counted[name] ?? 0))) return undefined;
        const requests = withoutDevices(counted, node, objects.devices);
        const reasons = insufficient(requests, node);
        if (reasons.length === 0) return undefined;
        // The request exceeds the node's total capacity, so removing pods would not help.
        const isUnresolvable = Object.entries(requests).some(
          ([name, amount]) => amount > (node.allocatable[name] ?? 0),
        );
        return { reasons, isUnresolvable };
      };
    },
  };
}

/**
 * Returns the requests, minus any extended resources that DRA drivers provide on this node. The
 * DynamicResources filter checks those.
 */
function withoutDevices(
  requests: ResourceAmounts,
  node: NodeInfo,
  devices: DevicePlans | undefined,
): ResourceAmounts {
  const isDevice = (name: string) =>
    name.includes('/') && (node.allocatable[name] ?? 0) === 0 && devices?.provides(name) === true;
  const names = Object.keys(requests);
  if (!names.some(isDevice)) return requests;
  return Object.fromEntries(Object.entries(requests).filter(([name]) => !isDevice(name)));
}

/**
 * Reports whether the pod fits the node, apart from extended resources, which an extender or a DRA driver may
 * be responsible for.
 */
export function hasRoom({ requests }: PodInfo, node: NodeInfo): boolean {
  return (
    !isFull(node) &&
    !Object.entries(requests).some(([name, amount]) => lacks(node, name, amount) && !name.includes('/'))
  );
}

function insufficient(requests: ResourceAmounts, node: NodeInfo): string[] {
  const reasons: string[] = [];
  if (isFull(node)) reasons.push('Too many pods');
  for (const [name, amount] of Object.entries(requests))
    if (lacks(node, name, amount)) reasons.push(`Insufficient ${name}`);
  return reasons;
}

function isFull(node: NodeInfo): boolean {
  return node.podCount + 1 > (node.allocatable['pods'] ?? 0);
}

// #region lacks
function lacks(node: NodeInfo, resource: string, amount: number): boolean {
  return amount > 0 && amount > (node.allocatable[resource] ?? 0) - (node.requested[resource] ?? 0);
}
// #endregion
