import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OUT_OF_SERVICE } from '@kubelab/api';
import { collectablePods } from './plan.ts';

const meta = (name: string) => ({ name, uid: name, resourceVersion: '1', creationTimestamp: '' });

test('a pod is force-deleted only if it is terminating on a node that is both out of service and not ready', () => {
  const node = (name: string, status: string, ...keys: string[]) => {
    const taints = keys.map((key) => ({ key, effect: 'NoExecute' }));
    return [
      name,
      { metadata: meta(name), spec: { taints }, status: { conditions: [{ type: 'Ready', status }] } },
    ] as const;
  };
  const nodes = new Map([
    node('off', 'Unknown', OUT_OF_SERVICE),
    node('ready', 'True', OUT_OF_SERVICE),
    node('silent', 'Unknown'),
  ]);
  const pods = [...nodes.keys()].flatMap((nodeName) => {
    const spec = { nodeName, containers: [] };
    return [
      { metadata: meta(`running-on-${nodeName}`), spec },
      {
        metadata: { ...meta(`terminating-on-${nodeName}`), deletionTimestamp: '2026-01-01T00:00:00Z' },
        spec,
      },
    ];
  });
  const found = collectablePods({ pods, nodes, lostNodes: new Set(), terminatedThreshold: 0 });
  assert.deepEqual(
    found.map(({ pod }) => pod.metadata.name),
    ['terminating-on-off'],
  );
});
