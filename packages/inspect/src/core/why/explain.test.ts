import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import {
  ConfigMap,
  type DeviceTaint,
  type DeviceToleration,
  Event,
  Node,
  Pod,
  type PodCondition,
  ResourceClaim,
  ResourceSlice,
  RuntimeClass,
  Secret,
} from '@kubelab/api';
import { must, realClock } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { deviceTaintEvictionController } from '../../../../controller-manager/src/optional/devices/taint-eviction/controller.ts';
import { startHarness } from '../../../../controller-manager/src/testing/harness.ts';
import { evictionMessage, pressureRefusal, rankForEviction } from '../../../../kubelet/src/core/eviction.ts';
import type { Signal } from '../../../../kubelet/src/core/eviction-thresholds.ts';
import { storageProblem } from '../../../../kubelet/src/core/eviction-for-storage.ts';
import { HollowRuntime } from '../../../../kubelet/src/runtime/hollow/hollow-runtime.ts';
import { startTestKubelet, type TestKubelet, testPod } from '../../../../kubelet/src/testing/test-kubelet.ts';
import { diagnose, renderExplanation } from './explain.ts';
import type { Facts } from './facts.ts';
import { NODES, PODS } from './kinds.ts';

const explain = (facts: Facts) => diagnose(facts).explanation;

/**
 * These tests use pods and events from a real kubelet. Cases that need containers or controllers are in
 * tests/why/why.long.test.ts.
 */
suite('explaining why a pod is not running', () => {
  let node: TestKubelet;
  const runtime = new HollowRuntime({ clock: realClock, podCidr: () => '10.244.1.0/24' });
  const imageStatus = runtime.imageStatus.bind(runtime);
  runtime.imageStatus = async (name) => (name === 'absent:1' ? undefined : imageStatus(name));
  runtime.pullImage = () => Promise.reject(new Error('not\nfound \u001b[2J'));
  before(async () => {
    node = await startTestKubelet({ runtime });
  });
  after(async () => {
    await node.stop();
    runtime.close();
  });

  const factsOf = (name: string): Facts<Pod> => ({
    subject: { ...PODS, namespace: 'default', name },
    nowMs: realClock.now(),
    object: node.client.objects(Pod).find(({ metadata }) => metadata.name === name),
    isGone: false,
    events: node.client
      .objects(Event)
      .filter(({ involvedObject }) => involvedObject.name === name)
      .toReversed(),
    node: node.client.objects(Node)[0],
  });
  const textOf = (facts: Facts) => {
    const found = explain(facts);
    return found === undefined ? '' : `${found.cause}: ${renderExplanation(found)}`;
  };
  const answers = (name: string, wanted: RegExp) =>
    eventually(`the answer about ${name}`, () => {
      assert.match(textOf(factsOf(name)), wanted);
      return must(factsOf(name).object);
    });
  /**
   * Deletes and recreates a pod, because most pod fields cannot be edited. Then waits until `why` reports no
   * problem with the pod.
   */
  const recreate = async (...words: Parameters<typeof testPod>) => {
    await node.client.delete(Pod, named(words[0]), { gracePeriodSeconds: 0 });
    return run(...words);
  };
  const named = (name: string) => ({ name, namespace: 'default' });
  const run = async (...words: Parameters<typeof testPod>) => {
    await node.client.create(Pod, testPod(...words));
    return answers(words[0], /^$/);
  };

  test('names a frozen pod, until it is thawed or the event is old', async () => {
    await run('cold');
    const facts = factsOf('cold');
    const event = (reason: string, agoMs: number): Event => ({
      ...must(facts.events[0]),
      type: reason === 'Frozen' ? 'Warning' : 'Normal',
      reason,
      count: 2,
      lastTimestamp: new Date(facts.nowMs - agoMs).toISOString(),
    });

    assert.match(textOf({ ...facts, events: [event('Frozen', 5000)] }), /^frozen: Pod cold is frozen/);
    assert.equal(textOf({ ...facts, events: [event('Thawed', 0), event('Frozen', 5000)] }), '');
    assert.equal(textOf({ ...facts, events: [event('Frozen', 70_000)] }), '');
  });

  test('names the missing image, ConfigMap key or Secret that blocks a container, and suggests a fix', async () => {
    await node.client.create(ConfigMap, { metadata: { name: 'few', namespace: 'default' }, data: {} });
    const env = [{ name: 'A', valueFrom: { configMapKeyRef: { name: 'few', key: 'a' } } }];
    const cases = [
      [testPod('image', {}, { image: 'absent:1' }), /^image: .*"absent:1"\.\n.*not found ␛\[2J\nNext: Check/],
      [
        testPod('key', {}, { env }),
        /^configmap: .*key a, which is missing from ConfigMap few[^]*edit configmap few`/,
      ],
      [
        testPod(
          'mount',
          { volumes: [{ name: 'v', secret: { secretName: 'a b' } }] },
          { volumeMounts: [{ name: 'v', mountPath: '/v' }] },
        ),
        /^secret: .*\n {2}event FailedMount.*\n.*create secret generic 'a b' /,
      ],
      [testPod('class', { runtimeClassName: 'none' }), /^sandbox: .*\n.*RuntimeClass "none" not found/],
      [testPod('gate', { readinessGates: [{ conditionType: 'lb' }] }), /^readiness-gate: .*\n.*"lb"/],
      [testPod('big', {}, { resources: { requests: { cpu: '99' } } }), /^refused: .*\n {2}status OutOfcpu/],
      [testPod('late', { activeDeadlineSeconds: 0 }), /^deadline: /],
      [testPod('job', { restartPolicy: 'Never' }), /^completed: /],
    ] as const;
    for (const [pod] of cases) await node.client.create(Pod, pod);
    for (const [pod, wanted] of cases) await answers(must(pod.metadata.name), wanted);
    assert.match(
      textOf({ ...factsOf('image'), isGone: true }),
      /^deleted: .*\n {2}before that: .* cannot get its image/,
    );

    await node.client.patch(ConfigMap, named('few'), { data: { a: 'b' } }, { type: 'merge' });
    await node.client.create(Secret, { metadata: named('a b') });
    await node.client.create(RuntimeClass, { metadata: { name: 'none' }, handler: 'runc' });
    const { status, ...gate } = must(factsOf('gate').object);
    const conditions = [...(status?.conditions ?? []), { type: 'lb', status: 'True' }];
    await node.client.updateStatus(Pod, { ...gate, status: { ...status, conditions } });
    await recreate('image');
    await recreate('big', {}, { resources: { requests: { cpu: '1m' } } });
    await recreate('late', { activeDeadlineSeconds: 600 });
    for (const name of ['key', 'mount', 'class', 'gate']) await answers(name, /^$/);
  });

  test('a probe that ends a pod is the cause, and a container that never started has not crashed', async (t) => {
    await node.client.create(Pod, testPod('never', {}, { image: 'absent:1' }));
    await answers('never', /^image: /);
    const remove = node.client.delete.bind(node.client);
    t.mock.method(node.client, 'delete', async () => undefined); // keeps the pod's final status readable
    await remove(Pod, named('never'), { gracePeriodSeconds: 1 });
    await eventually('it has failed', () => factsOf('never').object?.status?.phase === 'Failed');
    assert.match(textOf({ ...factsOf('never'), isGone: true }), /before that: .* never started/);

    const livenessProbe = { exec: { command: ['false'] }, periodSeconds: 0.1 };
    const pod = testPod('probed', { restartPolicy: 'Never' }, { livenessProbe });
    const annotations = { 'hollow.kubelab.dev/run-seconds': '1000' };
    await node.client.create(Pod, { ...pod, metadata: { ...pod.metadata, annotations } });
    await answers('probed', /^$/);
    t.mock.method(runtime, 'stopContainer', async (id: string) => runtime.exit(id, 137));
    t.mock.method(runtime, 'execSync', async () => ({ exitCode: 1, output: '', timedOut: false }));
    Object.assign(runtime, { isHollow: false }); // probes always succeed on a hollow node
    t.after(() => Object.assign(runtime, { isHollow: true }));
    await answers('probed', /^probe: .*failed its liveness probe/);
  });

  test('a failing init container is reported as the cause, not the containers that wait for it', async () => {
    const pod = testPod('init', { initContainers: [{ name: 'setup', image: 'busybox:test' }] });
    const annotations = { 'hollow.kubelab.dev/exit-code': '7' };
    await node.client.create(Pod, { ...pod, metadata: { ...pod.metadata, annotations } });
    await answers(
      'init',
      /^crash: Init container setup of pod init exited with code 7[^]*-c setup --previous`/,
    );
    await recreate('init', pod.spec);
  });

  test('each kind of kubelet eviction has its own explanation', async () => {
    const limits = { 'ephemeral-storage': '1Ki' };
    const model = await run('model', {}, { resources: { limits } });
    const usage = { memoryBytes: 0, diskBytes: 0, processCount: 0, containers: new Map() };
    const short = (signal: Signal) => {
      const threshold = { signal, value: { amount: 100 }, graceMs: 0 };
      return evictionMessage(model, { threshold, measured: { available: 1, capacity: 1000 } }, usage);
    };
    const written = { volumeBytes: new Map(), containerBytes: new Map([['web', 2048]]) };
    const cases = [
      [short('memory.available'), /^node-pressure: .*short of memory[^]*raise `resources.requests.memory`/],
      [short('nodefs.available'), /^node-pressure: .*disk was nearly full[^]*request `ephemeral-storage`/],
      [short('nodefs.inodesFree'), /^node-pressure: .*short of inodes[^]*a higher priority/],
      [short('pid.available'), /^node-pressure: .*short of process IDs[^]*a higher priority/],
      [pressureRefusal(model, new Set(['DiskPressure']), true), /^node-pressure: .*rejected by its node/],
      [storageProblem(model, written), /^storage-limit: .*files and logs/],
    ] as const;
    for (const [index, [message, wanted]] of cases.entries()) {
      const name = `evicted-${index}`;
      node.kubelet.pods.evict(await run(name), { reason: 'Evicted', message: must(message) }, 0);
      await answers(name, wanted);
      await eventually('its event', () => factsOf(name).events.some(({ reason }) => reason === 'Evicted'));
      assert.match(textOf({ ...factsOf(name), object: undefined, isGone: true }), wanted);
    }
    // Check that the advice works: once the pod has a resource request or a priority, a pod with lower usage
    // is evicted in its place.
    const requesting = (name: string) => testPod('big', {}, { resources: { requests: { [name]: '1Ki' } } });
    const steps = [
      ['memory.available', requesting('memory')],
      ['nodefs.available', requesting('ephemeral-storage')],
      ['nodefs.inodesFree', testPod('big', { priority: 1 })],
      ['pid.available', testPod('big', { priority: 1 })],
    ] as const;
    for (const [signal, fixed] of steps) {
      const small = { ...model, spec: testPod('small').spec };
      const isSpared = ({ spec }: typeof fixed) =>
        rankForEviction([{ ...model, spec }, small], signal, (pod) => {
          const used = pod === small ? 1 : 1000;
          return { ...usage, memoryBytes: used, diskBytes: used, processCount: used };
        })[0] === small;
      assert.deepEqual([isSpared(testPod('big')), isSpared(fixed)], [false, true], signal);
    }
    // Simulate the end of the node pressure, and raise the pod's ephemeral storage limit.
    assert.equal(pressureRefusal(model, new Set(), true), undefined);
    const raised = await recreate('model', {}, { resources: { limits: { 'ephemeral-storage': '4Ki' } } });
    assert.equal(storageProblem(raised, written), undefined);
  });

  test('a resize that the runtime rejects is reported as a problem until the pod is resized again', async (t) => {
    const limited = (memory: string) => ({ resources: { requests: { memory }, limits: { memory } } });
    const resize = (memory: string) =>
      node.client.mutate(Pod, 'default/shrunk', ({ spec }) => {
        Object.assign(must(spec.containers[0]), limited(memory));
      });
    await run('shrunk', {}, limited('64Mi'));
    const update = t.mock.method(runtime, 'updateContainerResources', () =>
      Promise.reject(new Error('busy')),
    );
    resize('8Mi');
    await answers('shrunk', /^resize: The resize of Pod shrunk has failed\.\n.*busy/i);
    update.mock.restore();
    resize('32Mi');
    await answers('shrunk', /^$/);
  });

  test("a CronJob's missed start is reported even without an event, but not after startingDeadlineSeconds is edited", () => {
    const at = (time: string, spec: object, editedAt = '00:00:00') => {
      const day = (clock: string) => `2026-01-01T${clock}Z`;
      const metadata = { name: 'x', uid: 'x', resourceVersion: '1', creationTimestamp: day('00:00:00') };
      const object = {
        metadata: { ...metadata, managedFields: [{ time: day(editedAt) }] },
        spec: { schedule: '0 * * * *', ...spec },
        status: { lastScheduleTime: day('01:00:00') },
      };
      const subject = { ...PODS, group: 'batch', kind: 'CronJob', namespace: 'default', name: 'x' };
      return textOf({ subject, object, events: [], isGone: false, nowMs: Date.parse(day(time)) });
    };
    assert.match(
      at('02:30:00', { startingDeadlineSeconds: 10 }),
      /^deadline: [^]*missed: 2026-01-01T02:00:00Z/,
    );
    assert.equal(at('02:00:10', { startingDeadlineSeconds: 10 }), '');
    assert.equal(at('02:30:00', { startingDeadlineSeconds: 3600 }), '');
    assert.equal(at('02:30:00', { startingDeadlineSeconds: 10 }, '02:20:00'), '');
    assert.equal(at('02:30:00', {}), '');
  });

  test('a preempting pod is reported as waiting for its victims, and the advice is to wait', async () => {
    const pod = await run('urgent');
    const status = { nominatedNodeName: 'node-1', conditions: [{ type: 'PodScheduled', status: 'False' }] };
    const object = { ...pod, spec: { containers: pod.spec.containers }, status };
    assert.match(
      textOf({ ...factsOf('urgent'), object }),
      /^starting: .*preempted on node node-1[^]*Next: Wait\./,
    );
  });

  test('node pressure is reported only while it lasts', () => {
    const healthy = must(node.client.objects(Node)[0]);
    const facts = { ...factsOf('none'), subject: { ...NODES, namespace: undefined, name: 'node-1' } };
    for (const pressure of ['MemoryPressure', 'DiskPressure', 'PIDPressure']) {
      const conditions = healthy.status?.conditions?.map((each) =>
        each.type === pressure ? { ...each, status: 'True' } : each,
      );
      const object = { ...healthy, status: { conditions } };
      assert.match(
        textOf({ ...facts, object }),
        new RegExp(`^node-pressure: .*\\n {2}condition ${pressure}=True`),
      );
    }
    assert.equal(diagnose({ ...facts, object: healthy }).outcome, 'healthy');
  });

  test('an explanation has at most two sentences, regardless of the length of the dependency chain', () => {
    const about = (kind: string, group: string, object: object | undefined, awaited?: Facts): Facts => ({
      ...factsOf('none'),
      subject: { ...PODS, group, kind, namespace: 'default', name: 'x' },
      object: object && {
        metadata: { name: 'x', uid: 'x', resourceVersion: '1', creationTimestamp: '' },
        ...object,
      },
      awaited,
    });
    const pod = about('Pod', '', { spec: {} }, about('PersistentVolumeClaim', '', undefined));
    assert.match(
      textOf(about('Deployment', 'apps', { spec: { replicas: 1 } }, pod)),
      /^claim: Deployment x is waiting for a pod\. PersistentVolumeClaim x does not exist\.\n.*\n {2}Pod x is waiting for a volume\.\n/,
    );
  });

  test('kubelab why reports whether a Terminating pod is waiting for its node, its containers or a finalizer', async () => {
    const pod = await run('leaving');
    const facts = factsOf('leaving');
    const leaving = (metadata: object, conditions: PodCondition[] = []): Facts<Pod> => ({
      ...facts,
      object: {
        ...pod,
        metadata: { ...pod.metadata, deletionTimestamp: '2026-01-01T00:00:00Z', ...metadata },
        status: { conditions },
      },
    });
    const graceful = { deletionGracePeriodSeconds: 30 };
    assert.match(textOf(leaving(graceful)), /^ending: .*have 30 s to exit/);
    assert.match(
      textOf(leaving({ finalizers: ['orphan', 'a/b'] })),
      /^finalizer: .* a\/b [^]*finalizers\/1"/,
    );
    const silent = { ...must(facts.node), status: { conditions: [{ type: 'Ready', status: 'Unknown' }] } };
    assert.match(textOf({ ...leaving(graceful), node: silent }), /^node: .* only its kubelet can confirm/);
    assert.match(textOf({ ...facts, node: silent }), /^node: .*not ready[^]*`kubelab start node-1`/);
    const causes = ['PreemptionByScheduler', 'DeletionByDeviceTaintManager', 'DeletionByPodGC'].map(
      (reason) => explain(leaving(graceful, [{ type: 'DisruptionTarget', status: 'True', reason }]))?.cause,
    );
    assert.deepEqual(causes, ['preemption', 'device-taint', 'node-deleted']);
    await recreate('leaving');
  });

  test('suggests adding a toleration or removing the taint for a pod evicted by a device taint', async (t) => {
    const causeOfEviction = async (taints: DeviceTaint[], tolerations: DeviceToleration[]) => {
      const { client, events, quiet, stop } = await startHarness((deps) => [
        deviceTaintEvictionController(deps),
      ]);
      t.after(stop);
      const place = { driver: 'gpu.example.com', pool: 'n' };
      const pod = testPod('user', { resourceClaims: [{ name: 'gpu', resourceClaimName: 'gpu' }] });
      client.seed(Pod, { ...pod, metadata: { ...pod.metadata, uid: 'user' } });
      client.seed(ResourceClaim, {
        metadata: named('gpu'),
        spec: { devices: {} },
        status: {
          allocation: { devices: { results: [{ ...place, request: 'r', device: 'a', tolerations }] } },
          reservedFor: [{ resource: 'pods', name: 'user', uid: 'user' }],
        },
      });
      const pool = { name: place.pool, generation: 1, resourceSliceCount: 1 };
      await client.create(ResourceSlice, {
        metadata: { name: 'gpus' },
        spec: { driver: place.driver, nodeName: 'n', pool, devices: [{ name: 'a', taints }] },
      });
      await quiet();
      if (client.objects(Pod).length > 0) return undefined;
      const seen = events.map(({ reason, message }) => ({
        ...must(node.client.objects(Event)[0]),
        reason,
        message,
      }));
      return explain({ ...factsOf('user'), isGone: true, events: seen })?.cause ?? 'unexplained';
    };
    const taint: DeviceTaint = { key: 'broken', effect: 'NoExecute', timeAdded: '2000-01-01T00:00:00Z' };
    assert.equal(await causeOfEviction([taint], []), 'device-taint');
    assert.equal(
      await causeOfEviction([taint], [{ key: 'broken', operator: 'Exists', effect: 'NoExecute' }]),
      undefined,
    );
    assert.equal(await causeOfEviction([], []), undefined);
  });

  // This test runs last, because it replaces the kubelet.
  test('for a pod terminated by a node shutdown, the advice is to start the node and recreate the pod', async () => {
    await node.stop();
    node = await startTestKubelet();
    await run('victim');
    await node.kubelet.shutDown({ totalMs: 2000, criticalMs: 0 });
    await answers('victim', /^node-shutdown: [^]*`kubelab start`/);
    await node.stop();
    node = await startTestKubelet({ client: node.client });
    await recreate('victim');
  });
});
