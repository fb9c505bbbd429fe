import assert from 'node:assert/strict';
import { test } from 'node:test';
import type {
  CSIDriver,
  CSIStorageCapacity,
  PersistentVolume,
  PersistentVolumeClaim,
  StorageClass,
} from '@kubelab/api';
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import type { ProfileConfig } from '../configuration.ts';
import type { ClusterObjects } from '../core/framework.ts';
import { buildProfile, defaultPlugins } from '../profile.ts';
import { clusterOf, node, pod } from '../testing/fixtures.ts';

const HOST = 'kubernetes.io/hostname';
const SIZES = Object.entries({ a: '20Gi', b: '100Gi' });
const common = { storageClassName: 'fast', accessModes: ['ReadWriteOnce'] };
const claim = {
  metadata: { name: 'data' },
  spec: { ...common, resources: { requests: { storage: '10Gi' } } },
};
const reported: Partial<ClusterObjects> = {
  volumeClaim: () => claim as unknown as PersistentVolumeClaim,
  storageClass: () => ({ provisioner: 'csi', volumeBindingMode: 'WaitForFirstConsumer' }) as StorageClass,
  csiDriver: () => ({ spec: { storageCapacity: true } }) as CSIDriver,
  storageCapacities: () =>
    SIZES.map(([name, capacity]) => ({
      storageClassName: 'fast',
      capacity,
      nodeTopology: { matchLabels: { [HOST]: name } },
    })) as unknown as CSIStorageCapacity[],
};

function scores(objects: Partial<ClusterObjects>, config: ProfileConfig = {}, gates: string[] = []) {
  const profile = buildProfile(config, defaultPlugins, new FeatureGates(gates));
  const cluster = clusterOf([[node('a')], [node('b')]], objects);
  const user = pod('p', { spec: { volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }] } });
  const scorer = profile.scores
    .find(({ plugin }) => plugin.name === 'VolumeBinding')
    ?.plugin.score(user, cluster, cluster.nodes);
  return scorer && cluster.nodes.map(scorer.score);
}

const shape = [
  { utilization: 0, score: 0 },
  { utilization: 100, score: 10 },
];
const packing = { pluginConfig: [{ name: 'VolumeBinding', args: { shape } }] };

test('the node with the most free storage scores highest, unless the shape says otherwise', () => {
  assert.deepEqual(scores(reported), [50, 90]);
  assert.deepEqual(scores(reported, packing), [50, 10]);
});

test('a claim that gets an existing volume is scored by the size of that volume', () => {
  const volumes = SIZES.map(([name], index) => ({
    metadata: { name },
    spec: {
      ...common,
      capacity: { storage: index === 0 ? '40Gi' : '10Gi' },
      nodeAffinity: {
        required: {
          nodeSelectorTerms: [{ matchExpressions: [{ key: HOST, operator: 'In', values: [name] }] }],
        },
      },
    },
    status: { phase: 'Available' },
  }));
  assert.deepEqual(scores({ ...reported, volumes: () => volumes as unknown as PersistentVolume[] }), [75, 0]);
});

test('without the gate StorageCapacityScoring, storage is not scored and a shape is rejected', () => {
  const off = ['StorageCapacityScoring=false'];
  assert.equal(scores(reported, {}, off), undefined);
  assert.throws(() => scores(reported, packing, off), /shape needs the feature gate/);
});
