/**
 * Follows one pod through a kubelet with a fake clock. `pod-worker.test.ts` has the cases that need files.
 */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Event, getCondition, type NewObject, Pod } from '@kubelab/api';
import { ENDED_BY_RESET } from '@kubelab/api/reset';
import { currentCauses } from '@kubelab/client';
import { failing, FakeKubeClient } from '@kubelab/client/testing';
import { silentLogger } from '@kubelab/component-base';
import { eventually, FakeClock, metricValue } from '@kubelab/component-base/testing';
import { RuntimeError } from '../core/runtime.ts';
import { HollowRuntime } from '../runtime/hollow/hollow-runtime.ts';
import { startTestKubelet, testPod, type TestKubeletOptions } from '../testing/test-kubelet.ts';

const REF = { name: 'p', namespace: 'default' };
const EVICTED = { reason: 'Evicted', message: 'low on memory' };
const patient = { terminationGracePeriodSeconds: 30 };
const once = { restartPolicy: 'Never' };
const cpus = (cpu: string) => ({ resources: { requests: { cpu } } });

const isAccessingFiles = () => process.getActiveResourcesInfo().some((name) => /^FSReq|CloseReq/.test(name));

/** Starts a kubelet, and waits until it has handled the pod. */
async function start(t: TestContext, wanted: NewObject<Pod>, flags: TestKubeletOptions['flags'] = {}) {
  const clock = new FakeClock();
  const client = new FakeKubeClient({ clock, gracefulPods: true });
  const runtime = new HollowRuntime({ clock, podCidr: () => '10.244.1.0/24' });
  const warnings: string[] = [];
  const log = { ...silentLogger, warn: (message: string) => void warnings.push(message), child: () => log };
  const pod = () => client.find(Pod, 'default/p');

  /** Advances the clock, and lets the kubelet finish what it can do by then. */
  const pass = async (ms = 0) => {
    await clock.advance(ms);
    for (let idle = 0; idle < 5; idle = isAccessingFiles() ? 0 : idle + 1) await clock.advance(0);
  };
  const until = (what: string, check: () => unknown) => eventually(what, () => pass().then(check), 10_000, 1);

  const boot = async (more: TestKubeletOptions = {}) => {
    const started = await startTestKubelet({
      clock,
      client,
      runtime,
      log,
      flags: { 'hollow-pod-files': false, ...flags },
      ...more,
    });
    t.after(started.stop);
    await until('the kubelet knows its pods', () => started.kubelet.pods.knowsAllPods);
    return started;
  };
  const { kubelet, stop } = await boot();

  /** The phases that were written to the API, without repetitions. */
  const phases: string[] = [];
  client.intercept(({ resource, subresource, body }) => {
    const phase = resource === 'pods' && subresource === 'status' && (body as Pod).status?.phase;
    if (phase && phase !== phases.at(-1)) phases.push(phase);
    return undefined;
  });
  const annotations = { 'hollow.kubelab.dev/run-seconds': '100000' };
  const { metadata } = await client.create(Pod, { ...wanted, metadata: { ...REF, annotations } });
  await until('the pod has started or failed', () => pod()?.status?.phase !== 'Pending');

  const running = async () =>
    (await runtime.listPods()).containers.filter(({ state }) => state === 'running');
  return {
    clock,
    client,
    runtime,
    kubelet,
    warnings,
    phases,
    pod,
    pass,
    until,
    running,
    uid: metadata.uid,
    worker: () => kubelet.pods.byUid.get(metadata.uid),
    restart: async (more?: TestKubeletOptions) => stop().then(() => boot(more)),
    stop,
    restartCount: () => pod()?.status?.containerStatuses?.[0]?.restartCount,
    events: (reason: string) => client.objects(Event).filter((event) => event.reason === reason),
    edit: async (change: (pod: Pod) => unknown) => {
      client.mutate(Pod, 'default/p', change);
      await pass();
    },
    exit: async (code: number) => {
      runtime.exit((await running())[0]?.id ?? '', code);
      await pass();
    },
    evict: async (graceSeconds: number, why = EVICTED) => {
      kubelet.pods.evict(pod() ?? assert.fail(), why, graceSeconds);
      await pass();
    },
    /** Makes containers ignore SIGTERM. Returns the grace periods that the runtime is given. */
    ignoreSigterm: () => {
      const given: number[] = [];
      const kill = runtime.stopContainer.bind(runtime);
      t.mock.method(runtime, 'stopContainer', async (id: string, seconds: number) => {
        given.push(seconds);
        await clock.sleep(seconds * 1000).then(() => kill(id));
      });
      return given;
    },
  };
}

const deleteWithin = (seconds: number) => (pod: Pod) =>
  Object.assign(pod.metadata, {
    deletionTimestamp: '2026-01-01T00:00:00Z',
    deletionGracePeriodSeconds: seconds,
  });
const setImage = (image: string) => (pod: Pod) => Object.assign(pod.spec.containers[0] ?? {}, { image });
const touch = (pod: Pod) => Object.assign(pod.metadata, { labels: { at: pod.metadata.resourceVersion } });

test('WORKER-2 a deleted pod gets its final status, and is removed after its containers, sandbox and volumes', async (t) => {
  const { client, edit, ignoreSigterm, kubelet, pass, phases, pod, runtime, worker } = await start(
    t,
    testPod('p'),
  );
  const tearDown = t.mock.method(kubelet.volumes, 'tearDown');
  const given = ignoreSigterm();
  const removeSandbox = runtime.removePodSandbox.bind(runtime);
  const sandboxMayGo = Promise.withResolvers<void>();
  t.mock.method(runtime, 'removePodSandbox', (id: string) =>
    sandboxMayGo.promise.then(() => removeSandbox(id)),
  );

  await edit(deleteWithin(20));
  await pass(20_000);
  assert.deepEqual([given, pod()?.status?.phase, tearDown.mock.callCount()], [[20], 'Failed', 0]);

  sandboxMayGo.resolve();
  await pass();
  assert.deepEqual([pod(), worker(), tearDown.mock.callCount()], [undefined, undefined, 1]);
  assert.deepEqual(await runtime.listPods(), { sandboxes: [], containers: [] });
  assert.deepEqual(phases, ['Pending', 'Running', 'Failed']);
  assert.equal(client.writes().filter(({ verb }) => verb === 'delete').length, 1);
});

test('WORKER-2 a deleted pod stays in the API until its final status is written', async (t) => {
  const { client, clock, edit, pass, pod } = await start(t, testPod('p'));
  client.intercept(async ({ resource, subresource }) => {
    if (resource === 'pods' && subresource === 'status') await clock.sleep(500);
    return undefined;
  });
  await edit(deleteWithin(20));
  assert.ok(pod());
  await pass(2_000);
  assert.equal(pod(), undefined);
});

test('deleting a pod again shortens its grace period, but never extends it', async (t) => {
  const { edit, ignoreSigterm } = await start(t, testPod('p'));
  const given = ignoreSigterm();
  for (const seconds of [20, 20, 25, 5]) await edit(deleteWithin(seconds));
  assert.deepEqual(given, [20, 5]);
});

test('a deletion or eviction does not wait for the long grace period of a container that is restarting', async (t) => {
  const { edit, evict, ignoreSigterm } = await start(t, testPod('p', patient));
  const given = ignoreSigterm();
  await edit(setImage('next:1'));
  await evict(10);
  await edit(deleteWithin(5));
  assert.deepEqual(given, [30, 10, 5]);
});

for (const [how, hookCount] of [
  ['a forced deletion', 1],
  ['a hard eviction', 0],
  ['a reset of the lab', 0],
] as const) {
  test(`${how} runs the preStop hook ${hookCount} times`, async (t) => {
    const lifecycle = { preStop: { exec: { command: ['true'] } } };
    const { edit, evict, running, runtime, uid } = await start(t, testPod('p', patient, { lifecycle }));
    Object.assign(runtime, { isHollow: false });
    const hook = t.mock.method(runtime, 'execSync', async () => ({
      exitCode: 0,
      output: '',
      timedOut: false,
    }));

    if (how === 'a reset of the lab')
      await edit(({ metadata }) => (metadata.annotations = { [ENDED_BY_RESET]: uid }));
    await (how === 'a hard eviction' ? evict(0) : edit(deleteWithin(0)));
    assert.deepEqual([hook.mock.callCount(), await running()], [hookCount, []]);
  });
}

test('a reset of the lab kills containers at once, even those that are already stopping', async (t) => {
  for (const isStopping of [false, true]) {
    const { edit, ignoreSigterm, phases, uid } = await start(t, testPod('p', patient));
    const given = ignoreSigterm();
    if (isStopping) await edit(deleteWithin(30));
    await edit((pod) => (deleteWithin(30)(pod).annotations = { [ENDED_BY_RESET]: uid }));
    assert.deepEqual(given, isStopping ? [30, 0] : [0]);
    if (!isStopping) assert.equal(phases.at(-1), 'Failed');
  }
});

test('the kubelet stops a pod that has vanished from the API, and writes nothing about it', async (t) => {
  const { client, ignoreSigterm, pass, runtime, worker } = await start(t, testPod('p', patient));
  const given = ignoreSigterm();
  client.clearActions();
  client.removeNow(Pod, 'default/p');
  await pass(30_000);

  assert.deepEqual(
    [given, worker(), await runtime.listPods()],
    [[30], undefined, { sandboxes: [], containers: [] }],
  );
  assert.deepEqual(
    client.actions.filter(({ resource }) => resource === 'pods'),
    [],
  );
});

test("an evicted pod fails with the first eviction's reason and grace period, and gets one event", async (t) => {
  const { events, evict, ignoreSigterm, pass, pod } = await start(t, testPod('p', patient));
  const given = ignoreSigterm();
  await evict(10);
  await evict(5, { reason: 'Preempting', message: '' });
  await pass(10_000);

  assert.deepEqual([given, pod()?.status?.phase, pod()?.status?.reason], [[10], 'Failed', 'Evicted']);
  assert.deepEqual(
    events('Evicted').map(({ message }) => message),
    [EVICTED.message],
  );
});

test('a pod that is preempted, or has already succeeded, gets no Evicted event', async (t) => {
  const preempted = await start(t, testPod('p'));
  await preempted.evict(1, { reason: 'Preempting', message: '' });
  assert.deepEqual([preempted.pod()?.status?.reason, preempted.events('Preempting')], ['Preempting', []]);

  const finished = await start(t, testPod('p', once));
  await finished.exit(0);
  await finished.evict(1);
  assert.deepEqual([finished.pod()?.status?.phase, finished.events('Evicted')], ['Succeeded', []]);
});

test('a finished pod keeps its logs, and frees its address, volumes and CPUs once', async (t) => {
  const { client, edit, exit, kubelet, pass, pod, runtime, worker } = await start(
    t,
    testPod('p', once, cpus('3')),
  );
  const release = t.mock.method(kubelet.volumes, 'release');
  const stopSandbox = t.mock.method(runtime, 'stopPodSandbox');
  await exit(0);
  await edit(touch);

  assert.deepEqual([release.mock.callCount(), stopSandbox.mock.callCount()], [1, 1]);
  assert.equal(getCondition(pod()?.status?.conditions, 'PodReadyToStartContainers')?.status, 'False');
  assert.equal(worker()?.knownRuntime?.containers.length, 1);

  await client.create(Pod, testPod('next', {}, cpus('3')));
  await pass();
  assert.equal(client.find(Pod, 'default/next')?.status?.phase, 'Running');
});

/** Changes a pod's status as the pod garbage collector does, which leaves the pod Ready. */
function markFailed({ status = {} }: Pod): void {
  status.phase = 'Failed';
  status.conditions?.push({ type: 'DisruptionTarget', status: 'True', reason: 'DeletionByPodGC' });
}

function assertFinalStatus({ phase, conditions, containerStatuses }: Pod['status'] = {}): void {
  assert.equal(phase, 'Failed');
  assert.equal(getCondition(conditions, 'Ready')?.status, 'False');
  assert.equal(getCondition(conditions, 'DisruptionTarget')?.reason, 'DeletionByPodGC');
  assert.ok(containerStatuses?.[0]?.state?.terminated);
}

test('a pod that another component marks as Failed is stopped, and gets its final status once', async (t) => {
  const { client, edit, pass, pod, running } = await start(t, testPod('p'));
  await edit(markFailed);
  await pass(1_000);
  assert.deepEqual(await running(), []);
  assertFinalStatus(pod()?.status);

  client.clearActions();
  await edit(touch);
  await edit(deleteWithin(1));
  assert.deepEqual(
    client.writes().flatMap(({ resource, verb }) => (resource === 'pods' ? verb : [])),
    ['delete'],
  );
});

test('a pod that was marked as Failed while its node was down gets its final status', async (t) => {
  const { clock, edit, pass, pod, restart, stop } = await start(t, testPod('p'));
  await stop();
  await edit(markFailed);
  await restart({ runtime: new HollowRuntime({ clock, podCidr: () => '10.244.1.0/24' }) });
  await pass(1_000);
  assertFinalStatus(pod()?.status);
});

test('a rejected pod gets an event, never starts, and leaves its CPUs to other pods', async (t) => {
  const { client, events, pass, phases, pod, runtime } = await start(t, testPod('p', {}, cpus('5')));
  assert.match(pod()?.status?.message ?? '', /^Pod was rejected: /);
  assert.deepEqual(
    [phases, events('OutOfcpu').length, (await runtime.listPods()).sandboxes],
    [['Failed'], 1, []],
  );

  await client.create(Pod, testPod('next', {}, cpus('3')));
  await pass();
  assert.equal(client.find(Pod, 'default/next')?.status?.phase, 'Running');
});

test('a running pod is not rejected when the kubelet restarts with less capacity', async (t) => {
  const { pass, pod, restart } = await start(t, testPod('p', {}, cpus('3')));
  await restart({ capacity: { cpu: '1', memory: '4Gi', pods: '110' } });
  await pass(1_000);
  assert.equal(pod()?.status?.phase, 'Running');
});

test('a pod fails exactly when its activeDeadlineSeconds have passed, with one event', async (t) => {
  const { edit, events, pass, pod } = await start(t, testPod('p', { activeDeadlineSeconds: 10 }));
  await pass(9_999);
  await edit(touch);
  assert.equal(pod()?.status?.phase, 'Running');

  await pass(1);
  assert.deepEqual([pod()?.status?.reason, events('DeadlineExceeded').length], ['DeadlineExceeded', 1]);
});

test('a failed sync is logged and retried with backoff, which a success resets', async (t) => {
  const { pass, restartCount, runtime, warnings, worker } = await start(t, testPod('p'));
  const failure = () => Promise.reject(new RuntimeError('not-found', 'try again'));
  t.mock.method(runtime, 'listPods', failure, { times: 3 });
  runtime.exit(worker()?.knownRuntime?.containers[0]?.id ?? '', 1);
  await pass(3_000);
  assert.deepEqual([restartCount(), warnings.length > 0], [0, true]);
  await pass(500);
  assert.equal(restartCount(), 1);

  t.mock.method(runtime, 'listPods', failure, { times: 1 });
  worker()?.invalidate();
  await pass(500);
  assert.ok(worker()?.knownRuntime);
});

test('a pod does not fill the log while the container runtime is down', async (t) => {
  const { pass, runtime, warnings, worker } = await start(t, testPod('p'));
  t.mock.method(runtime, 'listPods', () => Promise.reject(new RuntimeError('down', 'no socket')));
  worker()?.invalidate();
  await pass(5_000);
  assert.deepEqual(warnings, []);
});

test('a container that is removed behind the kubelet is replaced at once', async (t) => {
  const { pass, restartCount, running, runtime } = await start(t, testPod('p'));
  await runtime.removeContainer((await running())[0]?.id ?? '');
  await pass();
  assert.deepEqual([restartCount(), (await running()).length], [1, 1]);
});

test('the runtime is asked again only after an event that the kubelet does not know about', async (t) => {
  const { exit, pass, runtime, uid, worker } = await start(t, testPod('p'));
  await exit(1);
  const { containers: [current, old] = [], sandboxes: [sandbox] = [] } = worker()?.knownRuntime ?? {};
  const list = t.mock.method(runtime, 'listPods');

  for (const [type, id, isNews] of [
    ['started', current?.id, false],
    ['started', sandbox?.id, false],
    ['died', old?.id, false],
    ['removed', 'unknown', false],
    ['started', old?.id, true],
    ['started', 'unknown', true],
    ['died', current?.id, true],
    ['died', 'unknown', true],
    ['removed', old?.id, true],
    ['removed', sandbox?.id, true],
  ] as const) {
    list.mock.resetCalls();
    worker()?.onEvent({ type, id: id ?? '', podUid: uid });
    await pass();
    assert.equal(list.mock.callCount() > 0, isNews, `${type} ${id}`);
  }
});

test('a container that outlives its sandbox gets its grace period, and old sandboxes are removed with their last run', async (t) => {
  const { ignoreSigterm, pass, running, runtime, worker } = await start(t, testPod('p', patient));
  const given = ignoreSigterm();
  const list = runtime.listPods.bind(runtime);
  let deadCount = 0;
  t.mock.method(runtime, 'listPods', async (uid?: string) => {
    const { containers, sandboxes } = await list(uid);
    return { containers, sandboxes: sandboxes.map((one) => ({ ...one, isReady: one.attempt >= deadCount })) };
  });

  const attempts = async () =>
    Object.values(await list()).map((all) => all.map(({ attempt }: { attempt: number }) => attempt));
  for (deadCount of [1, 2]) {
    worker()?.invalidate();
    await pass(45_000);
    assert.deepEqual(await attempts(), [
      [deadCount, deadCount - 1],
      [deadCount, deadCount - 1],
    ]);
  }
  assert.deepEqual([given, (await running()).length], [[30, 30], 1]);
});

test('a pod that fails its readiness probe while it terminates stops being Ready at once', async (t) => {
  const probe = (command: string) => ({
    exec: { command: [command] },
    periodSeconds: 1,
    failureThreshold: 1,
  });
  const probes = { readinessProbe: probe('ready'), livenessProbe: probe('live') };
  const { edit, ignoreSigterm, pass, pod, runtime } = await start(t, testPod('p', {}, probes));
  const isReady = () => getCondition(pod()?.status?.conditions, 'Ready')?.status;
  await pass(2_000);
  ignoreSigterm();
  await edit(deleteWithin(20));
  await edit(touch);
  assert.equal(isReady(), 'True');

  Object.assign(runtime, { isHollow: false });
  const exec = t.mock.method(runtime, 'execSync', async (..._: unknown[]) => ({
    exitCode: 1,
    output: '',
    timedOut: false,
  }));
  await pass(3_000);
  assert.equal(isReady(), 'False');
  assert.deepEqual(new Set(exec.mock.calls.map((call) => String(call.arguments[1]))), new Set(['ready']));
});

test('probes end when their pod has finished, and when the kubelet stops', async (t) => {
  for (const ends of ['pod', 'kubelet']) {
    const readinessProbe = { exec: { command: ['true'] }, periodSeconds: 1 };
    const { evict, pass, runtime, stop } = await start(t, testPod('p', {}, { readinessProbe }));
    await (ends === 'pod' ? evict(1) : stop());
    Object.assign(runtime, { isHollow: false });
    const exec = t.mock.method(runtime, 'execSync');
    await pass(3_000);
    assert.equal(exec.mock.callCount(), 0, ends);
  }
});

test('a stopped kubelet does nothing more to its pods', async (t) => {
  const { clock, pass, running, runtime, stop, worker } = await start(
    t,
    testPod('p', { activeDeadlineSeconds: 100 }),
  );
  const stopped = worker();
  await stop();
  runtime.exit((await running())[0]?.id ?? '', 1);
  await pass(5_000);
  assert.equal(clock.pendingTimers, 0);

  stopped?.invalidate();
  await pass();
  assert.deepEqual(await running(), []);
});

test('the status is written again after an etcd restore has rolled the pod back, or replaced its mirror', async (t) => {
  const { client, pass, pod, worker } = await start(t, testPod('p'));
  const statusWrites = () => client.writes().filter(({ resource }) => resource === 'pods').length;
  const current = pod() ?? assert.fail();
  client.clearActions();

  worker()?.update(current);
  await pass();
  assert.equal(statusWrites(), 0);

  worker()?.update({
    ...current,
    metadata: { ...current.metadata, resourceVersion: '1' },
    status: { phase: 'Pending' },
  });
  await pass();
  assert.equal(statusWrites(), 1);

  worker()?.reportAgain();
  await pass();
  assert.equal(statusWrites(), 2);
});

test('a pod that is restored with the same uid starts without the back-off of its earlier life', async (t) => {
  const { client, exit, pass, pod, restartCount } = await start(t, testPod('p'));
  const saved = pod() ?? assert.fail();
  for (let crash = 0; crash < 2; crash++) await exit(1);
  client.removeNow(Pod, 'default/p');
  await pass();

  client.seed(Pod, { ...saved, status: { phase: 'Pending' } });
  await pass();
  await exit(1);
  assert.equal(restartCount(), 1);
});

test("a pod's claimed volumes are checked every minute while it runs, and not after it has finished", async (t) => {
  const { edit, exit, kubelet, pass } = await start(t, testPod('p', once));
  const refresh = t.mock.method(kubelet.volumes, 'refresh', async () => {});
  await edit(({ spec }) => (spec.volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'c' } }]));
  await pass(60_000);
  assert.equal(refresh.mock.callCount(), 2);

  await edit(touch);
  await exit(0);
  await pass(2_000);
  assert.equal(refresh.mock.callCount(), 2);
});

test('a resize waits while the node is full, unless it can never fit or the pod is being deleted', async (t) => {
  const { client, edit, ignoreSigterm, pass, pod, worker } = await start(t, testPod('p', {}, cpus('1')));
  const resize = (cpu: string) => edit(({ spec }) => Object.assign(spec.containers[0] ?? {}, cpus(cpu)));
  await client.create(Pod, testPod('other', {}, cpus('2')));
  await pass();

  await resize('2');
  assert.deepEqual(
    [pod()?.status?.containerStatuses?.[0]?.resources?.requests, worker()?.pendingResize],
    [{ cpu: '2' }, undefined],
  );
  await resize('9');
  assert.equal(worker()?.pendingResize, undefined);
  await resize('3');
  assert.ok(worker()?.pendingResize);

  ignoreSigterm();
  await edit(deleteWithin(5));
  assert.equal(worker()?.pendingResize, undefined);
});

test('without --hollow-progress, a pod goes to Running and is deleted with one status write each', async (t) => {
  const { client, edit, phases } = await start(t, testPod('p'), { 'hollow-progress': false });
  await edit(deleteWithin(1));
  assert.deepEqual(phases, ['Running', 'Failed']);
  assert.equal(
    client.writes().filter(({ resource, verb }) => resource === 'pods' && verb === 'patch').length,
    2,
  );
});

test('a failed final deletion is retried', async (t) => {
  const { client, edit, pass, pod } = await start(t, testPod('p'));
  client.intercept(failing({ verb: 'delete', resource: 'pods' }));
  await edit(deleteWithin(1));
  await pass(1_000);
  assert.equal(pod(), undefined);
});

test('the metrics time each sync of a pod, by its cause', async (t) => {
  const { edit, ignoreSigterm, kubelet, pass } = await start(
    t,
    testPod('p', { terminationGracePeriodSeconds: 3 }),
  );
  const value = (suffix: string, operation_type: string) =>
    metricValue(kubelet.metrics, `kubelet_pod_worker_duration_seconds_${suffix}`, { operation_type });
  ignoreSigterm();
  await pass(1_000);
  await edit(setImage('next:1'));
  await pass(3_000);

  assert.deepEqual([await value('count', 'create'), await value('sum', 'update')], [1, 3]);
});

test('a crash just before an eviction or a deletion is reported before the other containers stop', async (t) => {
  const containers = ['a', 'b'].map((name) => ({ name, image: 'busybox:test' }));
  for (const how of ['eviction', 'deletion']) {
    const { edit, evict, ignoreSigterm, pod, running, runtime } = await start(
      t,
      testPod('p', { containers }),
    );
    ignoreSigterm();
    runtime.exit((await running())[0]?.id ?? '', 7);
    await (how === 'eviction' ? evict(20) : edit(deleteWithin(20)));

    const states = pod()?.status?.containerStatuses?.map(({ state }) => state?.terminated?.exitCode);
    assert.deepEqual(new Set(states), new Set([7, undefined]), how);
  }
});

test('a crash-looping pod that is deleted ends with its last exit code, not with CrashLoopBackOff', async (t) => {
  const { client, edit, exit } = await start(t, testPod('p'));
  for (let crash = 0; crash < 2; crash++) await exit(7);
  await edit(deleteWithin(1));

  const last = client.writes().findLast(({ resource, verb }) => resource === 'pods' && verb === 'patch')
    ?.body as Pod;
  assert.equal(last.status?.containerStatuses?.[0]?.state?.terminated?.exitCode, 7);
});

test('a failed pod gives up its address, even if it also has an old sandbox and no running container', async (t) => {
  const { edit, exit, pass, runtime, worker } = await start(t, testPod('p'));
  await runtime.stopPodSandbox(worker()?.knownRuntime?.sandboxes[0]?.id ?? '');
  await pass();
  await exit(1);
  const addresses = async () => (await runtime.listPods()).sandboxes.map(({ ip }) => ip !== '');
  assert.deepEqual(await addresses(), [true, false]);

  await edit(({ status = {} }) => (status.phase = 'Failed'));
  assert.deepEqual(await addresses(), [false, false]);
});

test("kubelab trace attributes the kubelet's work to the write that changed or deleted the pod, not to a label", async (t) => {
  const { client, pass, runtime } = await start(t, testPod('p'));
  const stopContainer = runtime.stopContainer.bind(runtime);
  const causes: string[] = [];
  t.mock.method(runtime, 'stopContainer', (id: string) => {
    causes.push(
      currentCauses()
        .map(({ revision }) => revision)
        .join(),
    );
    return stopContainer(id);
  });

  const nextImage = (pod: Pod) => [setImage('next:1')(pod), (pod.metadata.generation = 2)];
  const writes: string[] = [];
  for (const change of [nextImage, deleteWithin(1)]) {
    writes.push(client.mutate(Pod, 'default/p', change).metadata.resourceVersion);
    client.mutate(Pod, 'default/p', touch);
    await pass();
  }
  assert.deepEqual(causes, writes);
});

test('a restart removes the third-newest run of a container at once, and the sandbox that it leaves empty', async (t) => {
  const { edit, pass, runtime, worker } = await start(t, testPod('p'));
  await runtime.stopPodSandbox(worker()?.knownRuntime?.sandboxes[0]?.id ?? '');
  await pass();
  await edit(setImage('next:1'));
  await edit(touch);

  const { containers, sandboxes } = await runtime.listPods();
  assert.deepEqual(
    [containers, sandboxes].map((all) => all.map(({ attempt }) => attempt)),
    [[2, 1], [1]],
  );
});

test('without --hollow-progress, a restarted kubelet still reports a terminating pod before it stops it', async (t) => {
  const { client, ignoreSigterm, pass, pod, restart, running, runtime, stop } = await start(
    t,
    testPod('p', { containers: ['a', 'b'].map((name) => ({ name, image: 'busybox:test' })) }),
    { 'hollow-progress': false },
  );
  await stop();
  ignoreSigterm();
  runtime.exit((await running())[0]?.id ?? '', 7);
  client.mutate(Pod, 'default/p', deleteWithin(20));

  await restart();
  await pass(1_000);
  assert.ok(pod()?.status?.containerStatuses?.some(({ state }) => state?.terminated?.exitCode === 7));
});
