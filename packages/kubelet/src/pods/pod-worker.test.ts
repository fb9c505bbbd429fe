import assert from 'node:assert/strict';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { ConfigMap, Event, getCondition, type NewObject, Pod } from '@kubelab/api';
import { eventually } from '@kubelab/component-base/testing';
import type { HollowRuntime } from '../runtime/hollow/hollow-runtime.ts';
import { startTestKubelet, testPod } from '../testing/test-kubelet.ts';

const mounted = { volumeMounts: [{ name: 'v', mountPath: '/v' }] };
const withConfig = { volumes: [{ name: 'v', configMap: { name: 'settings' } }] };
const settings = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'settings', namespace: 'default' },
} as const;

/** Starts a kubelet with one pod, and records each state of its first container as `reason#restarts`. */
async function setUp(t: TestContext, wanted: NewObject<Pod>) {
  const kubelet = await startTestKubelet();
  t.after(() => kubelet.stop());
  const { client, rootDir } = kubelet;
  const runtime = kubelet.runtime as HollowRuntime;
  const pod = () => client.find(Pod, 'default/p');
  const states: string[] = [];
  const patch = client.patch.bind(client);
  t.mock.method(client, 'patch', async (...args: Parameters<typeof patch>) => {
    const result = await patch(...args);
    const { state, restartCount } = pod()?.status?.containerStatuses?.[0] ?? {};
    const text = `${(state?.waiting ?? state?.terminated)?.reason ?? 'Running'}#${restartCount}`;
    if (state !== undefined && states.at(-1) !== text) states.push(text);
    return result;
  });
  const annotations = { 'hollow.kubelab.dev/run-seconds': '1000' };
  const { metadata } = await client.create(Pod, { ...wanted, metadata: { ...wanted.metadata, annotations } });
  return {
    client,
    pods: kubelet.kubelet.pods,
    runtime,
    pod,
    states,
    volumes: join(rootDir, 'pods', metadata.uid, 'volumes'),
    reaches: (state: string) => eventually(state, () => states.includes(state)),
    hasEvent: (reason: string) => client.objects(Event).some((event) => event.reason === reason),
    exit: async (code: number) => runtime.exit((await runtime.listPods()).containers[0]?.id ?? '', code),
  };
}

test('WORKER-3 each crash is reported before the restart, and a new image ends the back-off', async (t) => {
  const { client, exit, reaches, states } = await setUp(t, testPod('p'));
  await reaches('Running#0');
  await exit(1);
  await reaches('Running#1');
  await exit(1);
  await reaches('CrashLoopBackOff#1');
  assert.deepEqual(states.slice(1), ['Running#0', 'Error#0', 'Running#1', 'Error#1', 'CrashLoopBackOff#1']);
  client.mutate(
    Pod,
    'default/p',
    ({ spec }) => void Object.assign(spec.containers[0] ?? {}, { image: 'fixed:1' }),
  );
  await reaches('Running#2');
  await exit(1);
  await reaches('CrashLoopBackOff#2');
  const { state } = client.find(Pod, 'default/p')?.status?.containerStatuses?.[0] ?? {};
  assert.match(state?.waiting?.message ?? '', /^back-off 10s/);
});

test("an old run's termination log is deleted with its container", async (t) => {
  const { client, reaches, volumes } = await setUp(t, testPod('p'));
  for (let run = 0; run < 4; run++) {
    await reaches(`Running#${run}`);
    const image = `next:${run}`;
    client.mutate(Pod, 'default/p', ({ spec }) => void Object.assign(spec.containers[0] ?? {}, { image }));
  }
  await reaches('Running#4');

  const [folder = ''] = readdirSync(join(volumes, '../containers'));
  const runs = () => readdirSync(join(volumes, '../containers', folder));
  await eventually('only the last two runs are left', () => runs().join() === '3,4');
});

test('POD-4 a job that exits with 0 when its liveness probe fails is restarted until it backs off', async (t) => {
  const livenessProbe = { exec: { command: ['false'] }, periodSeconds: 0.1, failureThreshold: 1 };
  const { pod, reaches, runtime, states } = await setUp(
    t,
    testPod('p', { restartPolicy: 'OnFailure' }, { livenessProbe }),
  );
  await reaches('Running#0');
  t.mock.method(runtime, 'stopContainer', async (id: string) => runtime.exit(id, 0));
  t.mock.method(runtime, 'execSync', async () => ({ exitCode: 1, output: '', timedOut: false }));
  Object.assign(runtime, { isHollow: false }); // probes always succeed on a hollow node
  await eventually('it has succeeded', () => pod()?.status?.phase === 'Succeeded');
  assert.deepEqual(states.slice(1), ['Running#0', 'Running#1', 'Running#2', 'Completed#2']);
});

test('a pod gets no sandbox and no image until its volumes are ready', async (t) => {
  const { client, hasEvent, pod, reaches, runtime } = await setUp(t, testPod('p', withConfig, mounted));
  await eventually('the mount has failed', () => hasEvent('FailedMount'));
  assert.deepEqual((await runtime.listPods()).sandboxes, []);
  assert.equal(hasEvent('Pulled'), false);
  assert.equal(getCondition(pod()?.status?.conditions, 'PodReadyToStartContainers')?.status, 'False');
  await client.create(ConfigMap, settings);
  await reaches('Running#0');
});

test('a container restarts after its mounted ConfigMap is deleted', async (t) => {
  const { client, exit, hasEvent, reaches } = await setUp(t, testPod('p', withConfig, mounted));
  await client.create(ConfigMap, settings);
  await reaches('Running#0');
  await client.delete(ConfigMap, settings.metadata);
  client.mutate(Pod, 'default/p', ({ metadata }) => void Object.assign(metadata, { labels: { a: 'b' } }));
  await eventually('the refresh has failed', () => hasEvent('FailedMount'));
  await exit(1);
  await reaches('Running#1');
});

test('a finished pod releases its volumes', async (t) => {
  const spec = { restartPolicy: 'Never', volumes: [{ name: 'v', emptyDir: {} }] };
  const { exit, reaches, volumes } = await setUp(t, testPod('p', spec, mounted));
  await reaches('Running#0');
  assert.ok(existsSync(volumes));
  await exit(0);
  await eventually('the volumes are gone', () => !existsSync(volumes));
});

test('an eviction does not wait for an image', async (t) => {
  const { exit, pod, pods, reaches, runtime } = await setUp(t, testPod('p'));
  await reaches('Running#0');
  const lookup = t.mock.method(runtime, 'imageStatus', () => new Promise(() => undefined));
  await exit(1);
  await eventually('it waits for the image', () => lookup.mock.callCount() > 0);
  pods.evict(pod() ?? assert.fail(), { reason: 'Evicted', message: '' }, 1);
  await eventually('it has failed', () => pod()?.status?.phase === 'Failed');
});
