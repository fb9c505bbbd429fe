import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Pod } from '@kubelab/api';
import { buildProfile } from '../profile.ts';
import { clusterOf, node, pod } from '../testing/fixtures.ts';
import { fitMessage } from './fit-message.ts';
import { findFeasible } from './select-node.ts';

const forNodes = (...terms: readonly (readonly string[])[]): Partial<Pod['spec']> => {
  const nodeSelectorTerms = terms.map((values) => ({
    matchFields: [{ key: 'metadata.name', operator: 'In', values: [...values] }],
  }));
  return {
    affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
  };
};
const cluster = clusterOf([
  [node('a', { cpu: '1' })],
  [node('b', { spec: { unschedulable: true } })],
  [node('c', { spec: { taints: [{ key: 'x', effect: 'NoSchedule' }] } })],
]);

test("if a pod's affinity names specific nodes, NodeAffinity rejects all other nodes before any other filter runs", () => {
  const messageFor = (spec: Partial<Pod['spec']>) => {
    const { diagnosis } = findFeasible(pod('p', { cpu: '2', spec }), buildProfile(), {
      cluster,
      nominations: new Map(),
    });
    return diagnosis && fitMessage(diagnosis);
  };
  assert.equal(
    messageFor(forNodes(['a'])),
    "0/3 nodes are available: 1 Insufficient cpu, 2 node(s) didn't satisfy plugin(s) [NodeAffinity].",
  );
  assert.equal(
    messageFor(forNodes(['a'], ['b'])),
    "0/3 nodes are available: 1 Insufficient cpu, 1 node(s) didn't satisfy plugin(s) [NodeAffinity], 1 node(s) were unschedulable.",
  );
});
