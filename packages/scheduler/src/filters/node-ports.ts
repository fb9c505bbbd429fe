import { hostPortsClash } from '@kubelab/api';
import type { FilterPlugin } from '../core/framework.ts';

/** Rejects nodes on which one of the pod's host ports is already in use. */
export const nodePorts: FilterPlugin = {
  name: 'NodePorts',
  wakesOn: ['NodeAdd', 'AssignedPodDelete'],
  isNodeLocal: true,
  filter({ hostPorts }) {
    if (hostPorts.length === 0) return undefined;
    return (node) =>
      node.pods().some((other) => hostPortsClash(hostPorts, other.hostPorts))
        ? { reasons: ["node(s) didn't have free ports for the requested pod ports"] }
        : undefined;
  },
};
