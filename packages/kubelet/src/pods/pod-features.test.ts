import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, test } from 'node:test';
import { Event, getCondition, type NewObject, Pod } from '@kubelab/api';
import { type LogFields, realClock, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { parseAllowedSysctls, parseDefaultSysctls } from '../core/sysctls.ts';
import { HollowRuntime } from '../runtime/hollow/hollow-runtime.ts';
import { startTestKubelet, type TestKubelet, testPod } from '../testing/test-kubelet.ts';

let kubelet: TestKubelet;
afterEach(() => kubelet.stop());

const podNamed = (name: string) => kubelet.client.find(Pod, `default/${name}`);

async function runPod(pod: NewObject<Pod>): Promise<Pod> {
  await kubelet.client.create(Pod, pod);
  return isRunning(pod.metadata.name ?? '');
}

function isRunning(name: string): Promise<Pod> {
  return eventually(`${name} runs`, () => {
    const pod = podNamed(name);
    return pod?.status?.phase === 'Running' ? pod : undefined;
  });
}

function annotated(pod: NewObject<Pod>, annotations: Record<string, string>): NewObject<Pod> {
  return { ...pod, metadata: { ...pod.metadata, annotations } };
}

test('the run-seconds and exit-code annotations control how a hollow container exits', async () => {
  kubelet = await startTestKubelet();
  const init = [{ name: 'prepare', image: 'i' }];
  await runPod(testPod('served', { initContainers: init }));
  await kubelet.client.create(Pod, testPod('task', { restartPolicy: 'Never' }));
  const failing = annotated(testPod('failing', { restartPolicy: 'Never' }), {
    'hollow.kubelab.dev/run-seconds': '0.2',
    'hollow.kubelab.dev/exit-code': '3',
  });
  await kubelet.client.create(Pod, failing);
  await eventually('the task has succeeded', () => podNamed('task')?.status?.phase === 'Succeeded');
  const failed = await eventually('the other has failed', () => {
    const pod = podNamed('failing');
    return pod?.status?.phase === 'Failed' ? pod : undefined;
  });
  assert.equal(failed.status?.containerStatuses?.[0]?.state?.terminated?.exitCode, 3);
});

test('a container’s own restart policy and rules override the pod’s', async () => {
  kubelet = await startTestKubelet();
  const rules = [{ action: 'Restart', exitCodes: { operator: 'In', values: [42] } }];
  const stays = annotated(
    testPod('p', { restartPolicy: 'Never' }, { restartPolicy: 'Never', restartPolicyRules: rules }),
    {
      'hollow.kubelab.dev/run-seconds': '1000',
    },
  );
  await runPod(stays);
  const runtime = kubelet.runtime as HollowRuntime;
  const newest = async () => (await runtime.listPods()).containers[0];
  runtime.exit((await newest())?.id ?? '', 42);
  await eventually(
    'it runs again',
    async () => (await newest())?.attempt === 1 && (await newest())?.state === 'running',
  );
  runtime.exit((await newest())?.id ?? '', 1);
  await eventually('it has failed', () => podNamed('p')?.status?.phase === 'Failed');
});

test('an ephemeral container starts in a running pod, and is never restarted', async () => {
  kubelet = await startTestKubelet();
  await runPod(testPod('p'));
  kubelet.client.mutate(Pod, 'default/p', (pod) => {
    pod.spec.ephemeralContainers = [{ name: 'debugger', image: 'tools', targetContainerName: 'web' }];
  });
  const state = () => podNamed('p')?.status?.ephemeralContainerStatuses?.[0]?.state;
  await eventually('it runs', () => state()?.running !== undefined);
  const runtime = kubelet.runtime as HollowRuntime;
  const { containers } = await runtime.listPods();
  runtime.exit(containers.find(({ name }) => name === 'debugger')?.id ?? '', 0);
  await eventually('it has ended', () => state()?.terminated?.exitCode === 0);
  assert.equal(podNamed('p')?.status?.phase, 'Running');
  assert.equal((await runtime.listPods()).containers.length, 2);
});

function resize(name: string, cpu: string): void {
  kubelet.client.mutate(Pod, `default/${name}`, (pod) => {
    const [container] = pod.spec.containers;
    if (container !== undefined) container.resources = { requests: { cpu }, limits: { cpu } };
  });
}

test('an in-place resize is applied immediately, deferred if the node is full, or infeasible if it is too large', async () => {
  kubelet = await startTestKubelet();
  const asks = (cpu: string) => ({ resources: { requests: { cpu }, limits: { cpu } } });
  const before = await runPod(testPod('grows', {}, asks('1')));
  await runPod(testPod('other', {}, asks('1')));
  resize('grows', '2');
  const status = () => podNamed('grows')?.status;
  await eventually('it has two CPUs', async () => {
    const { containers } = await kubelet.runtime.listPods(before.metadata.uid);
    return containers[0]?.resources?.cpuQuotaUs === 200_000;
  });
  await eventually(
    'the status says so',
    () => status()?.containerStatuses?.[0]?.resources?.limits?.['cpu'] === '2',
  );
  assert.equal(status()?.containerStatuses?.[0]?.restartCount, 0);

  resize('grows', '3500m');
  const pending = () => getCondition(status()?.conditions, 'PodResizePending');
  await eventually('it is deferred', () => pending()?.reason === 'Deferred');
  assert.equal(status()?.containerStatuses?.[0]?.resources?.limits?.['cpu'], '2');
  resize('grows', '64');
  await eventually('it is infeasible', () => pending()?.reason === 'Infeasible');
  resize('grows', '2');
  await eventually('nothing is pending', () => pending() === undefined);
});

test('RESIZE-3 deferred resizes are accepted by priority, then preemption policy, then QoS class, then age', async () => {
  kubelet = await startTestKubelet();
  const asks = (cpu: string, more = {}) => ({
    resources: { requests: { cpu, ...more }, limits: { cpu, ...more } },
  });
  await runPod(testPod('large', {}, asks('3')));
  const isDeferred = (name: string) =>
    getCondition(podNamed(name)?.status?.conditions, 'PodResizePending')?.reason === 'Deferred';
  for (const name of ['polite', 'older', 'guaranteed', 'important', 'newer']) {
    const more = name === 'guaranteed' ? { memory: '64Mi' } : {};
    await runPod(
      testPod(
        name,
        { priority: name === 'important' ? 10 : 0, ...(name === 'polite' && { preemptionPolicy: 'Never' }) },
        asks('100m', more),
      ),
    );
    kubelet.client.mutate(Pod, `default/${name}`, ({ spec }) =>
      Object.assign(spec.containers[0] ?? {}, asks('3', more)),
    );
    await eventually(`${name} is deferred`, () => isDeferred(name));
  }
  const order = ['large', 'important', 'guaranteed', 'older', 'newer', 'polite'];
  while (order.length > 1) {
    const gone = order.shift() ?? '';
    await kubelet.client.delete(Pod, { namespace: 'default', name: gone });
    await eventually(`${gone} is deleted`, () => podNamed(gone) === undefined);
    await eventually('a resize is accepted', () => {
      kubelet.kubelet.pods.kickAll();
      return !order.every(isDeferred);
    });
    assert.deepEqual(order.filter(isDeferred), order.slice(1));
  }
});

test('a pod that is gone from the API does not keep a new pod out while its containers stop', async (t) => {
  kubelet = await startTestKubelet();
  const large = { resources: { requests: { cpu: '3' } } };
  await runPod(testPod('old', {}, large));
  const stopped = Promise.withResolvers<void>();
  t.mock.method(kubelet.runtime, 'stopContainer', () => stopped.promise);
  await kubelet.client.delete(Pod, { namespace: 'default', name: 'old' }, { gracePeriodSeconds: 0 });
  await runPod(testPod('new', {}, large)).finally(stopped.resolve);
});

test('a pod-level resize is shown in the status, unless the node cannot provide it', async () => {
  kubelet = await startTestKubelet();
  const asks = (cpu: string) => ({ requests: { cpu }, limits: { cpu } });
  const resizeTo = (cpu: string) =>
    kubelet.client.mutate(Pod, 'default/p', ({ spec }) => void (spec.resources = asks(cpu)));
  const status = () => podNamed('p')?.status;
  await runPod(testPod('p', { resources: asks('1') }));
  assert.deepEqual(status()?.resources, asks('1'));
  resizeTo('2');
  await eventually('it has two CPUs', () => status()?.resources?.limits?.['cpu'] === '2');
  resizeTo('64');
  await eventually(
    'it is infeasible',
    () => getCondition(status()?.conditions, 'PodResizePending')?.reason === 'Infeasible',
  );
  assert.deepEqual([status()?.resources, status()?.allocatedResources], [asks('2'), { cpu: '2' }]);
});

test('a resize policy of RestartContainer restarts the container, even with restartPolicy Never', async () => {
  kubelet = await startTestKubelet();
  const restarts = { resizePolicy: [{ resourceName: 'cpu', restartPolicy: 'RestartContainer' }] };
  const pod = annotated(
    testPod('p', { restartPolicy: 'Never' }, { resources: { limits: { cpu: '1' } }, ...restarts }),
    { 'hollow.kubelab.dev/run-seconds': '1000' },
  );
  await runPod(pod);
  resize('p', '2');
  await eventually('the second run', () => podNamed('p')?.status?.containerStatuses?.[0]?.restartCount === 1);
  await isRunning('p');
  const reasons = kubelet.client.objects(Event).map(({ message }) => message);
  assert.ok(reasons.some((message) => message?.includes('resize requires restart')));
});

const memory = (request: string, limit = request) => ({
  requests: { memory: request },
  limits: { memory: limit },
});
const change = (edit: (spec: Pod['spec']) => unknown) =>
  kubelet.client.mutate(Pod, 'default/p', ({ spec }) => void edit(spec));
const setResources = (resources: object) =>
  change(({ containers }) => Object.assign(containers[0] ?? {}, { resources }));
const webStatus = () => podNamed('p')?.status?.containerStatuses?.[0];
const inProgress = () => getCondition(podNamed('p')?.status?.conditions, 'PodResizeInProgress');
const inEffect = async () => (await kubelet.runtime.listPods()).containers[0]?.resources;

test('RESIZE-2 a memory limit is not lowered below current usage, and the status shows the limit in effect', async (t) => {
  kubelet = await startTestKubelet();
  await runPod(testPod('p', {}, { resources: memory('128Mi') }));
  const stats = t.mock.method(kubelet.runtime, 'containerStats', async () => ({ memoryBytes: 40_000_000 }));
  setResources(memory('16Mi'));
  await eventually('it has failed', () => inProgress()?.reason === 'Error');
  assert.equal(
    inProgress()?.message,
    'cannot decrease memory limits: attempting to set container "web" memory limit (16777216) below current usage (40000000)',
  );
  assert.partialDeepStrictEqual(webStatus(), {
    resources: memory('128Mi'),
    allocatedResources: { memory: '16Mi' },
  });
  assert.equal((await inEffect())?.memoryBytes, 128 * 2 ** 20);
  stats.mock.restore();
  await eventually('it has completed', () => inProgress() === undefined);
  assert.deepEqual(webStatus()?.resources, memory('16Mi'));
});

test('RESIZE-1 the status keeps the old resources if the runtime rejects a resize', async (t) => {
  kubelet = await startTestKubelet();
  await runPod(testPod('p', {}, { resources: memory('64Mi') }));
  t.mock.method(kubelet.runtime, 'updateContainerResources', () => Promise.reject(new Error('busy')));
  setResources(memory('128Mi'));
  await eventually('it has failed', () => inProgress()?.message === 'busy');
  assert.deepEqual(webStatus()?.resources, memory('64Mi'));
  setResources(memory('64Mi'));
  await eventually('it is undone', () => inProgress() === undefined);
});

test('a running init container is resized', async () => {
  kubelet = await startTestKubelet();
  const pod = testPod('p', { initContainers: [{ name: 'prepare', image: 'i', resources: memory('32Mi') }] });
  await kubelet.client.create(Pod, annotated(pod, { 'hollow.kubelab.dev/run-seconds': '1000' }));
  const limit = () => podNamed('p')?.status?.initContainerStatuses?.[0]?.resources?.limits?.['memory'];
  await eventually('it runs', () => limit() === '32Mi');
  change(({ initContainers }) => Object.assign(initContainers?.[0] ?? {}, { resources: memory('64Mi') }));
  await eventually('it is resized', () => limit() === '64Mi');
  assert.equal((await inEffect())?.memoryBytes, 64 * 2 ** 20);
  assert.deepEqual(podNamed('p')?.status?.allocatedResources, { memory: '64Mi' });
});

test("resizePolicy RestartContainer restarts a container without back-off when its own or its pod's memory changes", async () => {
  kubelet = await startTestKubelet();
  const resizePolicy = [{ resourceName: 'memory', restartPolicy: 'RestartContainer' }];
  await runPod(testPod('p', { resources: memory('32Mi', '64Mi') }, { resizePolicy }));
  assert.equal((await inEffect())?.memoryBytes, 64 * 2 ** 20);
  change((spec) => (spec.resources = memory('32Mi', '96Mi')));
  await eventually('the second run', () => webStatus()?.restartCount === 1);
  assert.equal((await inEffect())?.memoryBytes, 96 * 2 ** 20);
  setResources({ requests: { memory: '16Mi' } });
  await eventually('the third run', () => webStatus()?.restartCount === 2);
  assert.ok(!kubelet.client.objects(Event).some(({ reason }) => reason === 'BackOff'));
});

test('a changed image replaces the container, even with restartPolicy Never', async () => {
  kubelet = await startTestKubelet();
  const pod = annotated(testPod('p', { restartPolicy: 'Never' }), {
    'hollow.kubelab.dev/run-seconds': '1000',
  });
  await runPod(pod);
  kubelet.client.mutate(Pod, 'default/p', ({ spec }) => {
    if (spec.containers[0] !== undefined) spec.containers[0].image = 'busybox:next';
  });
  await eventually('the new image runs', () => {
    const status = podNamed('p')?.status?.containerStatuses?.[0];
    return status?.image === 'busybox:next' && status.state?.running !== undefined;
  });
});

test('a pod with restartPolicy Never ends if its container cannot be created after an image change', async (t) => {
  kubelet = await startTestKubelet();
  await runPod(
    annotated(testPod('p', { restartPolicy: 'Never' }), { 'hollow.kubelab.dev/run-seconds': '1000' }),
  );
  t.mock.method(kubelet.runtime, 'createContainer', () => Promise.reject(new Error('broken')));
  change(({ containers }) => Object.assign(containers[0] ?? {}, { image: 'busybox:next' }));
  await eventually('it has ended', () => podNamed('p')?.status?.phase !== 'Running');
  assert.ok(webStatus()?.state?.terminated);
});

test('container events identify the container in involvedObject.fieldPath', async () => {
  kubelet = await startTestKubelet();
  await runPod(testPod('p', { initContainers: [{ name: 'prepare', image: 'i' }] }));
  const startedParts = () =>
    kubelet.client
      .objects(Event)
      .filter(({ reason }) => reason === 'Started')
      .map(({ involvedObject }) => involvedObject.fieldPath);
  await eventually('both have started', () => startedParts().length === 2);
  assert.deepEqual(startedParts(), ['spec.initContainers{prepare}', 'spec.containers{web}']);
});

test("a new annotation appears immediately in a running pod's downward API volume", async () => {
  kubelet = await startTestKubelet();
  const fieldRef = { fieldPath: "metadata.annotations['example.com/ready']" };
  const volume = { name: 'info', downwardAPI: { items: [{ path: 'ready', fieldRef }] } };
  const pod = await runPod(
    testPod('p', { volumes: [volume] }, { volumeMounts: [{ name: 'info', mountPath: '/info' }] }),
  );
  const folder = join(kubelet.rootDir, 'pods', pod.metadata.uid, 'volumes/kubernetes.io~downward-api/info');
  assert.equal(await readFile(join(folder, 'ready'), 'utf8'), '');
  kubelet.client.mutate(Pod, 'default/p', ({ metadata }) => {
    metadata.annotations = { 'example.com/ready': 'yes' };
  });
  await eventually('the file has it', async () => (await readFile(join(folder, 'ready'), 'utf8')) === 'yes');
});

test('hostnameOverride replaces the host name and the subdomain', async (t) => {
  kubelet = await startTestKubelet();
  const sandboxes = t.mock.method(kubelet.runtime, 'runPodSandbox');
  await runPod(testPod('p', { hostname: 'a', subdomain: 'b', hostnameOverride: 'db.example.com' }));
  const { hostname, domainname } = sandboxes.mock.calls[0]?.arguments[0] ?? {};
  assert.deepEqual([hostname, domainname], ['db.example.com', undefined]);
});

test('a pod with an unsafe sysctl is rejected unless the node allows it', async (t) => {
  kubelet = await startTestKubelet({
    flags: { 'allowed-unsafe-sysctls': ['kernel.msg*', 'net.ipv4.conf.*'] },
  });
  const sandboxes = t.mock.method(kubelet.runtime, 'runPodSandbox');
  const sets = (...names: string[]) => ({
    securityContext: { sysctls: names.map((name) => ({ name, value: '1' })) },
  });
  await runPod(
    testPod('allowed', sets('kernel/shm_rmid_forced', 'kernel.msgmax', 'net/ipv4/conf/eth0.5/rp_filter')),
  );
  assert.deepEqual(Object.keys(sandboxes.mock.calls[0]?.arguments[0].sysctls ?? {}), [
    'kernel.shm_rmid_forced',
    'kernel.msgmax',
    'net.ipv4.conf.eth0/5.rp_filter',
  ]);
  for (const [name, spec, why] of [
    ['unsafe', sets('net.core.somaxconn'), '"net.core.somaxconn" not allowlisted'],
    [
      'shared',
      { ...sets('kernel.msgmax'), hostIPC: true },
      '"kernel.msgmax" not allowed with host IPC enabled',
    ],
  ] as const) {
    await kubelet.client.create(Pod, testPod(name, spec));
    await eventually('it has failed', () => podNamed(name)?.status?.phase === 'Failed');
    assert.partialDeepStrictEqual(podNamed(name)?.status, {
      reason: 'SysctlForbidden',
      message: `Pod was rejected: forbidden sysctl: ${why}`,
    });
  }
  for (const pattern of ['vm.swappiness', 'kernel.*', '*'])
    assert.throws(() => parseAllowedSysctls([pattern]), /not known to be namespaced/);
});

for (const how of ['deleted', 'evicted', 'deleted before a restart of the kubelet']) {
  test(`PROBE-2 a pod that is ${how} reports a failing readiness probe while it terminates`, async (t) => {
    const runtime = new HollowRuntime({ clock: realClock, podCidr: () => '10.244.1.0/24' });
    kubelet = await startTestKubelet({ runtime });
    const probe = (name: string) => ({ exec: { command: [name] }, periodSeconds: 0.02, failureThreshold: 1 });
    const pod = await runPod(
      testPod('p', {}, { readinessProbe: probe('ready'), livenessProbe: probe('alive') }),
    );
    const ready = () => getCondition(podNamed('p')?.status?.conditions, 'Ready')?.status;
    await eventually('it is ready', () => ready() === 'True');
    const stop = t.mock.method(runtime, 'stopContainer', () => new Promise(() => undefined));
    if (how.includes('restart')) await kubelet.stop();
    if (how === 'evicted') kubelet.kubelet.pods.evict(pod, { reason: 'Evicted', message: '' }, 30);
    else await kubelet.client.delete(Pod, pod.metadata, { gracePeriodSeconds: 30 });
    if (how.includes('restart')) kubelet = await startTestKubelet({ runtime, client: kubelet.client });
    await eventually('it is being stopped', () => stop.mock.callCount() > 0);
    assert.equal(ready(), 'True');
    // Make the runtime look like a real one, because probes always succeed on a hollow node.
    const exec = t.mock.method(runtime, 'execSync', async () => ({
      exitCode: 1,
      output: '',
      timedOut: false,
    }));
    Object.assign(runtime, { isHollow: false });
    await eventually('it is not ready', () => ready() === 'False');
    assert.equal(podNamed('p')?.status?.phase, 'Running');
    assert.doesNotMatch(JSON.stringify(exec.mock.calls.map((call) => call.arguments)), /alive/);
  });
}

for (const source of ['sidecar', 'prepare', 'web']) {
  test(`RestartAllContainers: when ${source} exits, the pod starts again in the same sandbox`, async () => {
    kubelet = await startTestKubelet();
    const runtime = kubelet.runtime as HollowRuntime;
    // This rule also matches the exit code of containers that the kubelet kills as part of the restart.
    const restartPolicyRules = [
      { action: 'RestartAllContainers', exitCodes: { operator: 'NotIn', values: [0] } },
    ];
    const container = (name: string, restartPolicy = 'Never') => ({
      name,
      image: 'i',
      restartPolicy,
      restartPolicyRules,
    });
    const pod = testPod('p', {
      restartPolicy: 'Never',
      initContainers: [container('sidecar', 'Always'), container('prepare')],
      containers: [container('web'), container('other')],
    });
    await kubelet.client.create(Pod, annotated(pod, { 'hollow.kubelab.dev/run-seconds': '1000' }));
    const running = (name: string, attempt: number) =>
      eventually(`${name} runs`, async () =>
        (await runtime.listPods()).containers.find(
          (run) => run.name === name && run.attempt === attempt && run.state === 'running',
        ),
      );
    const exit = async (name: string, attempt: number, code: number) =>
      runtime.exit((await running(name, attempt)).id, code);
    await running('prepare', 0);
    if (source !== 'prepare') {
      await exit('prepare', 0, 0);
      await isRunning('p');
    }
    await exit(source, 0, 42);
    await running('prepare', 1);
    await eventually('it is Pending', () => podNamed('p')?.status?.phase === 'Pending');
    await exit('prepare', 1, 0);
    const { status } = await isRunning('p');
    const restarted = [1, 'RestartingAllContainers'];
    const regular = source === 'prepare' ? [0, undefined] : restarted;
    assert.deepEqual(
      [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].map(
        ({ restartCount, lastState }) => [restartCount, lastState?.terminated?.reason],
      ),
      [restarted, restarted, regular, regular],
    );
    assert.equal(getCondition(status?.conditions, 'AllContainersRestarting')?.status, 'False');
    assert.deepEqual(
      (await runtime.listPods()).sandboxes.map(({ attempt }) => attempt),
      [0],
    );
  });
}

test("a crash loop and a missing ConfigMap are logged with upstream's message", async () => {
  const lines: string[] = [];
  const warn = (message: string, fields?: LogFields) =>
    void lines.push(`${message}: ${String(fields?.['err'])}`);
  kubelet = await startTestKubelet({ log: { ...silentLogger, warn } });
  const exits = { 'hollow.kubelab.dev/run-seconds': '0.01', 'hollow.kubelab.dev/exit-code': '1' };
  await kubelet.client.create(Pod, annotated(testPod('crashing'), exits));
  const containers = [{ name: 'app', image: 'i', envFrom: [{ configMapRef: { name: 'missing' } }] }];
  await kubelet.client.create(Pod, testPod('unconfigured', { containers }));
  for (const pattern of [
    /^Error syncing pod, skipping: failed to "StartContainer" for "\w+" with CrashLoopBackOff: "back-off \S+ restarting/,
    /^Error syncing pod, skipping: failed to "StartContainer" for "app" with CreateContainerConfigError: .*missing/,
  ])
    await eventually(String(pattern), () => lines.some((line) => pattern.test(line)));
});

test("a container's status shows its stop signal, unless the feature gate is off", async () => {
  for (const [gates, expected] of [
    [['ContainerStopSignals=false'], undefined],
    [[], 'SIGUSR1'],
  ] as const) {
    kubelet = await startTestKubelet({ flags: { 'feature-gates': gates } });
    const { status } = await runPod(testPod('p', {}, { lifecycle: { stopSignal: 'SIGUSR1' } }));
    assert.equal(status?.containerStatuses?.[0]?.stopSignal, expected);
    if (expected === undefined) await kubelet.stop();
  }
});

test("default sysctls yield to the pod's own, and are not set in the node's namespaces", async (t) => {
  const defaults = ['net/ipv4/tcp_notsent_lowat=1', 'kernel.shmmax=2', 'user.max_net_namespaces=3'];
  kubelet = await startTestKubelet({ flags: { 'default-pod-sysctls': defaults } });
  const sandboxes = t.mock.method(kubelet.runtime, 'runPodSandbox');
  const sysctls = [{ name: 'net.ipv4.tcp_notsent_lowat', value: '9' }];
  await runPod(testPod('own', { securityContext: { sysctls } }));
  await runPod(testPod('ipc', { hostIPC: true }));
  await runPod(testPod('network', { hostNetwork: true }));
  assert.deepEqual(
    sandboxes.mock.calls.map((call) => call.arguments[0].sysctls),
    [
      { 'net.ipv4.tcp_notsent_lowat': '9', 'kernel.shmmax': '2' },
      { 'net.ipv4.tcp_notsent_lowat': '1' },
      { 'kernel.shmmax': '2' },
    ],
  );
  assert.throws(() => parseDefaultSysctls(['vm.swappiness=1']), /not known to be namespaced/);
  assert.throws(() => parseDefaultSysctls(['net.a=1', 'net/a=2']), /duplicate/);
  assert.throws(() => parseDefaultSysctls(['net.a']), /not a valid sysctl/);
});

test('a memory-backed volume is resized together with its pod, and waits if the pod has to', async (t) => {
  kubelet = await startTestKubelet();
  const volumes = (sizeLimit: string) => [{ name: 'cache', emptyDir: { medium: 'Memory', sizeLimit } }];
  await runPod(testPod('other', {}, { resources: { requests: { cpu: '2' } } }));
  await runPod(testPod('p', { volumes: volumes('1Mi') }));
  const sizes: unknown[] = ['1Mi'];
  t.mock.method(kubelet.kubelet.volumes, 'resizes', async ({ spec }: Pod) => {
    const size = spec.volumes?.[0]?.emptyDir?.sizeLimit ?? sizes.at(-1);
    return size === sizes.at(-1) ? [] : [{ shrinks: false, apply: async () => sizes.push(size) }];
  });

  resize('p', '3');
  kubelet.client.mutate(Pod, 'default/p', ({ spec }) => Object.assign(spec, { volumes: volumes('2Mi') }));
  await eventually('it is deferred', () =>
    getCondition(podNamed('p')?.status?.conditions, 'PodResizePending'),
  );
  kubelet.client.mutate(Pod, 'default/p', ({ spec }) => {
    Object.assign(spec, { volumes: volumes('3Mi') });
    delete spec.containers[0]?.resources;
  });
  await eventually('the resize is complete', () =>
    kubelet.client.objects(Event).some(({ message }) => /completed: .*"volumes":.*3Mi/.test(message ?? '')),
  );
  assert.deepEqual(sizes, ['1Mi', '3Mi']);
});

test("the scheduler's evaluation of a resize is removed when the shortage changes or ends", async () => {
  kubelet = await startTestKubelet();
  const asks = (cpu: string) => ({ resources: { requests: { cpu }, limits: { cpu } } });
  await runPod(testPod('other', {}, asks('2')));
  await runPod(testPod('p', {}, asks('1')));
  const condition = (type: string) => getCondition(podNamed('p')?.status?.conditions, type);
  const type = 'SchedulerEvaluationCompleted';
  const evaluate = async (cpu: string) => {
    kubelet.client.mutate(Pod, 'default/p', ({ metadata, status }) => {
      status?.conditions?.push({ type, status: 'True', reason: 'DeferredPodResize' });
      metadata.labels = { cpu };
    });
    await eventually(
      'the kubelet has seen it',
      () => kubelet.kubelet.pods.pods().at(-1)?.metadata.labels?.['cpu'] === cpu,
    );
    assert.ok(condition(type));
    resize('p', cpu);
    await eventually('it is removed', () => condition(type) === undefined);
  };

  resize('p', '3');
  await eventually('it is deferred', () => condition('PodResizePending'));
  await evaluate('3500m');
  assert.match(condition('PodResizePending')?.message ?? '', /requested: 3500/);
  await evaluate('2');
  assert.equal(condition('PodResizePending'), undefined);
});
