import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StoppingNodes, type WatchedNode } from './stopping-nodes.ts';

const node = (status: string, lastTransitionTime: string): WatchedNode[] => [
  {
    metadata: { name: 'node-1' },
    spec: { taints: [{ key: 'kubelab.dev/stopping', effect: 'NoSchedule' }] },
    status: { conditions: [{ type: 'Ready', status, lastTransitionTime }] },
  },
];

test('the taint stays while a node shuts down or is down, and is removed when the node is Ready again', () => {
  const stopping = new StoppingNodes();
  assert.equal(stopping.back(node('True', 'a'), 0).length, 0);
  assert.equal(stopping.back(node('False', 'b'), 1000).length, 0);
  assert.equal(stopping.back(node('Unknown', 'c'), 600_000).length, 0);
  assert.equal(stopping.isWaiting, false);
  assert.equal(stopping.back(node('True', 'd'), 601_000).length, 1);
});

test('the taint of a node that stays Ready is removed after the time that a shutdown may take', () => {
  const stopping = new StoppingNodes();
  assert.equal(stopping.back(node('True', 'a'), 0).length, 0);
  assert.equal(stopping.back(node('True', 'a'), 20_000).length, 0);
  assert.equal(stopping.isWaiting, true);
  assert.equal(stopping.back(node('True', 'a'), 30_000).length, 1);
});
