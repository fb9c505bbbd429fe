import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CSIDriver, CSINode, PersistentVolume, PersistentVolumeClaim } from '@kubelab/api';
import { node, pod, type Placed, run } from '../../testing/fixtures.ts';
import { nodeVolumeLimits } from './node-volume-limits.ts';

const using = (name: string) =>
  pod(name, { spec: { volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }] } });
const claim = (spec: object) => ({ metadata: { name: 'data' }, spec }) as PersistentVolumeClaim;

test("a node accepts only as many of a driver's volumes as it can attach", () => {
  const objects = {
    volumeClaim: (_: string, name: string) => claim({ volumeName: name }),
    volume: (name: string) => ({ spec: { csi: { driver: 'd', volumeHandle: name } } }) as PersistentVolume,
    csiNode: (name: string) =>
      ({ metadata: { name }, spec: { drivers: [{ name: 'd', allocatable: { count: 1 } }] } }) as CSINode,
  };
  const other = pod('other', {
    spec: { volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'b' } }] },
  });
  const nodes: Placed[] = [[node('a'), other], [node('b'), using('same')], [node('c')]];
  const want = { a: 'node(s) exceed max volume count' };
  assert.deepEqual(run(nodeVolumeLimits, using('p'), nodes, objects), want);
});

test('a driver can keep its pods off the nodes that lack it', () => {
  const objects = {
    volumeClaim: () => claim({}),
    volume: () => ({ spec: { csi: { driver: 'd', volumeHandle: 'h' } } }) as PersistentVolume,
    csiDriver: () => ({ spec: { preventPodSchedulingIfMissing: true } }) as CSIDriver,
    csiNode: (name: string) =>
      name === 'b' ? ({ spec: { drivers: [{ name: 'd' }] } } as CSINode) : undefined,
  };
  const want = { a: 'd CSI driver is not installed on the node' };
  assert.deepEqual(run(nodeVolumeLimits, using('p'), [[node('a')], [node('b')]], objects), want);
});
