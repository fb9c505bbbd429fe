import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type APIGroupList,
  Deployment,
  errors,
  getCondition,
  HorizontalPodAutoscaler,
  type HorizontalPodAutoscalerSpec,
  type NewObject,
  Pod,
} from '@kubelab/api';
import { type FakeKubeClient, failing } from '@kubelab/client/testing';
import { type Harness, podSpec, startHarness } from '../testing/harness.ts';
import { horizontalPodAutoscaler } from './controller.ts';

const PERIOD_MS = 15_000;
const GROUPS = ['networking.k8s.io/v1', 'custom.metrics.k8s.io/v1beta2'].map((groupVersion) => {
  const [name, version] = groupVersion.split('/');
  return { name, versions: [{ groupVersion, version }], preferredVersion: { groupVersion, version } };
});
const labels = { app: 'web' };
const hpa = (spec: Partial<HorizontalPodAutoscalerSpec> = {}): NewObject<HorizontalPodAutoscaler> => ({
  metadata: { name: 'web', namespace: 'default' },
  spec: {
    scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
    minReplicas: 1,
    maxReplicas: 20,
    metrics: [
      {
        type: 'Resource',
        resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 50 } },
      },
    ],
    ...spec,
  },
});

interface Web extends Harness {
  /** CPU usage of each pod in millicores (each requests 100); undefined if there is no metrics API. */
  load: number | undefined;
  /** The responses of the custom and external metrics APIs, by path. */
  readonly figures: Map<string, readonly string[]>;
  readonly replicas: () => number | undefined;
  readonly condition: (type: string) => string | undefined;
}

async function start(spec: Partial<HorizontalPodAutoscalerSpec> = {}, replicas = 2): Promise<Web> {
  const web = { load: undefined as number | undefined, figures: new Map<string, readonly string[]>() };
  const makePods = (client: FakeKubeClient, count: number) => {
    for (const { metadata } of client.objects(Pod)) client.removeNow(Pod, `default/${metadata.name}`);
    for (let index = 0; index < count; index++) {
      client.seed(Pod, {
        metadata: { name: `web-${index}`, namespace: 'default', labels },
        spec: { containers: [{ name: 'web', image: 'web', resources: { requests: { cpu: '100m' } } }] },
        status: {
          phase: 'Running',
          startTime: '2025-01-01T00:00:00Z',
          conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: '2025-01-01T00:01:00Z' }],
        },
      });
    }
  };
  const prepare = (client: FakeKubeClient) => {
    client.seed(Deployment, {
      metadata: { name: 'web', namespace: 'default' },
      spec: {
        replicas,
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: podSpec },
      },
    });
    makePods(client, replicas);
    client.seed(HorizontalPodAutoscaler, hpa(spec));
    const get = client.get.bind(client);
    const update = client.update.bind(client);
    const raw = client.raw.bind(client);
    client.get = async (type, ref, options) => {
      const object = await get(type, ref, options);
      if (options?.subresource !== 'scale') return object;
      const wanted = (object as unknown as Deployment).spec.replicas;
      return {
        metadata: object.metadata,
        spec: { replicas: wanted },
        status: { selector: 'app=web', replicas: wanted },
      } as never;
    };
    client.update = async (type, object, options) => {
      if (options?.subresource !== 'scale') return await update(type, object, options);
      assert.equal(type.kind, 'Scale');
      const { spec, metadata } = object as unknown as Deployment;
      client.mutate(Deployment, `default/${metadata.name}`, (found) => void Object.assign(found.spec, spec));
      makePods(client, spec.replicas ?? 0);
      return object as never;
    };
    client.raw = async (verb, path, body) => {
      if (path === '/apis') {
        const { groups } = await raw<APIGroupList>(verb, path, body);
        return { groups: [...groups, ...GROUPS] } as never;
      }
      if (path === '/apis/networking.k8s.io/v1')
        return {
          resources: [{ name: 'ingresses', kind: 'Ingress', namespaced: true, verbs: ['get'] }],
        } as never;
      if (/^\/apis\/(custom|external)\.metrics/.test(path)) {
        const values = web.figures.get(path.replace(/^\/apis\/|\?.*/g, ''));
        if (values === undefined) throw errors.notFound({ group: 'metrics.k8s.io', resource: 'pods' }, path);
        const timestamp = '2026-01-01T00:00:00Z';
        return {
          items: values.map((value, i) => ({ describedObject: { name: `web-${i}` }, timestamp, value })),
        } as never;
      }
      if (!path.startsWith('/apis/metrics.k8s.io')) return raw<never>(verb, path, body);
      if (web.load === undefined) throw errors.notFound({ group: 'metrics.k8s.io', resource: 'pods' }, '');
      const usage = { cpu: `${web.load}m` };
      const items = client.objects(Pod).map(({ metadata }) => ({
        metadata,
        timestamp: '2026-01-01T00:00:00Z',
        window: '15s',
        containers: [{ name: 'web', usage }],
      }));
      return { items } as never;
    };
  };
  const options = {
    'horizontal-pod-autoscaler-sync-period': PERIOD_MS,
    'horizontal-pod-autoscaler-tolerance': 0.1,
    'horizontal-pod-autoscaler-downscale-stabilization': 300_000,
    'horizontal-pod-autoscaler-cpu-initialization-period': 300_000,
    'horizontal-pod-autoscaler-initial-readiness-delay': 30_000,
  };
  const harness = await startHarness((deps) => [horizontalPodAutoscaler(deps, options)], { prepare });
  return Object.assign(web, harness, {
    replicas: () => harness.client.find(Deployment, 'default/web')?.spec.replicas,
    condition: (type: string) =>
      getCondition(harness.client.find(HorizontalPodAutoscaler, 'default/web')?.status?.conditions, type)
        ?.reason,
  });
}

test('an HPA scales up at once on high CPU load, and scales down only after five minutes of lower load', async (t) => {
  const web = await start();
  t.after(web.stop);
  web.load = 100;
  await web.pass(PERIOD_MS);
  assert.equal(web.replicas(), 4);
  assert.equal(
    web.events.at(-1)?.message,
    'New size: 4; reason: cpu resource utilization (percentage of request) above target',
  );
  const { status } = web.client.find(HorizontalPodAutoscaler, 'default/web') ?? {};
  assert.deepEqual(status?.currentMetrics?.[0]?.resource?.current, {
    averageUtilization: 100,
    averageValue: '100m',
  });
  web.load = 52;
  await web.pass(PERIOD_MS);
  assert.equal(web.replicas(), 4, 'within the tolerance');
  web.load = 10;
  await web.pass(PERIOD_MS);
  assert.deepEqual([web.replicas(), web.condition('AbleToScale')], [4, 'ScaleDownStabilized']);
  for (let ms = 0; ms < 320_000; ms += PERIOD_MS) await web.pass(PERIOD_MS);
  assert.equal(web.replicas(), 1);
  assert.equal(web.events.at(-1)?.message.split('reason: ')[1], 'All metrics below target');
});

test('HPA-1 scaling respects maxReplicas and the rate of a policy', async (t) => {
  const policies = [{ type: 'Pods', value: 1, periodSeconds: 60 }];
  const web = await start({ maxReplicas: 3, behavior: { scaleUp: { policies } } });
  t.after(web.stop);
  web.load = 400;
  await web.pass(PERIOD_MS);
  assert.deepEqual([web.replicas(), web.condition('ScalingLimited')], [3, 'TooManyReplicas']);
  const many = await start({ behavior: { scaleUp: { policies } } });
  t.after(many.stop);
  many.load = 400;
  await many.pass(PERIOD_MS);
  await many.pass(PERIOD_MS);
  assert.deepEqual([many.replicas(), many.condition('ScalingLimited')], [3, 'ScaleUpLimit']);
});

test('HPA-2 without metrics, an HPA does not scale and reports FailedGetResourceMetric', async (t) => {
  const web = await start();
  t.after(web.stop);
  await web.pass(PERIOD_MS);
  assert.deepEqual([web.replicas(), web.condition('ScalingActive')], [2, 'FailedGetResourceMetric']);
  const why =
    /failed to get cpu utilization: unable to get metrics for resource cpu: unable to fetch metrics from resource metrics API: /;
  assert.match(web.events.at(-2)?.message ?? '', new RegExp(`^${why.source}`));
  assert.match(
    web.events.at(-1)?.message ?? '',
    new RegExp(
      `^invalid metrics \\(1 invalid out of 1\\), first error is: failed to get cpu resource metric value: ${why.source}`,
    ),
  );
  const { status } = web.client.find(HorizontalPodAutoscaler, 'default/web') ?? {};
  assert.deepEqual(status?.currentMetrics, [{ type: '' }], 'a metric that failed keeps its place');
});

test('two HPAs that select the same pods do not scale, and both report the conflict', async (t) => {
  const web = await start();
  t.after(web.stop);
  await web.client.create(HorizontalPodAutoscaler, {
    ...hpa(),
    metadata: { name: 'web2', namespace: 'default' },
  });
  web.load = 100;
  await web.pass(PERIOD_MS);
  await web.pass(PERIOD_MS);
  const both =
    'pods by selector app=web are controlled by more than one HPA (e.g. [default/web default/web2])';
  for (const name of ['web', 'web2']) {
    const { status } = web.client.find(HorizontalPodAutoscaler, `default/${name}`) ?? {};
    const active = getCondition(status?.conditions, 'ScalingActive');
    assert.deepEqual([active?.reason, active?.message], ['AmbiguousSelector', both]);
  }
});

const QUEUE_PATH = 'external.metrics.k8s.io/v1beta1/namespaces/default/queue';
const BY_QUEUE = {
  minReplicas: 0,
  metrics: [
    {
      type: 'External',
      external: { metric: { name: 'queue' }, target: { type: 'AverageValue', averageValue: '10' } },
    },
  ],
};
const idleForMinutes = async (web: Web) => {
  web.figures.set(QUEUE_PATH, ['0']);
  for (let ms = 0; ms < 330_000; ms += PERIOD_MS) await web.pass(PERIOD_MS);
};

test('an external metric scales a workload down to zero and back up', async (t) => {
  const web = await start(BY_QUEUE);
  t.after(web.stop);
  await idleForMinutes(web);
  assert.deepEqual([web.replicas(), web.condition('ScaledToZero')], [0, 'ScaledToZero']);

  web.figures.set(QUEUE_PATH, ['25']);
  await web.pass(PERIOD_MS);
  assert.deepEqual([web.replicas(), web.condition('ScaledToZero')], [3, 'NotScaledToZero']);
  assert.equal(web.events.at(-1)?.message, 'New size: 3; reason: external metric queue(nil) above target');
});

test('HPA-3 a workload that was scaled to zero by hand stays at zero', async (t) => {
  const web = await start(BY_QUEUE, 0);
  t.after(web.stop);
  web.figures.set(QUEUE_PATH, ['25']);
  await web.pass(PERIOD_MS);
  assert.deepEqual([web.replicas(), web.condition('ScalingActive')], [0, 'ScalingDisabled']);
});

test('HPA-3 a workload is not scaled to zero while the condition that brings it back cannot be stored', async (t) => {
  const web = await start(BY_QUEUE);
  t.after(web.stop);
  web.client.intercept(failing({ verb: 'update', subresource: 'status' }, undefined, 10_000));
  await idleForMinutes(web);
  assert.equal(web.replicas(), 2);
});

test('raising minReplicas scales a workload up from zero, and the status shows the new generation', async (t) => {
  const web = await start(BY_QUEUE);
  t.after(web.stop);
  await idleForMinutes(web);
  web.client.mutate(HorizontalPodAutoscaler, 'default/web', ({ metadata, spec }) => {
    spec.minReplicas = 6;
    metadata.generation = 7;
  });
  await web.quiet();
  assert.equal(web.replicas(), 6);
  assert.equal(web.client.find(HorizontalPodAutoscaler, 'default/web')?.status?.observedGeneration, 7);
});

test('a ContainerResource metric measures only the named container, and a missing container is reported', async (t) => {
  const target = { type: 'Utilization', averageUtilization: 50 };
  const metric = (container: string) => ({
    metrics: [{ type: 'ContainerResource', containerResource: { name: 'cpu', container, target } }],
  });
  const web = await start(metric('web'));
  t.after(web.stop);
  web.load = 100;
  await web.pass(PERIOD_MS);
  assert.equal(web.replicas(), 4);
  assert.equal(
    web.events.at(-1)?.message,
    'New size: 4; reason: cpu container resource utilization (percentage of request) above target',
  );
  const other = await start(metric('log'));
  t.after(other.stop);
  other.load = 100;
  await other.pass(PERIOD_MS);
  assert.deepEqual(
    [other.replicas(), other.condition('ScalingActive')],
    [2, 'FailedGetContainerResourceMetric'],
  );
});

test('Pods, Object and External metrics each compute the desired replicas', async () => {
  const queue = { metric: { name: 'queue', selector: { matchLabels: { name: 'mail' } } } };
  const shop = {
    describedObject: { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', name: 'shop' },
    metric: { name: 'requests' },
  };
  const ofPods = 'custom.metrics.k8s.io/v1beta2/namespaces/default/pods/*/packets';
  const ofObject =
    'custom.metrics.k8s.io/v1beta2/namespaces/default/ingresses.networking.k8s.io/shop/requests';
  const ofQueue = 'external.metrics.k8s.io/v1beta1/namespaces/default/queue';
  const cases: readonly (readonly [
    string,
    NonNullable<HorizontalPodAutoscalerSpec['metrics']>[number],
    string,
    readonly string[],
    number,
  ])[] = [
    [
      'each pod has twice the target',
      {
        type: 'Pods',
        pods: { metric: { name: 'packets' }, target: { type: 'AverageValue', averageValue: '1k' } },
      },
      ofPods,
      ['2k', '2k'],
      4,
    ],
    [
      'the object has twice the target',
      { type: 'Object', object: { ...shop, target: { type: 'Value', value: '15' } } },
      ofObject,
      ['30'],
      4,
    ],
    [
      "the object's value needs three replicas",
      { type: 'Object', object: { ...shop, target: { type: 'AverageValue', averageValue: '10' } } },
      ofObject,
      ['30'],
      3,
    ],
    [
      'all series of the queue together are twice the target',
      { type: 'External', external: { ...queue, target: { type: 'Value', value: '30' } } },
      ofQueue,
      ['40', '20'],
      4,
    ],
    [
      'the queue needs three replicas',
      { type: 'External', external: { ...queue, target: { type: 'AverageValue', averageValue: '10' } } },
      ofQueue,
      ['25'],
      3,
    ],
  ];
  for (const [name, metric, path, values, want] of cases) {
    const web = await start({ metrics: [metric] });
    web.figures.set(path, values);
    await web.pass(PERIOD_MS);
    assert.equal(web.replicas(), want, name);
    assert.equal(
      web.client.find(HorizontalPodAutoscaler, 'default/web')?.status?.currentMetrics?.[0]?.type,
      metric.type,
    );
    web.stop();
  }
});
