import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, test } from 'node:test';
import { Event, getCondition, Lease, Node, Pod, Service } from '@kubelab/api';
import { FakeKubeClient } from '@kubelab/client/testing';
import { realClock } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { HollowRuntime } from './runtime/hollow/hollow-runtime.ts';
import {
  NODE_NAME,
  startTestKubelet,
  type TestKubelet,
  type TestKubeletOptions,
  testPod,
} from './testing/test-kubelet.ts';

let kubelet: TestKubelet | undefined;
afterEach(async () => {
  await kubelet?.stop();
  kubelet = undefined;
});

async function start(options: TestKubeletOptions = {}): Promise<TestKubelet> {
  kubelet = await startTestKubelet(options);
  return kubelet;
}

function podOf({ client }: TestKubelet, name: string): Pod | undefined {
  return client.objects(Pod).find((pod) => pod.metadata.name === name);
}

function isPhase(test: TestKubelet, name: string, phase: string) {
  return eventually(`${name} is ${phase}`, () => {
    const pod = podOf(test, name);
    return pod?.status?.phase === phase ? pod : undefined;
  });
}

test('a kubelet that does not manage pod routes lists Nodes with a field selector for its own name', async () => {
  const client = new FakeKubeClient({ clock: realClock });
  const selectors = new Set<string | undefined>();
  const list = client.list.bind(client);
  client.list = (type, options) => {
    if (type.resource === 'nodes') selectors.add(options?.fieldSelector);
    return list(type, options);
  };
  const started = await start({ client });
  await client.create(Pod, testPod('web'));
  await isPhase(started, 'web', 'Running');
  assert.deepEqual([...selectors], [`metadata.name=${NODE_NAME}`]);
});

test('without its CNI plugin a node is NotReady, and starts only pods on the host network', async () => {
  let problem: string | undefined = 'container runtime network not ready: NetworkReady=false reason:Missing';
  const hollow = new HollowRuntime({ clock: realClock, podCidr: () => '10.244.1.0/24' });
  const started = await start({ runtime: Object.assign(hollow, { networkProblem: async () => problem }) });
  const { client } = started;
  const condition = (type: string) => getCondition(client.find(Node, NODE_NAME)?.status?.conditions, type);
  await eventually('the node has the problem', () => condition('Ready')?.message === problem);
  assert.equal(condition('NetworkUnavailable'), undefined);
  await client.create(Pod, testPod('web'));
  await client.create(Pod, testPod('plugin', { hostNetwork: true }));
  await isPhase(started, 'plugin', 'Running');
  await eventually('an event', () =>
    client.objects(Event).some(({ reason }) => reason === 'NetworkNotReady'),
  );
  assert.notEqual(podOf(started, 'web')?.status?.phase, 'Running');

  problem = undefined;
  await eventually('the node is Ready', () => condition('Ready')?.status === 'True');
  await isPhase(started, 'web', 'Running');
});

test("with --cloud-provider=external, the Node is tainted as uninitialized and keeps the provider's addresses", async () => {
  const { client } = await start({ flags: { 'cloud-provider': 'external' } });
  const node = await eventually('the Node', () => client.find(Node, NODE_NAME));
  assert.deepEqual(node.spec.taints, [
    { key: 'node.cloudprovider.kubernetes.io/uninitialized', value: 'true', effect: 'NoSchedule' },
  ]);
  assert.equal(node.metadata.annotations?.['alpha.kubernetes.io/provided-node-ip'], '192.0.2.1');
  const addresses = [{ type: 'InternalIP', address: '192.0.2.9' }];
  // Adding an extended resource makes the kubelet write a new status.
  const status = { addresses, capacity: { 'a.test/b': '1' } };
  await client.patch(Node, { name: NODE_NAME }, { status }, { subresource: 'status', type: 'merge' });
  await eventually('a new status', () => client.find(Node, NODE_NAME)?.status?.allocatable?.['a.test/b']);
  assert.deepEqual(client.find(Node, NODE_NAME)?.status?.addresses, addresses);
});

test('a manually created Node is adopted, even if it replaces a deleted one', async () => {
  const { client } = await start({ registerNode: false });
  const status = () => getCondition(client.find(Node, NODE_NAME)?.status?.conditions, 'Ready')?.status;
  for (const round of ['first', 'second']) {
    assert.equal(client.find(Node, NODE_NAME), undefined);
    const podCIDR = '10.244.1.0/24';
    await client.create(Node, { metadata: { name: NODE_NAME, labels: { round } }, spec: { podCIDR } });
    await eventually(`the ${round} is Ready`, () => status() === 'True');
    assert.equal(client.find(Node, NODE_NAME)?.metadata.labels?.['round'], round);
    await client.delete(Node, { name: NODE_NAME });
  }
});

test('a node is registered with upstream labels, is Ready once its pod CIDR is known, and keeps its lease', async () => {
  const { client } = await start({ podCidr: undefined });
  const node = await eventually('the node', () => client.objects(Node)[0]);
  assert.equal(node.metadata.labels?.['kubernetes.io/hostname'], NODE_NAME);
  await eventually('NotReady, told why', () => {
    const ready = getCondition(client.objects(Node)[0]?.status?.conditions, 'Ready');
    return (
      ready?.status === 'False' &&
      ready.reason === 'KubeletNotReady' &&
      ready.message?.includes('network not ready')
    );
  });
  await client.patch(Node, { name: NODE_NAME }, { spec: { podCIDR: '10.244.3.0/24' } }, { type: 'merge' });
  await eventually('Ready', () => {
    const ready = getCondition(client.objects(Node)[0]?.status?.conditions, 'Ready');
    return ready?.status === 'True' && ready.reason === 'KubeletReady';
  });
  const lease = await eventually('the lease', () => client.objects(Lease)[0]);
  assert.equal(lease.spec.holderIdentity, NODE_NAME);
  assert.equal(lease.spec.leaseDurationSeconds, 4);
  await eventually('its renewal', () => client.objects(Lease)[0]?.spec.renewTime !== lease.spec.renewTime);
});

test('a node that was marked as unreachable reports Ready again', async () => {
  const { client } = await start();
  const ready = () => getCondition(client.objects(Node)[0]?.status?.conditions, 'Ready');
  await eventually('Ready', () => ready()?.status === 'True');
  client.mutate(Node, NODE_NAME, (node) => {
    for (const condition of node.status?.conditions ?? []) {
      if (condition.type === 'Ready')
        Object.assign(condition, { status: 'Unknown', reason: 'NodeStatusUnknown' });
    }
  });
  await eventually('Ready again', () => ready()?.status === 'True' && ready()?.reason === 'KubeletReady');
});

test('a bound pod runs and reports its phase, conditions, IP and container status', async () => {
  const running = await start();
  await running.client.create(Pod, testPod('web'));
  const pod = await isPhase(running, 'web', 'Running');
  const { status } = pod;
  assert.equal(status?.podIP, '10.244.1.2');
  assert.deepEqual(status.podIPs, [{ ip: '10.244.1.2' }]);
  assert.equal(status.hostIP, '192.0.2.1');
  assert.equal(status.qosClass, 'BestEffort');
  const container = status.containerStatuses?.[0];
  assert.ok(container?.state?.running?.startedAt !== undefined);
  assert.deepEqual([container.ready, container.started, container.restartCount], [true, true, 0]);
  assert.match(container.containerID ?? '', /^hollow:\/\//);
  const conditions = Object.fromEntries(
    (status.conditions ?? []).map(({ type, status: value }) => [type, value]),
  );
  assert.deepEqual(conditions, {
    PodReadyToStartContainers: 'True',
    Initialized: 'True',
    Ready: 'True',
    ContainersReady: 'True',
    PodScheduled: 'True',
  });
  const reasons = await eventually('the events', () => {
    const about = running.client.objects(Event).filter(({ involvedObject }) => involvedObject.kind === 'Pod');
    const found = about.map(({ reason }) => reason);
    return found.includes('Started') ? found : undefined;
  });
  assert.deepEqual(
    reasons.toSorted((a, b) => ((a ?? '') < (b ?? '') ? -1 : 1)),
    ['Created', 'Pulled', 'Started'],
  );
});

test('WORKER-2 a deleted pod is removed from the API after its containers are gone', async () => {
  const running = await start();
  await running.client.create(Pod, testPod('web'));
  await isPhase(running, 'web', 'Running');
  await running.client.delete(Pod, { namespace: 'default', name: 'web' });
  await eventually('it is gone', () => podOf(running, 'web') === undefined);
  assert.deepEqual(await running.runtime.listPods(), { sandboxes: [], containers: [] });
  const final = running.client.actions.findLast(({ verb }) => verb === 'delete');
  assert.match(JSON.stringify(final), /"name":"web"/);
});

test('a failing container is restarted at once, then waits in CrashLoopBackOff', async () => {
  const running = await start();
  const runtime = running.runtime as HollowRuntime;
  await running.client.create(Pod, testPod('web'));
  await isPhase(running, 'web', 'Running');
  const exitOnce = async () => {
    const { containers } = await runtime.listPods();
    const alive = containers.find(({ state }) => state === 'running');
    assert.ok(alive !== undefined);
    runtime.exit(alive.id, 3);
  };
  await exitOnce();
  await eventually(
    'the first restart',
    () => podOf(running, 'web')?.status?.containerStatuses?.[0]?.restartCount === 1,
  );
  await exitOnce();
  const waiting = await eventually('the back-off', () => {
    const container = podOf(running, 'web')?.status?.containerStatuses?.[0];
    return container?.state?.waiting?.reason === 'CrashLoopBackOff' ? container : undefined;
  });
  assert.match(
    waiting.state?.waiting?.message ?? '',
    /^back-off 10s restarting failed container=web pod=web_default\(/,
  );
  assert.equal(waiting.lastState?.terminated?.exitCode, 3);
  assert.equal(waiting.lastState?.terminated?.reason, 'Error');
  assert.equal(
    getCondition(podOf(running, 'web')?.status?.conditions, 'Ready')?.reason,
    'ContainersNotReady',
  );
});

test('POD-1 init containers run in order before the others, and a finished job succeeds', async () => {
  const running = await start();
  const runtime = running.runtime as HollowRuntime;
  const job = testPod('job', {
    restartPolicy: 'Never',
    initContainers: [
      { name: 'first', image: 'busybox:test' },
      { name: 'second', image: 'busybox:test' },
    ],
  });
  const annotations = { 'hollow.kubelab.dev/run-seconds': '1000' };
  await running.client.create(Pod, { ...job, metadata: { ...job.metadata, annotations } });
  const finish = async (name: string) => {
    const record = await eventually(`${name} runs`, async () =>
      (await runtime.listPods()).containers.find((found) => found.name === name && found.state === 'running'),
    );
    runtime.exit(record.id, 0);
  };
  await finish('first');
  await eventually('it says Initialized=False', () => {
    const condition = getCondition(podOf(running, 'job')?.status?.conditions, 'Initialized');
    return condition?.status === 'False' && condition.reason === 'ContainersNotInitialized';
  });
  assert.ok(!(await runtime.listPods()).containers.some(({ name }) => name === 'web'));
  await finish('second');
  await finish('web');
  const pod = await isPhase(running, 'job', 'Succeeded');
  assert.equal(getCondition(pod.status?.conditions, 'Ready')?.reason, 'PodCompleted');
  assert.equal(pod.status?.containerStatuses?.[0]?.state?.terminated?.reason, 'Completed');
  assert.equal(pod.status?.podIP, '10.244.1.2');
});

test('a pod that requests more than the node has is rejected with OutOfcpu', async () => {
  const running = await start({ capacity: { cpu: '1', memory: '1Gi', pods: '10' } });
  const big = { resources: { requests: { cpu: '700m' } } };
  await running.client.create(Pod, testPod('a', {}, big));
  await isPhase(running, 'a', 'Running');
  await running.client.create(Pod, testPod('b', {}, big));
  const refused = await isPhase(running, 'b', 'Failed');
  assert.equal(refused.status?.reason, 'OutOfcpu');
  assert.match(refused.status?.message ?? '', /requested: 700, used: 700, capacity: 1000/);
});

test('MANAGER-1 a restarted kubelet removes the containers of a pod that was deleted while it was down', async () => {
  const first = await startTestKubelet();
  await first.client.create(Pod, testPod('web'));
  await isPhase(first, 'web', 'Running');
  await first.stop();
  await first.client.delete(Pod, { namespace: 'default', name: 'web' }, { gracePeriodSeconds: 0 });
  const second = await start({ runtime: first.runtime, client: first.client });
  await eventually('nothing is left', async () => (await second.runtime.listPods()).sandboxes.length === 0);
});

test("MANAGER-1 a restarted kubelet removes the folder of a pod that no longer exists, and keeps a running pod's", async (t) => {
  const rootDir = await mkdtemp(join(tmpdir(), 'kubelet-test-'));
  const first = await startTestKubelet({ rootDir });
  const { uid } = (await first.client.create(Pod, testPod('web'))).metadata;
  await isPhase(first, 'web', 'Running');
  await first.stop();
  const [own, orphan] = [join(rootDir, 'pods', uid, 'volumes'), join(rootDir, 'pods/gone/volumes')];
  for (const folder of [own, orphan]) await mkdir(folder, { recursive: true });
  const runtime = Object.assign(first.runtime, { isHollow: false });
  const second = await startTestKubelet({ runtime, client: first.client, rootDir });
  t.after(async () => {
    await second.stop();
    runtime.close();
    await rm(rootDir, { recursive: true });
  });
  await eventually('the folder is removed', () => !existsSync(orphan));
  assert.ok(existsSync(own));
});

test('MANAGER-1 a restarted kubelet leaves containers running until it has listed its pods from the API server', async (t) => {
  const first = await startTestKubelet();
  await first.client.create(Pod, testPod('web'));
  await isPhase(first, 'web', 'Running');
  await first.stop();
  const relists = t.mock.method(first.runtime, 'listStates');
  const clock = {
    ...realClock,
    sleep: (ms: number, signal?: AbortSignal) => realClock.sleep(ms / 200, signal),
  };
  // The new kubelet never lists pods from the API server, because it is still waiting for its Node, which
  // does not exist in the new API server.
  await start({ runtime: first.runtime, registerNode: false, clock });
  await eventually('the runtime was listed several times', () => relists.mock.callCount() > 4);
  assert.deepEqual(
    (await first.runtime.listPods()).containers.map(({ state }) => state),
    ['running'],
  );
});

test('POD-2 a restarted kubelet leaves healthy containers alone', async () => {
  const first = await startTestKubelet();
  await first.client.create(Pod, testPod('web'));
  const before = await isPhase(first, 'web', 'Running');
  await first.stop();
  const containers = (await first.runtime.listPods()).containers.map(({ id }) => id);
  const second = await start({ runtime: first.runtime, client: first.client });
  await second.client.create(Pod, testPod('other'));
  await isPhase(second, 'other', 'Running');
  const after = podOf(second, 'web');
  assert.deepEqual(after?.status, before.status);
  assert.ok((await second.runtime.listPods()).containers.some(({ id }) => id === containers[0]));
});

test('a dead sandbox is replaced as a whole, and the restart is counted', async () => {
  const running = await start();
  await running.client.create(Pod, testPod('web'));
  await isPhase(running, 'web', 'Running');
  const { sandboxes } = await running.runtime.listPods();
  await running.runtime.stopPodSandbox(sandboxes[0]?.id ?? '');
  const status = await eventually('it runs again', () => {
    const container = podOf(running, 'web')?.status?.containerStatuses?.[0];
    return container?.restartCount === 1 && container.state?.running !== undefined ? container : undefined;
  });
  assert.equal(status.lastState?.terminated?.exitCode, 137);
  const after = await running.runtime.listPods();
  assert.equal(after.sandboxes[0]?.attempt, 1);
  // The previous run still exists, because `kubectl logs --previous` needs it.
  assert.deepEqual(new Set(after.containers.map(({ attempt }) => attempt)), new Set([0, 1]));
});

for (const restartPolicy of ['Always', 'Never'] as const)
  test(`a sandbox that died is stopped, so that its CNI plugin can clean up (restartPolicy ${restartPolicy})`, async () => {
    const running = await start();
    const runtime = running.runtime as HollowRuntime;
    const annotations = { 'hollow.kubelab.dev/run-seconds': '1000' };
    await running.client.create(Pod, {
      ...testPod('web', { restartPolicy }),
      metadata: { name: 'web', namespace: 'default', annotations },
    });
    await isPhase(running, 'web', 'Running');
    const id = (await runtime.listPods()).sandboxes[0]?.id ?? '';
    const stop = runtime.stopPodSandbox.bind(runtime);
    /** The number of sandboxes at the time when the kubelet stopped the dead one. */
    let countAtStop: number | undefined;
    runtime.stopPodSandbox = async (stopped) => {
      if (stopped === id) countAtStop ??= (await runtime.listPods()).sandboxes.length;
      return stop(stopped);
    };
    await stop(id);
    assert.equal(await eventually('the sandbox is stopped', () => countAtStop), 1);
  });

test('activeDeadlineSeconds ends a pod with DeadlineExceeded', async () => {
  const running = await start();
  await running.client.create(Pod, testPod('web', { activeDeadlineSeconds: 1 }));
  const pod = await isPhase(running, 'web', 'Failed');
  assert.equal(pod.status?.reason, 'DeadlineExceeded');
});

test('WORKER-1 pod updates during a sync trigger a later sync, never a concurrent one', async () => {
  const running = await start();
  const runtime = running.runtime as HollowRuntime;
  const run = runtime.runPodSandbox.bind(runtime);
  let sandboxCount = 0;
  runtime.runPodSandbox = async (config) => {
    sandboxCount++;
    for (let i = 0; i < 10; i++) {
      running.client.mutate(Pod, 'default/web', (pod) => {
        pod.metadata.labels = { round: String(i) };
      });
      await new Promise((resolve) => setImmediate(resolve));
    }
    return run(config);
  };
  await running.client.create(Pod, testPod('web'));
  await isPhase(running, 'web', 'Running');
  assert.equal(sandboxCount, 1);
});

test('a pod that is deleted during an image pull does not wait for the pull', async () => {
  const running = await start({
    imageSources: [
      {
        name: 'slow',
        lookUp: () => new Promise(() => undefined),
        archive: () => Promise.reject(new Error()),
      },
    ],
  });
  await running.client.create(Pod, testPod('web', {}, { imagePullPolicy: 'Always' }));
  await eventually(
    'it waits',
    () => podOf(running, 'web')?.status?.containerStatuses?.[0]?.state?.waiting !== undefined,
  );
  await running.client.delete(Pod, { namespace: 'default', name: 'web' });
  await eventually('it is gone', () => podOf(running, 'web') === undefined);
});

test('30 pods start concurrently while the lease keeps being renewed', async () => {
  const running = await start();
  for (let i = 0; i < 30; i++) await running.client.create(Pod, testPod(`p${i}`));
  await eventually('all run', () =>
    running.client.objects(Pod).every(({ status }) => status?.phase === 'Running'),
  );
  const ips = new Set(running.client.objects(Pod).map(({ status }) => status?.podIP));
  assert.equal(ips.size, 30);
});

test('a hollow node watches Services only once a container refers to one of their variables', async (t) => {
  const test = await start({ flags: { 'hollow-pod-files': false } });
  const created = t.mock.method(test.runtime, 'createContainer');
  test.client.seed(Service, {
    metadata: { name: 'db', namespace: 'default' },
    spec: { clusterIP: '10.96.0.7' },
  });
  await test.client.create(Pod, testPod('plain'));
  await isPhase(test, 'plain', 'Running');
  assert.ok(test.client.actions.every(({ resource }) => resource !== 'services'));
  await test.client.create(Pod, testPod('linked', {}, { args: ['$(DB_SERVICE_HOST)'] }));
  await isPhase(test, 'linked', 'Running');
  assert.match(JSON.stringify(created.mock.calls.at(-1)?.arguments), /"args":\["10\.96\.0\.7"\]/);
});

test('pods run and start failures are reported even if --hollow-pod-files and --hollow-progress are both off', async () => {
  const test = await start({ flags: { 'hollow-pod-files': false, 'hollow-progress': false } });
  const token = { name: 'token', projected: { sources: [{ serviceAccountToken: { path: 'token' } }] } };
  const volumeMounts = [{ name: 'token', mountPath: '/token', subPath: 'token' }];
  await test.client.create(Pod, testPod('runs', { volumes: [token] }, { volumeMounts }));
  await test.client.create(
    Pod,
    testPod(
      'no-map',
      { volumes: [{ name: 'v', configMap: { name: 'none' } }] },
      { volumeMounts: [{ name: 'v', mountPath: '/v' }] },
    ),
  );
  await test.client.create(Pod, testPod('no-class', { runtimeClassName: 'none' }));
  await isPhase(test, 'runs', 'Running');
  const reasons = () => new Set(test.client.objects(Event).map(({ reason }) => reason));
  await eventually('both warnings', () => reasons().size >= 2);
  assert.deepEqual(reasons(), new Set(['FailedMount', 'FailedCreatePodSandBox']));
  for (const name of ['no-map', 'no-class'])
    await eventually(
      `${name} waits`,
      () => podOf(test, name)?.status?.containerStatuses?.[0]?.state?.waiting,
    );
  assert.deepEqual(await readdir(test.rootDir), []);
});

test('MANAGER-2 a failed pod runs again when it is restored with the same uid', async () => {
  const started = await start();
  const { client, runtime } = started;
  const { metadata, spec } = await client.create(Pod, testPod('web'));
  const putBack = {
    'at once after its deletion': () => {
      client.removeNow(Pod, 'default/web');
      client.seed(Pod, { metadata, spec, status: { phase: 'Pending' } });
    },
    'while the watch was broken': () =>
      client.mutate(Pod, 'default/web', (pod) => (pod.status = { phase: 'Pending' })),
  };
  for (const [when, act] of Object.entries(putBack)) {
    started.kubelet.pods.evict(
      await isPhase(started, 'web', 'Running'),
      { reason: 'Evicted', message: 'full' },
      0,
    );
    await isPhase(started, 'web', 'Failed');
    act();
    const again = await isPhase(started, 'web', 'Running');
    assert.deepEqual(
      [again.metadata.uid, again.status?.containerStatuses?.[0]?.restartCount],
      [metadata.uid, 0],
      when,
    );
    assert.deepEqual(
      (await runtime.listPods()).containers.map(({ state }) => state),
      ['running'],
      when,
    );
  }
});
