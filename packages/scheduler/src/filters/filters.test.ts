import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type {
  CSIDriver,
  CSIStorageCapacity,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  PodAffinityTerm,
  StorageClass,
  Toleration,
  TopologySpreadConstraint,
} from '@kubelab/api';
import type { PodInfo } from '../core/pod-info.ts';
import { node, pod, type PodOptions, type Placed, run } from '../testing/fixtures.ts';
import { interPodAffinity } from './inter-pod-affinity.ts';
import { nodeAffinity } from './node-affinity.ts';
import { nodeName } from './node-name.ts';
import { nodePorts } from './node-ports.ts';
import { nodeResourcesFit } from './node-resources-fit.ts';
import { nodeUnschedulable } from './node-unschedulable.ts';
import { podTopologySpread } from './pod-topology-spread.ts';
import { taintToleration } from './taint-toleration.ts';
import { volumeBinding } from './volume-binding.ts';
import { volumeRestrictions } from './volume-restrictions.ts';
import { volumeZone } from './volume-zone.ts';

describe('NodeUnschedulable', () => {
  const cordoned = node('n', { spec: { unschedulable: true } });
  const key = 'node.kubernetes.io/unschedulable';
  const cases: [string, Toleration[], Record<string, string>][] = [
    ['rejects a cordoned node', [], { n: 'node(s) were unschedulable' }],
    ['admits a pod that tolerates the taint', [{ key, operator: 'Exists', effect: 'NoSchedule' }], {}],
    ['admits a pod that tolerates everything', [{ operator: 'Exists' }], {}],
  ];
  for (const [name, tolerations, want] of cases) {
    test(name, () =>
      assert.deepEqual(run(nodeUnschedulable, pod('p', { spec: { tolerations } }), [[cordoned]]), want),
    );
  }
  test('NodeUnschedulable accepts nodes that are not cordoned', () =>
    assert.deepEqual(run(nodeUnschedulable, pod('p'), [[node('n')]]), {}));
});

test('NodeName accepts only the named node', () => {
  const why = "node(s) didn't match the requested node name";
  assert.deepEqual(run(nodeName, pod('p', { spec: { nodeName: 'b' } }), [[node('a')], [node('b')]]), {
    a: why,
  });
  assert.deepEqual(run(nodeName, pod('p'), [[node('a')]]), {});
});

describe('TaintToleration', () => {
  const tainted = (effect: string, value = 'v') =>
    node('n', { spec: { taints: [{ key: 'k', value, effect }] } });
  const why = { n: 'node(s) had untolerated taint(s)' };
  const cases: [string, Node, Toleration[], Record<string, string>][] = [
    ['NoSchedule repels', tainted('NoSchedule'), [], why],
    ['NoExecute repels', tainted('NoExecute'), [], why],
    ['PreferNoSchedule does not filter', tainted('PreferNoSchedule'), [], {}],
    [
      'a toleration with equal key, value and effect matches',
      tainted('NoSchedule'),
      [{ key: 'k', value: 'v', effect: 'NoSchedule' }],
      {},
    ],
    [
      'a different value does not match',
      tainted('NoSchedule'),
      [{ key: 'k', operator: 'Equal', value: 'w' }],
      why,
    ],
    [
      'a different effect does not match',
      tainted('NoSchedule'),
      [{ key: 'k', operator: 'Exists', effect: 'NoExecute' }],
      why,
    ],
    ['Exists tolerates any value', tainted('NoExecute'), [{ key: 'k', operator: 'Exists' }], {}],
    ['Exists without key tolerates all', tainted('NoExecute'), [{ operator: 'Exists' }], {}],
    ['an empty toleration tolerates nothing', tainted('NoSchedule'), [{}], why],
  ];
  for (const [name, each, tolerations, want] of cases) {
    test(name, () =>
      assert.deepEqual(run(taintToleration, pod('p', { spec: { tolerations } }), [[each]]), want),
    );
  }
});

describe('NodeAffinity', () => {
  const nodes: Placed[] = [
    [node('a', { labels: { zone: 'x', cores: '8' } })],
    [node('b', { labels: { zone: 'y', cores: '16' } })],
    [node('c')],
  ];
  const required = (...nodeSelectorTerms: object[]): PodOptions => ({
    spec: {
      affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
    },
  });
  const term = (key: string, operator: string, ...values: string[]) => ({
    matchExpressions: [{ key, operator, values }],
  });
  const cases: [string, PodOptions, string][] = [
    ['without affinity all nodes fit', {}, ''],
    ['nodeSelector', { spec: { nodeSelector: { zone: 'x' } } }, 'b c'],
    ['In', required(term('zone', 'In', 'x', 'z')), 'b c'],
    ['NotIn is met by nodes without the label', required(term('zone', 'NotIn', 'x')), 'a'],
    ['Exists', required(term('zone', 'Exists')), 'c'],
    ['DoesNotExist', required(term('zone', 'DoesNotExist')), 'a b'],
    ['Gt', required(term('cores', 'Gt', '8')), 'a c'],
    ['Lt', required(term('cores', 'Lt', '9')), 'b c'],
    ['terms are alternatives', required(term('zone', 'In', 'x'), term('zone', 'DoesNotExist')), 'b'],
    [
      'all expressions of a term must match',
      required({
        matchExpressions: [
          ...term('zone', 'Exists').matchExpressions,
          ...term('cores', 'Gt', '8').matchExpressions,
        ],
      }),
      'a c',
    ],
    [
      'matchFields names a node',
      required({ matchFields: [{ key: 'metadata.name', operator: 'In', values: ['c'] }] }),
      'a b',
    ],
    ['an empty term matches nothing', required({}), 'a b c'],
    [
      'both nodeSelector and affinity must match',
      { spec: { nodeSelector: { zone: 'y' }, ...required(term('cores', 'Lt', '9')).spec } },
      'a b c',
    ],
  ];
  for (const [name, words, out] of cases) {
    test(name, () => {
      const got = run(nodeAffinity, pod('p', words), nodes);
      assert.equal(Object.keys(got).join(' '), out);
      for (const why of Object.values(got))
        assert.equal(why, "node(s) didn't match Pod's node affinity/selector");
    });
  }
});

describe('NodePorts', () => {
  const ported = (name: string, hostPort: number, protocol = 'TCP', hostIP?: string) =>
    pod(name, {
      spec: {
        containers: [
          {
            name: 'c',
            image: 'x',
            ports: [{ containerPort: 80, hostPort, protocol, ...(hostIP === undefined ? {} : { hostIP }) }],
          },
        ],
      },
    });
  const why = { n: "node(s) didn't have free ports for the requested pod ports" };
  const cases: [string, PodInfo, PodInfo, Record<string, string>][] = [
    ['the same port conflicts', ported('p', 80), ported('q', 80), why],
    ['a different port does not conflict', ported('p', 81), ported('q', 80), {}],
    ['a different protocol does not conflict', ported('p', 80, 'UDP'), ported('q', 80), {}],
    [
      'a different address does not conflict',
      ported('p', 80, 'TCP', '10.0.0.1'),
      ported('q', 80, 'TCP', '10.0.0.2'),
      {},
    ],
    [
      'the wildcard address conflicts with any address',
      ported('p', 80),
      ported('q', 80, 'TCP', '10.0.0.2'),
      why,
    ],
    ['a pod without host ports fits', pod('p'), ported('q', 80), {}],
  ];
  for (const [name, incoming, there, want] of cases) {
    test(name, () => assert.deepEqual(run(nodePorts, incoming, [[node('n'), there]]), want));
  }
});

describe('NodeResourcesFit', () => {
  const small = node('n', { cpu: '2', memory: '1Gi', pods: '2', extra: { 'example.com/gpu': '1' } });
  const init = (cpu: string, restartPolicy?: string) => ({
    name: 'i',
    image: 'x',
    resources: { requests: { cpu } },
    ...(restartPolicy === undefined ? {} : { restartPolicy }),
  });
  const cases: [string, PodInfo, PodInfo[], string][] = [
    [
      'a request for exactly the free amount fits',
      pod('p', { cpu: '1500m' }),
      [pod('q', { cpu: '500m' })],
      '',
    ],
    [
      'one millicore more does not fit',
      pod('p', { cpu: '1501m' }),
      [pod('q', { cpu: '500m' })],
      'Insufficient cpu',
    ],
    ['memory counts', pod('p', { memory: '1025Mi' }), [], 'Insufficient memory'],
    [
      'all insufficient resources are reported',
      pod('p', { cpu: '3', memory: '2Gi' }),
      [],
      'Insufficient cpu,Insufficient memory',
    ],
    ['the pod limit also applies to pods without requests', pod('p'), [pod('q'), pod('r')], 'Too many pods'],
    [
      'extended resources count',
      pod('p', { requests: { 'example.com/gpu': '1' } }),
      [pod('q', { requests: { 'example.com/gpu': '1' } })],
      'Insufficient example.com/gpu',
    ],
    [
      'an unknown resource is insufficient',
      pod('p', { requests: { 'example.com/fpga': '1' } }),
      [],
      'Insufficient example.com/fpga',
    ],
    [
      'ephemeral storage counts',
      pod('p', { requests: { 'ephemeral-storage': '101Gi' } }),
      [],
      'Insufficient ephemeral-storage',
    ],
    [
      "an init container's request is checked on its own",
      pod('p', { cpu: '1', spec: { initContainers: [init('3')] } }),
      [],
      'Insufficient cpu',
    ],
    ['a request of zero always fits', pod('p', { cpu: '0' }), [pod('q', { cpu: '2' })], ''],
  ];
  for (const [name, incoming, there, want] of cases) {
    test(name, () =>
      assert.deepEqual(run(nodeResourcesFit, incoming, [[small, ...there]]), want === '' ? {} : { n: want }),
    );
  }
  test("a sidecar's requests are added to those of the containers", () => {
    const words = (restartPolicy?: string) => ({
      cpu: '1500m',
      spec: { initContainers: [init('1', restartPolicy)] },
    });
    assert.deepEqual(run(nodeResourcesFit, pod('p', words()), [[small]]), {});
    assert.deepEqual(run(nodeResourcesFit, pod('p', words('Always')), [[small]]), { n: 'Insufficient cpu' });
  });
});

describe('PodTopologySpread', () => {
  const labels = { app: 'web' };
  const web = (name: string) => pod(name, { labels });
  const zoned = (name: string, zone?: string, ...pods: PodInfo[]): Placed => [
    node(name, zone === undefined ? {} : { labels: { zone } }),
    ...pods,
  ];
  const spread = (more: Partial<TopologySpreadConstraint> = {}, words: PodOptions = {}) => {
    const constraint = {
      topologyKey: 'zone',
      maxSkew: 1,
      whenUnsatisfiable: 'DoNotSchedule',
      labelSelector: { matchLabels: labels },
      ...more,
    };
    return pod('p', { labels, ...words, spec: { ...words.spec, topologySpreadConstraints: [constraint] } });
  };
  const why = "node(s) didn't match pod topology spread constraints";
  const two: Placed[] = [zoned('a', 'x', web('1'), web('2')), zoned('b', 'x'), zoned('c', 'y', web('3'))];
  const cases: [string, PodInfo, Placed[], Record<string, string>][] = [
    ['all nodes of the fuller zone are rejected', spread(), two, { a: why, b: why }],
    ['a larger skew is allowed', spread({ maxSkew: 2 }), two, {}],
    ['ScheduleAnyway does not filter', spread({ whenUnsatisfiable: 'ScheduleAnyway' }), two, {}],
    [
      'a node without the label is rejected',
      spread(),
      [zoned('a', 'x'), zoned('b')],
      { b: `${why} (missing required label)` },
    ],
    ['pods of other namespaces do not count', spread({}, { namespace: 'other' }), two, {}],
    [
      'a pod that does not match its own selector adds no skew',
      spread({}, { labels: {} }),
      [zoned('a', 'x', web('1')), zoned('c', 'y')],
      {},
    ],
    [
      'with fewer domains than minDomains, the minimum is zero',
      spread({ minDomains: 3 }),
      [zoned('a', 'x', web('1')), zoned('c', 'y', web('2'))],
      { a: why, c: why },
    ],
    [
      'nodes that the pod cannot use do not count',
      spread({}, { spec: { nodeSelector: { zone: 'x' } } }),
      [zoned('a', 'x', web('1')), zoned('c', 'y')],
      {},
    ],
    [
      'with nodeAffinityPolicy Ignore, all nodes count',
      spread({ nodeAffinityPolicy: 'Ignore' }, { spec: { nodeSelector: { zone: 'x' } } }),
      [zoned('a', 'x', web('1')), zoned('c', 'y')],
      { a: why },
    ],
    [
      'matchLabelKeys count only pods of the same revision',
      spread({ matchLabelKeys: ['rev'] }, { labels: { app: 'web', rev: '2' } }),
      [zoned('a', 'x', web('1'), web('2')), zoned('c', 'y')],
      {},
    ],
    [
      'terminating pods do not count',
      spread(),
      [
        zoned('a', 'x', pod('1', { labels, metadata: { deletionTimestamp: '2026-01-01T00:00:00Z' } })),
        zoned('c', 'y'),
      ],
      {},
    ],
  ];
  for (const [name, incoming, nodes, want] of cases) {
    test(name, () => assert.deepEqual(run(podTopologySpread, incoming, nodes), want));
  }
});

describe('InterPodAffinity', () => {
  const term = (app: string, more: Partial<PodAffinityTerm> = {}) => ({
    topologyKey: 'zone',
    labelSelector: { matchLabels: { app } },
    ...more,
  });
  const affine = (
    kind: 'podAffinity' | 'podAntiAffinity',
    terms: PodAffinityTerm[],
    words: PodOptions = {},
  ) =>
    pod('p', {
      ...words,
      spec: { affinity: { [kind]: { requiredDuringSchedulingIgnoredDuringExecution: terms } } },
    });
  const app = (name: string, namespace = 'default') => pod(name, { labels: { app: name }, namespace });
  const nodes = (...pods: PodInfo[]): Placed[] => [
    [node('a', { labels: { zone: 'x' } }), ...pods],
    [node('b', { labels: { zone: 'x' } })],
    [node('c', { labels: { zone: 'y' } })],
    [node('d')],
  ];
  const near = "node(s) didn't match pod affinity rules";
  const far = "node(s) didn't match pod anti-affinity rules";
  const existing = "node(s) didn't satisfy existing pods anti-affinity rules";
  const inShop = { namespaceLabels: (name: string) => (name === 'shop' ? { team: 'shop' } : undefined) };
  const cases: [string, PodInfo, Placed[], Record<string, string>][] = [
    [
      'affinity requires the zone of the matching pod',
      affine('podAffinity', [term('db')]),
      nodes(app('db')),
      { c: near, d: near },
    ],
    [
      'matchLabelKeys limit anti-affinity to pods of the same revision',
      affine('podAntiAffinity', [term('web', { matchLabelKeys: ['hash'] })], {
        labels: { app: 'web', hash: '2' },
      }),
      [
        [node('old', { labels: { zone: 'x' } }), pod('1', { labels: { app: 'web', hash: '1' } })],
        [node('new', { labels: { zone: 'y' } }), pod('2', { labels: { app: 'web', hash: '2' } })],
      ],
      { new: far },
    ],
    [
      'without a matching pod no node fits',
      affine('podAffinity', [term('db')]),
      nodes(),
      { a: near, b: near, c: near, d: near },
    ],
    [
      'the first pod with affinity to itself fits any node with the topology label',
      affine('podAffinity', [term('web')], { labels: { app: 'web' } }),
      nodes(),
      { d: near },
    ],
    [
      'all terms must match',
      affine('podAffinity', [term('db'), term('cache')]),
      nodes(app('db')),
      { a: near, b: near, c: near, d: near },
    ],
    [
      'anti-affinity rejects the zone of the matching pod',
      affine('podAntiAffinity', [term('db')]),
      nodes(app('db')),
      { a: far, b: far },
    ],
    [
      'pods of other namespaces do not count',
      affine('podAntiAffinity', [term('db')]),
      nodes(app('db', 'shop')),
      {},
    ],
    [
      'unless named',
      affine('podAntiAffinity', [term('db', { namespaces: ['shop'] })]),
      nodes(app('db', 'shop')),
      { a: far, b: far },
    ],
    [
      'or selected',
      affine('podAntiAffinity', [term('db', { namespaceSelector: { matchLabels: { team: 'shop' } } })]),
      nodes(app('db', 'shop')),
      { a: far, b: far },
    ],
    [
      'an empty namespace selector means all',
      affine('podAntiAffinity', [term('db', { namespaceSelector: {} })]),
      nodes(app('db', 'any')),
      { a: far, b: far },
    ],
    [
      'the anti-affinity of existing pods is respected',
      pod('web', { labels: { app: 'web' } }),
      nodes(affine('podAntiAffinity', [term('web')])),
      { a: existing, b: existing },
    ],
    ['the filter is skipped if no pod has affinity', pod('web'), nodes(app('db')), {}],
  ];
  for (const [name, incoming, placed, want] of cases) {
    test(name, () => assert.deepEqual(run(interPodAffinity, incoming, placed, inShop), want));
  }
});

describe('VolumeBinding', () => {
  const claim = (spec: object, metadata: object = {}) =>
    ({ metadata: { name: 'data', ...metadata }, spec }) as PersistentVolumeClaim;
  const required = {
    nodeSelectorTerms: [{ matchExpressions: [{ key: 'zone', operator: 'In', values: ['x'] }] }],
  };
  const volume = { metadata: { name: 'pv' }, spec: { nodeAffinity: { required } } } as PersistentVolume;
  const late = {
    metadata: { name: 'late' },
    provisioner: 'p',
    volumeBindingMode: 'WaitForFirstConsumer',
  } as StorageClass;
  const storageClasses = [
    { ...late, provisioner: 'other' },
    { ...late, metadata: { name: 'by-hand' }, provisioner: 'kubernetes.io/no-provisioner' },
    { ...late, metadata: { name: 'small' } },
  ] as StorageClass[];
  const free = {
    metadata: { name: 'free' },
    spec: { nodeAffinity: { required }, storageClassName: 'by-hand' },
    status: { phase: 'Available' },
  } as PersistentVolume;
  const incoming = pod('p', {
    spec: { volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }] },
  });
  const nodes: Placed[] = [[node('a', { labels: { zone: 'x' } })], [node('b', { labels: { zone: 'y' } })]];
  const bound = { annotations: { 'pv.kubernetes.io/bind-completed': 'yes' } };
  const cases: [string, PersistentVolumeClaim | undefined, Record<string, string>][] = [
    ['a missing claim is rejected', undefined, { '*': 'persistentvolumeclaim "data" not found' }],
    [
      'a claim that is being deleted is rejected',
      claim({}, { deletionTimestamp: 'x' }),
      { '*': 'persistentvolumeclaim "data" is being deleted' },
    ],
    [
      'an unbound immediate claim is rejected',
      claim({}),
      { '*': 'pod has unbound immediate PersistentVolumeClaims' },
    ],
    ['a claim that waits for its first consumer fits anywhere', claim({ storageClassName: 'late' }), {}],
    [
      'without a provisioner, only nodes with a free volume fit',
      claim({ storageClassName: 'by-hand' }),
      { b: "node(s) didn't find available persistent volumes to bind" },
    ],
    [
      'a node where the driver has no capacity is rejected',
      claim({ storageClassName: 'small', resources: { requests: { storage: '5Gi' } } }),
      {
        a: 'node(s) did not have enough free storage',
        b: 'node(s) did not have enough free storage',
      },
    ],
    [
      'a bound claim fits only where its volume is accessible',
      claim({ volumeName: 'pv' }, bound),
      { b: "node(s) didn't match PersistentVolume's node affinity" },
    ],
    [
      'a claim that names its volume waits until it is bound',
      claim({ volumeName: 'pv', storageClassName: 'late' }),
      { '*': 'pod has unbound immediate PersistentVolumeClaims' },
    ],
    [
      'a missing volume is rejected',
      claim({ volumeName: 'lost' }, bound),
      { '*': 'persistentvolume "lost" not found' },
    ],
  ];
  for (const [name, each, want] of cases) {
    test(name, () => {
      const objects = {
        volumeClaim: () => each,
        volume: (wanted: string) => (wanted === 'pv' ? volume : undefined),
        volumes: () => [free],
        storageClass: (wanted: string) => storageClasses.find(({ metadata }) => metadata.name === wanted),
        csiDriver: (driver: string) =>
          ({ metadata: { name: driver }, spec: { storageCapacity: driver === 'p' } }) as CSIDriver,
        storageCapacities: () => [
          { storageClassName: 'small', nodeTopology: {}, capacity: '1Gi' } as CSIStorageCapacity,
        ],
      };
      assert.deepEqual(run(volumeBinding, incoming, nodes, objects), want);
    });
  }
  test('an ephemeral volume waits for a claim that its pod owns', () => {
    const owner = pod('p', {
      spec: { volumes: [{ name: 'v', ephemeral: { volumeClaimTemplate: { spec: {} } } }] },
    });
    const why = (found?: PersistentVolumeClaim) =>
      run(volumeBinding, owner, nodes, { volumeClaim: () => found })['*'] ?? '';
    const ownerReferences = [
      { apiVersion: 'v1', kind: 'Pod', name: 'p', uid: owner.pod.metadata.uid, controller: true },
    ];
    assert.match(why(), /^waiting for ephemeral volume controller .* "p-v"$/);
    assert.match(why(claim({})), /pod is not owner/);
    assert.match(why(claim({}, { ownerReferences })), /unbound immediate/);
  });
  test('a missing claim is reported before an unbound one, and a node reports all its conflicts', () => {
    const volumes = ['0', '1'].map((name) => ({ name, persistentVolumeClaim: { claimName: name } }));
    const why = (...claims: PersistentVolumeClaim[]) =>
      run(volumeBinding, pod('p', { spec: { volumes } }), nodes, {
        volumeClaim: (_, name) => claims[Number(name)],
        volume: () => volume,
        volumes: () => [free],
        storageClass: () => storageClasses[1],
      });
    assert.deepEqual(why(claim({})), { '*': 'persistentvolumeclaim "1" not found' });
    const both = why(claim({ volumeName: 'pv' }, bound), claim({ storageClassName: 'by-hand' }));
    assert.match(both['b'] ?? '', /node affinity.*didn't find available/);
  });
  test('the VolumeBinding filter is skipped for pods without PVCs', () =>
    assert.deepEqual(run(volumeBinding, pod('p'), nodes), {}));
});

describe('volumes that are already in use', () => {
  const using = (name: string) =>
    pod(name, { spec: { volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }] } });
  const claim = (spec: object) => ({ metadata: { name: 'data' }, spec }) as PersistentVolumeClaim;

  test('a ReadWriteOncePod claim that is in use blocks every other pod', () => {
    const objects = { volumeClaim: () => claim({ accessModes: ['ReadWriteOncePod'] }) };
    const why =
      'node has pod using PersistentVolumeClaim with the same name and ReadWriteOncePod access mode';
    const nodes: Placed[] = [[node('a'), using('other')], [node('b')]];
    assert.deepEqual(run(volumeRestrictions, using('p'), nodes, objects), { a: why, b: why });
  });

  test('a volume is accessible only from its zone', () => {
    const labels = { 'topology.kubernetes.io/zone': 'x__y' };
    const objects = {
      volumeClaim: () => claim({ volumeName: 'pv' }),
      volume: () => ({ metadata: { name: 'pv', labels } }) as unknown as PersistentVolume,
    };
    const nodes: Placed[] = ['y', 'z'].map((zone) => [
      node(zone, { labels: { 'topology.kubernetes.io/zone': zone } }),
    ]);
    const want = { z: 'node(s) had no available volume zone' };
    assert.deepEqual(run(volumeZone, using('p'), nodes, objects), want);
    const plain: Placed[] = [[node('without-zones')]];
    assert.deepEqual(run(volumeZone, using('p'), plain, objects), {});
  });
});
