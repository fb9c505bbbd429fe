import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  Endpoints,
  EndpointSlice,
  errors,
  MEMBERS_SCHEDULER,
  type NewObject,
  Node,
  Pod,
  Service,
} from '@kubelab/api';
import type { FakeKubeClient } from '@kubelab/client/testing';
import * as fc from 'fast-check';
import { clusterDnsController } from '../cluster-dns/controller.ts';
import { endpointsController } from '../endpoints/controller.ts';
import { startHarness } from '../testing/harness.ts';
import { endpointSliceController } from './controller.ts';
import { ENDPOINTS_MAX, planSlices, type CachedSlice } from './plan.ts';

fc.configureGlobal({ seed: 1 });

const labels = { app: 'web' };
const service = (spec: Partial<Service['spec']> = {}): NewObject<Service> => ({
  metadata: { name: 'web', namespace: 'default', uid: 'svc' },
  spec: {
    clusterIP: '10.96.0.1',
    selector: labels,
    ports: [{ name: 'http', port: 80, targetPort: 'http' }],
    ...spec,
  },
});
interface PodFacts {
  name: string;
  ip?: string;
  ready?: boolean;
  going?: boolean;
  phase?: string;
  port?: number;
}
const podOf = ({
  name,
  ip,
  ready = true,
  going = false,
  phase = 'Running',
  port = 8080,
}: PodFacts): NewObject<Pod> => ({
  metadata: {
    name,
    namespace: 'default',
    uid: name,
    labels,
    ...(going ? { deletionTimestamp: '2026-01-01T00:00:00Z' } : {}),
  },
  spec: { nodeName: 'node-1', containers: [{ name: 'c', ports: [{ name: 'http', containerPort: port }] }] },
  status: { phase, podIP: ip, conditions: [{ type: 'Ready', status: ready ? 'True' : 'False' }] },
});

const start = (spec: Partial<Service['spec']>, pods: readonly PodFacts[]) =>
  startHarness((deps) => [endpointSliceController(deps), endpointsController(deps)], {
    prepare: (client) => {
      client.seed(Node, {
        metadata: { name: 'node-1', labels: { 'topology.kubernetes.io/zone': 'z1' } },
        spec: {},
      });
      client.seed(Service, service(spec));
      client.seed(Pod, ...pods.map(podOf));
    },
  });

const conditions = (client: FakeKubeClient) =>
  client
    .objects(EndpointSlice)
    .flatMap((slice) => slice.endpoints ?? [])
    .map((endpoint) => [
      endpoint.addresses[0],
      endpoint.conditions?.ready,
      endpoint.conditions?.serving,
      endpoint.conditions?.terminating,
    ]);
const ready = (client: FakeKubeClient) =>
  client
    .find(Endpoints, 'default/web')
    ?.subsets?.flatMap((subset) => (subset.addresses ?? []).map(({ ip }) => ip)) ?? [];

const sortedTexts = (texts: (string | undefined)[]) => texts.toSorted((a = '', b = '') => (a < b ? -1 : 1));

test('ready, unready, terminating and terminated pods get the same endpoint conditions as upstream', async (t) => {
  const { client, stop } = await start({}, [
    { name: 'a', ip: '10.244.0.1' },
    { name: 'b', ip: '10.244.0.2', ready: false },
    { name: 'c', ip: '10.244.0.3', going: true },
    { name: 'd', ip: '10.244.0.4', phase: 'Succeeded' },
    { name: 'e' },
  ]);
  t.after(stop);
  assert.deepEqual(conditions(client), [
    ['10.244.0.1', true, true, false],
    ['10.244.0.2', false, false, false],
    ['10.244.0.3', false, true, true],
  ]);
  assert.deepEqual(ready(client), ['10.244.0.1']);
  assert.equal(client.find(Endpoints, 'default/web')?.subsets?.[0]?.notReadyAddresses?.length, 1);
  const [slice] = client.objects(EndpointSlice);
  assert.equal(slice?.metadata.labels?.['kubernetes.io/service-name'], 'web');
  assert.equal(
    slice?.metadata.labels?.['endpointslice.kubernetes.io/managed-by'],
    'endpointslice-controller.k8s.io',
  );
  assert.equal(slice?.metadata.ownerReferences?.[0]?.kind, 'Service');
  assert.equal(slice?.metadata.generateName, 'web-');
  assert.deepEqual(slice?.ports, [{ name: 'http', protocol: 'TCP', port: 8080 }]);
  assert.deepEqual([slice?.endpoints?.[0]?.zone, slice?.endpoints?.[0]?.nodeName], ['z1', 'node-1']);
});

test('ready endpoints have the hints that trafficDistribution requests', async () => {
  const zone = { forZones: [{ name: 'z1' }] };
  const cases: readonly (readonly [string | undefined, object | undefined])[] = [
    [undefined, undefined],
    ['PreferClose', zone],
    ['PreferSameZone', zone],
    ['PreferSameNode', { ...zone, forNodes: [{ name: 'node-1' }] }],
  ];
  for (const [trafficDistribution, want] of cases) {
    const { client, stop } = await start({ trafficDistribution }, [
      { name: 'a', ip: '10.244.0.1' },
      { name: 'b', ip: '10.244.0.2', ready: false },
    ]);
    const hints = client
      .objects(EndpointSlice)
      .flatMap(({ endpoints }) => (endpoints ?? []).map((each) => each.hints));
    assert.deepEqual(hints, [want, undefined]);
    stop();
  }
});

test('publishNotReadyAddresses makes every address ready', async (t) => {
  const { client, stop } = await start({ publishNotReadyAddresses: true }, [
    { name: 'b', ip: '10.244.0.2', ready: false },
  ]);
  t.after(stop);
  assert.deepEqual(conditions(client), [['10.244.0.2', true, false, false]]);
  assert.deepEqual(ready(client), ['10.244.0.2']);
});

test('a named port that differs between pods gets one slice for each port number', async (t) => {
  const { client, stop } = await start({}, [
    { name: 'a', ip: '10.244.0.1', port: 8080 },
    { name: 'b', ip: '10.244.0.2', port: 9090 },
  ]);
  t.after(stop);
  const ports = client.objects(EndpointSlice).map((slice) => slice.ports?.[0]?.port);
  assert.deepEqual(
    ports.toSorted((a = 0, b = 0) => a - b),
    [8080, 9090],
  );
});

test('an unready pod is updated in both Endpoints and EndpointSlices, and deleting the Service removes both', async (t) => {
  const { client, quiet, stop } = await start({}, [{ name: 'a', ip: '10.244.0.1' }]);
  t.after(stop);
  client.mutate(Pod, 'default/a', (pod) => {
    pod.status = { ...pod.status, conditions: [{ type: 'Ready', status: 'False' }] };
  });
  await quiet();
  assert.deepEqual(conditions(client), [['10.244.0.1', false, false, false]]);
  assert.deepEqual(ready(client), []);
  client.removeNow(Service, 'default/web');
  await quiet();
  assert.equal(client.objects(EndpointSlice).length + client.objects(Endpoints).length, 0);
});

test('a Service without pods has one empty slice, and a Service without a selector has none', async (t) => {
  const empty = await start({}, []);
  t.after(empty.stop);
  assert.deepEqual(
    empty.client.objects(EndpointSlice).map((slice) => slice.endpoints ?? []),
    [[]],
  );
  const { client, stop } = await startHarness(
    (deps) => [endpointSliceController(deps), endpointsController(deps)],
    {
      prepare: (fake) => {
        const { selector: _, ...spec } = service().spec;
        fake.seed<Service>(Service, { ...service(), spec });
      },
    },
  );
  t.after(stop);
  assert.equal(client.objects(EndpointSlice).length + client.objects(Endpoints).length, 0);
});

test('a slice is updated, not replaced, when its ports change and when its last pod is deleted', async (t) => {
  const { client, quiet, stop } = await start({}, [{ name: 'a', ip: '10.244.0.1' }]);
  t.after(stop);
  const slices = () =>
    client
      .objects(EndpointSlice)
      .map(({ metadata, ports = [] }) => [metadata.uid, ports.map(({ port }) => port)]);
  const uid = slices()[0]?.[0];
  const spec = { ports: [{ name: 'http', port: 80, targetPort: 9090 }] };
  await client.patch(Service, { namespace: 'default', name: 'web' }, { spec }, { type: 'merge' });
  await quiet();
  assert.deepEqual(slices(), [[uid, [9090]]]);
  client.removeNow(Pod, 'default/a');
  await quiet();
  assert.deepEqual(slices(), [[uid, []]]);
});

test('the pods of a deleted node get no more traffic, unless publishNotReadyAddresses is set', async (t) => {
  for (const publishNotReadyAddresses of [false, true]) {
    const { client, quiet, stop } = await start({ publishNotReadyAddresses }, [
      { name: 'a', ip: '10.244.0.1' },
    ]);
    t.after(stop);
    assert.equal(conditions(client).length, 1);
    client.removeNow(Node, 'node-1');
    await quiet();
    assert.equal(conditions(client).length, publishNotReadyAddresses ? 1 : 0);
  }
});

test('a pod that represents the control plane is an endpoint, although it has no Node', async (t) => {
  const { client, quiet, stop } = await start({}, []);
  t.after(stop);
  const pod = podOf({ name: 'kube-scheduler-1', ip: '172.30.0.5' });
  client.seed(Pod, {
    ...pod,
    spec: { ...pod.spec, nodeName: 'control-plane', schedulerName: MEMBERS_SCHEDULER },
  });
  await quiet();
  assert.deepEqual(conditions(client), [['172.30.0.5', true, true, false]]);
});

test('EPS-1 EPS-2 slices follow random pod changes with at most 100 endpoints each and no needless writes', async () => {
  const podArb = fc.record({
    id: fc.integer({ min: 0, max: 399 }),
    ready: fc.boolean(),
    port: fc.constantFrom(8080, 9090),
  });
  const states = fc.array(fc.uniqueArray(podArb, { selector: ({ id }) => id, maxLength: 260 }), {
    minLength: 1,
    maxLength: 5,
  });
  const svc = {
    ...service(),
    metadata: { ...service().metadata, resourceVersion: '1', creationTimestamp: '' },
  } as Service;
  const metadata = { name: 'node-1', uid: 'node-1', resourceVersion: '1', creationTimestamp: '' };
  const node: Node = { metadata, spec: {} };
  await fc.assert(
    fc.property(states, (history) => {
      let slices: EndpointSlice[] = [];
      const apply = (pods: Pod[]): number => {
        const plan = planSlices(svc, pods, () => node, slices);
        const updates = new Map(plan.update.map((update) => [update.slice.metadata.name, update]));
        const removed = new Set(plan.remove.map((slice: CachedSlice) => slice.metadata.name));
        slices = slices
          .filter(({ metadata }) => !removed.has(metadata.name))
          .map((slice) => ({
            ...slice,
            ports: [...((updates.get(slice.metadata.name) ?? slice).ports ?? [])],
            endpoints: [...((updates.get(slice.metadata.name) ?? slice).endpoints ?? [])],
          }));
        for (const { name, addressType, ports, endpoints } of plan.create) {
          assert(!slices.some(({ metadata }) => metadata.name === name), 'EPS-2');
          const metadata = {
            name,
            namespace: 'default',
            uid: name,
            resourceVersion: '1',
            creationTimestamp: '',
          };
          slices.push({ metadata, addressType, ports: [...ports], endpoints: [...endpoints] });
        }
        return plan.create.length + plan.update.length + plan.remove.length;
      };
      for (const state of history) {
        const pods = state.map(({ id, ready: isReady, port }) =>
          podOf({ name: `p${id}`, ip: `10.244.${id >> 8}.${id & 255}`, ready: isReady, port }),
        ) as Pod[];
        apply(pods);
        const all = slices.flatMap((slice) => slice.endpoints ?? []);
        assert.deepEqual(
          sortedTexts(all.map(({ addresses }) => addresses[0])),
          sortedTexts(pods.map((pod) => pod.status?.podIP)),
        );
        assert(
          slices.every(({ endpoints }) => (endpoints?.length ?? 0) <= ENDPOINTS_MAX),
          'EPS-1',
        );
        assert.equal(apply(pods), 0);
      }
    }),
    { numRuns: 100 },
  );
});

test('KUBEDNS-1 the kube-dns EndpointSlice lists only the InternalIPs of Ready nodes', async (t) => {
  const node = (name: string, address: string, status: string): NewObject<Node> => ({
    metadata: { name },
    spec: {},
    status: { addresses: [{ type: 'InternalIP', address }], conditions: [{ type: 'Ready', status }] },
  });
  const { client, quiet, stop } = await startHarness(
    (deps) => [
      clusterDnsController(deps, {
        'cluster-dns-ip': '10.96.0.10',
        'cluster-domain': 'cluster.local',
        'cluster-dns-deployment': true,
      }),
    ],
    {
      prepare: (fake) =>
        void fake.seed(
          Node,
          node('node-1', '10.0.0.1', 'True'),
          node('node-2', '10.0.0.2', 'True'),
          node('node-3', '10.0.0.3', 'Unknown'),
        ),
    },
  );
  t.after(stop);
  const addresses = () =>
    client.find(EndpointSlice, 'kube-system/kube-dns')?.endpoints?.map((endpoint) => endpoint.addresses[0]);
  assert.equal(client.find(Service, 'kube-system/kube-dns')?.spec.clusterIP, '10.96.0.10');
  assert.deepEqual(addresses(), ['10.0.0.1', '10.0.0.2']);
  client.mutate(Node, 'node-1', (object) => {
    object.status = { ...object.status, conditions: [{ type: 'Ready', status: 'Unknown' }] };
  });
  await quiet();
  assert.deepEqual(addresses(), ['10.0.0.2']);
  assert.equal(client.find(Endpoints, 'kube-system/kube-dns')?.subsets?.[0]?.addresses?.length, 1);
});

test('no further slice is created after a write shows that the cache is outdated', async (t) => {
  const pods = [8080, 9090].map((port, i) => podOf({ name: `p${i}`, ip: `10.244.0.${i + 1}`, port }));
  const { client, stop } = await startHarness((deps) => [endpointSliceController(deps)], {
    prepare: (client) => {
      client.seed(Node, { metadata: { name: 'node-1' }, spec: {} });
      client.seed(Service, service());
      client.seed(Pod, ...pods);
      // The first slice already exists, and may hold either pod, but the controller has not seen it.
      let firstName: string | undefined;
      client.intercept(({ verb, name }) =>
        verb === 'create' && name === (firstName ??= name)
          ? errors.alreadyExists(EndpointSlice, name ?? '')
          : undefined,
      );
    },
  });
  t.after(stop);
  assert.ok(client.writes().length > 0);
  assert.deepEqual(client.objects(EndpointSlice), []);
});
