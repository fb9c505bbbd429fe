import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type PodStatusInput, podStatus } from './pod-status.ts';
import type { ContainerRecord } from './runtime.ts';
import type { PodObject, PodSnapshot, PodStatus } from './types.ts';

const identity = { name: 'p', namespace: 'default', uid: 'u' };
const NOW = Date.UTC(2026, 0, 1);

function pod(spec: Partial<PodObject['spec']> = {}): PodObject {
  return {
    metadata: { ...identity, resourceVersion: '1', creationTimestamp: '', generation: 1 },
    spec: { restartPolicy: 'Always', containers: [{ name: 'a', image: 'i' }], ...spec },
  };
}

function run(
  name: string,
  state: ContainerRecord['state'],
  more: Partial<ContainerRecord> = {},
): ContainerRecord {
  return {
    id: `${name}${more.attempt ?? 0}`,
    pod: identity,
    name,
    attempt: 0,
    sandboxId: 's0',
    hash: '',
    state,
    image: 'i',
    imageId: 'docker://sha256:1',
    tty: false,
    createdAtMs: NOW,
    startedAtMs: NOW,
    ...(state === 'exited' ? { exitCode: 0, finishedAtMs: NOW } : {}),
    ...more,
  };
}

const sandbox = { id: 's0', pod: identity, attempt: 0, isReady: true, createdAtMs: 0, ip: '10.0.0.2' };
const withRuns = (...containers: ContainerRecord[]): PodSnapshot => ({ sandboxes: [sandbox], containers });

function status(input: Partial<PodStatusInput> = {}): PodStatus {
  return podStatus({
    pod: pod(),
    snapshot: { sandboxes: [], containers: [] },
    probes: { startup: () => 'passed', liveness: () => 'passed', isReady: () => true },
    previous: undefined,
    waiting: new Map(),
    terminationMessages: new Map(),
    nowMs: NOW,
    hostIp: '192.0.2.1',
    qosClass: 'BestEffort',
    scheme: 'docker',
    isFinished: false,
    failure: undefined,
    ...input,
  });
}

const two = {
  containers: [
    { name: 'a', image: 'i' },
    { name: 'b', image: 'i' },
  ],
};
const crash = { exitCode: 1 };

const phases: [string, Partial<PodStatusInput>, string][] = [
  ['nothing runs yet', {}, 'Pending'],
  ['all run', { snapshot: withRuns(run('a', 'running')) }, 'Running'],
  ['one of two was never started', { pod: pod(two), snapshot: withRuns(run('a', 'running')) }, 'Pending'],
  [
    'a crash loop counts as running',
    {
      snapshot: withRuns(run('a', 'exited', crash)),
      waiting: new Map([['a', { reason: 'CrashLoopBackOff' }]]),
    },
    'Running',
  ],
  [
    'a crash under OnFailure',
    { pod: pod({ restartPolicy: 'OnFailure' }), snapshot: withRuns(run('a', 'exited', crash)) },
    'Running',
  ],
  [
    'a success under OnFailure',
    { isFinished: true, pod: pod({ restartPolicy: 'OnFailure' }), snapshot: withRuns(run('a', 'exited')) },
    'Succeeded',
  ],
  [
    'a success under Never',
    { isFinished: true, pod: pod({ restartPolicy: 'Never' }), snapshot: withRuns(run('a', 'exited')) },
    'Succeeded',
  ],
  [
    'a failure under Never',
    { isFinished: true, pod: pod({ restartPolicy: 'Never' }), snapshot: withRuns(run('a', 'exited', crash)) },
    'Failed',
  ],
  [
    'an init container runs',
    { pod: pod({ initContainers: [{ name: 'i' }] }), snapshot: withRuns(run('i', 'running')) },
    'Pending',
  ],
  [
    'an init container failed permanently',
    {
      isFinished: true,
      pod: pod({ restartPolicy: 'Never', initContainers: [{ name: 'i' }] }),
      snapshot: withRuns(run('i', 'exited', crash)),
    },
    'Failed',
  ],
  [
    'a deleted pod whose container succeeded',
    { snapshot: withRuns(run('a', 'exited')), isFinished: true },
    'Succeeded',
  ],
  [
    'a deleted pod whose container was killed',
    { snapshot: withRuns(run('a', 'exited', { exitCode: 137 })), isFinished: true },
    'Failed',
  ],
  [
    'one succeeded and the other failed under OnFailure',
    {
      pod: pod({ ...two, restartPolicy: 'OnFailure' }),
      snapshot: withRuns(run('a', 'exited'), run('b', 'exited', crash)),
    },
    'Running',
  ],
  [
    'one failed permanently and the other is still running',
    {
      pod: pod({ ...two, restartPolicy: 'Never' }),
      snapshot: withRuns(run('a', 'exited', crash), run('b', 'running')),
    },
    'Running',
  ],
  [
    'a sidecar has not started yet',
    {
      pod: pod({ initContainers: [{ name: 's', restartPolicy: 'Always' }] }),
      snapshot: withRuns(run('s', 'running')),
      probes: { startup: () => 'pending', liveness: () => 'passed', isReady: () => false },
    },
    'Pending',
  ],
  [
    'a sidecar is restarted beside running containers',
    {
      pod: pod({ initContainers: [{ name: 's', restartPolicy: 'Always' }] }),
      snapshot: withRuns(run('s', 'exited', crash), run('a', 'running')),
      waiting: new Map([['s', { reason: 'CrashLoopBackOff' }]]),
    },
    'Running',
  ],
  ['rejected by the node', { isFinished: true, failure: { reason: 'OutOfcpu', message: 'm' } }, 'Failed'],
  [
    'STATUS-6 the deadline has passed, but a container still runs',
    {
      previous: { phase: 'Running' },
      snapshot: withRuns(run('a', 'running')),
      failure: { reason: 'DeadlineExceeded', message: 'm' },
    },
    'Running',
  ],
  [
    'preempted, and exited with 0',
    {
      isFinished: true,
      snapshot: withRuns(run('a', 'exited')),
      failure: { reason: 'Preempting', message: 'm' },
    },
    'Failed',
  ],
  [
    'STATUS-1 a terminal phase stays',
    { previous: { phase: 'Succeeded' }, snapshot: withRuns(run('a', 'running')) },
    'Succeeded',
  ],
];

for (const [title, input, want] of phases) {
  test(`the pod phase is ${want} in this case: ${title}`, () => assert.equal(status(input).phase, want));
}

test('containers that have not started are ContainerCreating, or PodInitializing if there are init containers', () => {
  assert.deepEqual(status().containerStatuses?.[0]?.state, { waiting: { reason: 'ContainerCreating' } });
  const behind = status({ pod: pod({ initContainers: [{ name: 'i' }] }) });
  assert.deepEqual(behind.containerStatuses?.[0]?.state, { waiting: { reason: 'PodInitializing' } });
  assert.deepEqual(
    behind.conditions?.find(({ type }) => type === 'Initialized'),
    {
      type: 'Initialized',
      status: 'False',
      reason: 'ContainersNotInitialized',
      message: 'containers with incomplete status: [i]',
      lastTransitionTime: '2026-01-01T00:00:00Z',
      observedGeneration: 1,
    },
  );
});

test('a container that is waiting to restart shows the reason and its last termination state', () => {
  const snapshot = withRuns(run('a', 'exited', { attempt: 2, exitCode: 137, oomKilled: true }));
  const waiting = new Map([['a', { reason: 'CrashLoopBackOff', message: 'm' }]]);
  const container = status({ snapshot, waiting }).containerStatuses?.[0];
  assert.deepEqual(container?.state, { waiting: { reason: 'CrashLoopBackOff', message: 'm' } });
  assert.equal(container?.lastState?.terminated?.reason, 'OOMKilled');
  assert.equal(container?.restartCount, 2);
  assert.equal(container?.ready, false);
});

test('the previous run is reported as lastState, with its message', () => {
  const snapshot = withRuns(run('a', 'running', { attempt: 1 }), run('a', 'exited', crash));
  const container = status({ snapshot, terminationMessages: new Map([['a0', 'bye']]) })
    .containerStatuses?.[0];
  assert.deepEqual(container?.lastState?.terminated, {
    exitCode: 1,
    reason: 'Error',
    message: 'bye',
    startedAt: '2026-01-01T00:00:00Z',
    finishedAt: '2026-01-01T00:00:00Z',
    containerID: 'docker://a0',
  });
  assert.ok(container?.state?.running !== undefined);
});

test('lastState is taken from the previous pod status if the runtime no longer lists the exited container', () => {
  const previous: PodStatus = status({ snapshot: withRuns(run('a', 'exited', { exitCode: 255 })) });
  const container = status({ previous, snapshot: withRuns(run('a', 'running', { attempt: 1 })) })
    .containerStatuses?.[0];
  assert.equal(container?.lastState?.terminated?.exitCode, 255);
});

test('a container of a terminated pod is ContainerStatusUnknown if its exit was not observed', () => {
  const previous: PodStatus = status({ snapshot: withRuns(run('a', 'running')) });
  const container = status({ previous, isFinished: true }).containerStatuses?.[0];
  assert.deepEqual(
    [container?.state?.terminated?.reason, container?.state?.terminated?.exitCode],
    ['ContainerStatusUnknown', 137],
  );
});

test('a finished pod reports no running container, even if the runtime still lists one', () => {
  const finished = status({ snapshot: withRuns(run('a', 'running')), isFinished: true });
  const container = finished.containerStatuses?.[0];
  assert.deepEqual([container?.state?.terminated?.exitCode, container?.ready], [137, false]);
});

test('STATUS-2 a condition keeps its transition time until its status changes', () => {
  const first = status({ snapshot: withRuns(run('a', 'running')) });
  const laterMs = NOW + 60_000;
  const same = status({ snapshot: withRuns(run('a', 'running')), previous: first, nowMs: laterMs });
  const ready = (from: PodStatus) => from.conditions?.find(({ type }) => type === 'Ready');
  assert.equal(ready(same)?.lastTransitionTime, '2026-01-01T00:00:00Z');
  const changed = status({
    snapshot: withRuns(run('a', 'running')),
    previous: same,
    nowMs: laterMs,
    probes: { startup: () => 'passed', liveness: () => 'passed', isReady: () => false },
  });
  assert.equal(ready(changed)?.lastTransitionTime, '2026-01-01T00:01:00Z');
  assert.equal(ready(changed)?.message, 'containers with unready status: [a]');
});

test('readiness gates block Ready, and conditions set by others are kept', () => {
  const gated = pod({ readinessGates: [{ conditionType: 'example.com/lb' }] });
  const snapshot = withRuns(run('a', 'running'));
  const closed = status({ pod: gated, snapshot });
  const ready = (from: PodStatus) => from.conditions?.find(({ type }) => type === 'Ready');
  assert.equal(ready(closed)?.reason, 'ReadinessGatesNotReady');
  const open = status({
    pod: gated,
    snapshot,
    previous: { conditions: [{ type: 'example.com/lb', status: 'True' }] },
  });
  assert.equal(ready(open)?.status, 'True');
  assert.ok(open.conditions?.some(({ type }) => type === 'example.com/lb'));
});

test('a pod on the host network has the address of its node', () => {
  const snapshot = { sandboxes: [{ ...sandbox, ip: '' }], containers: [run('a', 'running')] };
  assert.equal(status({ pod: pod({ hostNetwork: true }), snapshot }).podIP, '192.0.2.1');
});

test('a start failure is reported with the runtime-specific reason and a truncated message', () => {
  const snapshot = withRuns(run('a', 'exited', { error: 'no such file', exitCode: 128 }));
  const ended = (more: Partial<PodStatusInput>) =>
    status({ pod: pod({ restartPolicy: 'Never' }), snapshot, ...more }).containerStatuses?.[0]?.state
      ?.terminated;
  assert.equal(ended({ scheme: 'containerd' })?.reason, 'StartError');
  assert.equal(ended({ scheme: 'docker' })?.reason, 'ContainerCannotRun');
  const many = Array.from({ length: 12 }, (_, i) => ({ name: i === 0 ? 'a' : `a${i}` }));
  const terminationMessages = new Map([['a0', 'x'.repeat(4096)]]);
  assert.equal(
    ended({ pod: pod({ containers: many, restartPolicy: 'Never' }), terminationMessages })?.message?.length,
    1024,
  );
});

test('the status lists the mounts, and whether read-only ones are recursively read-only', () => {
  const volumeMounts = [
    { name: 'data', mountPath: '/data' },
    { name: 'conf', mountPath: '/etc/conf', readOnly: true },
  ];
  const { containerStatuses } = status({ pod: pod({ containers: [{ name: 'a', volumeMounts }] }) });
  assert.deepEqual(containerStatuses?.[0]?.volumeMounts, [
    { name: 'data', mountPath: '/data' },
    { name: 'conf', mountPath: '/etc/conf', readOnly: true, recursiveReadOnly: 'Disabled' },
  ]);
});

test('a mount is reported as recursively read-only if it asks for that and the runtime supports it', () => {
  const volumeMounts = ['Enabled', 'IfPossible', 'Disabled', undefined].map((recursiveReadOnly) => ({
    name: 'conf',
    mountPath: '/conf',
    readOnly: true,
    recursiveReadOnly,
  }));
  const reported = (hasRecursiveReadOnly: boolean) =>
    status({
      hasRecursiveReadOnly,
      pod: pod({ containers: [{ name: 'a', volumeMounts }] }),
    }).containerStatuses?.[0]?.volumeMounts?.map(({ recursiveReadOnly }) => recursiveReadOnly);
  assert.deepEqual(reported(true), ['Enabled', 'Enabled', 'Disabled', 'Disabled']);
  assert.deepEqual(reported(false), ['Disabled', 'Disabled', 'Disabled', 'Disabled']);
});

test('a finished pod terminates a container that never ran, unless it still waits for an init container', () => {
  const waiting = new Map([['a', { reason: 'CreateContainerConfigError' }]]);
  const plain = status({ waiting, isFinished: true });
  assert.equal(plain.phase, 'Failed');
  assert.equal(plain.containerStatuses?.[0]?.state?.terminated?.reason, 'ContainerStatusUnknown');
  assert.equal(plain.conditions?.find(({ type }) => type === 'Ready')?.reason, 'ContainersNotReady');
  const behind = status({ pod: pod({ initContainers: [{ name: 'i' }, { name: 'j' }] }), isFinished: true });
  assert.deepEqual(
    [...(behind.initContainerStatuses ?? []), ...(behind.containerStatuses ?? [])].map(
      ({ state }) => (state?.terminated ?? state?.waiting)?.reason,
    ),
    ['ContainerStatusUnknown', 'PodInitializing', 'PodInitializing'],
  );
});

test('statuses are sorted by name, and an exited container keeps its resources', () => {
  const resources = { requests: { cpu: '1' } };
  const { containerStatuses } = status({
    pod: pod({ containers: [{ name: 'z' }, { name: 'a', resources }] }),
    snapshot: withRuns(run('a', 'exited')),
  });
  assert.partialDeepStrictEqual(containerStatuses?.[0], {
    name: 'a',
    resources,
    allocatedResources: { cpu: '1' },
  });
});

test('a container that vanishes while it runs counts as one restart, or ends if it must not restart', () => {
  const previous = status({ snapshot: withRuns(run('a', 'running')) });
  const lost = status({ previous: status({ previous }) });
  assert.partialDeepStrictEqual(lost, {
    phase: 'Running',
    containerStatuses: [{ restartCount: 1, lastState: { terminated: { exitCode: 137 } } }],
  });
  const ended = status({ previous, pod: pod({ restartPolicy: 'Never' }) });
  assert.equal(ended.containerStatuses?.[0]?.state?.terminated?.exitCode, 137);
});

test('a container whose exit the runtime missed has the reason Unknown', () => {
  const snapshot = withRuns(run('a', 'exited', { isLost: true, exitCode: 255 }));
  const { containerStatuses } = status({ pod: pod({ restartPolicy: 'Never' }), snapshot });
  assert.equal(containerStatuses?.[0]?.state?.terminated?.reason, 'Unknown');
});
