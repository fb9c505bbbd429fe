import assert from 'node:assert/strict';
import { test } from 'node:test';
import { containerHash } from './names.ts';
import { planPod, type ProbeResults } from './plan-pod.ts';
import type { ContainerRecord } from './runtime.ts';
import type { ContainerSpec, PodObject, PodSnapshot, PodStatus } from './types.ts';

const identity = { name: 'p', namespace: 'default', uid: 'u' };
const image = 'busybox:1';

function pod(
  spec: Partial<PodObject['spec']> = {},
  metadata: Partial<PodObject['metadata']> = {},
): PodObject {
  return {
    metadata: { ...identity, resourceVersion: '1', creationTimestamp: '', ...metadata },
    spec: {
      restartPolicy: 'Always',
      containers: [
        { name: 'a', image },
        { name: 'b', image },
      ],
      ...spec,
    },
  };
}

function record(
  name: string,
  state: ContainerRecord['state'],
  more: Partial<ContainerRecord> = {},
): ContainerRecord {
  return {
    id: `${name}-${more.attempt ?? 0}`,
    pod: identity,
    name,
    attempt: 0,
    sandboxId: 's0',
    hash: containerHash({ name, image }),
    state,
    image,
    imageId: '',
    tty: false,
    createdAtMs: 0,
    startedAtMs: 1,
    ...(state === 'exited' ? { exitCode: 0, finishedAtMs: 2 } : {}),
    ...more,
  };
}

const ready = { id: 's0', pod: identity, attempt: 0, isReady: true, createdAtMs: 0, ip: '10.0.0.2' };
const dead = { ...ready, isReady: false, ip: '' };
const inSandbox = (...containers: ContainerRecord[]): PodSnapshot => ({ sandboxes: [ready], containers });

const healthy: ProbeResults = { startup: () => 'passed', liveness: () => 'passed', isReady: () => true };

interface Case {
  readonly title: string;
  readonly pod?: PodObject;
  readonly snapshot: PodSnapshot;
  readonly probes?: Partial<ProbeResults>;
  readonly previous?: PodStatus;
  readonly replaced?: ReadonlySet<string>;
  /**
   * The expected actions. `+name#attempt` starts a container, and `-name(reason)` kills one. `sandbox#n`
   * creates a sandbox, and `finished` means that the pod has finished.
   */
  readonly want: string;
}

const init = (...names: string[]): ContainerSpec[] => names.map((name) => ({ name, image }));
const sidecar: ContainerSpec = { name: 'side', image, restartPolicy: 'Always' };
const jobSpec = { restartPolicy: 'Never' };

const cases: Case[] = [
  {
    title: 'a new pod gets a sandbox and all its containers',
    snapshot: { sandboxes: [], containers: [] },
    want: 'sandbox#0 +a#0 +b#0',
  },
  {
    title: 'POD-2 a container that matches its spec is left alone',
    snapshot: inSandbox(record('a', 'running'), record('b', 'running')),
    want: '',
  },
  {
    title: 'a container that is missing is started',
    snapshot: inSandbox(record('a', 'running')),
    want: '+b#0',
  },
  {
    title: 'an exited container is restarted with the next attempt number',
    snapshot: inSandbox(record('a', 'exited', { attempt: 3 }), record('b', 'running')),
    want: '+a#4',
  },
  {
    title: 'OnFailure restarts only failed containers',
    pod: pod({ restartPolicy: 'OnFailure' }),
    snapshot: inSandbox(record('a', 'exited'), record('b', 'exited', { exitCode: 2 })),
    want: '+b#1',
  },
  {
    title: 'Never restarts nothing, and the pod is finished when all containers have exited',
    pod: pod(jobSpec),
    snapshot: inSandbox(record('a', 'exited'), record('b', 'exited', { exitCode: 2 })),
    want: 'finished',
  },
  {
    title: 'with Never, the pod is not finished while a container is running',
    pod: pod(jobSpec),
    snapshot: inSandbox(record('a', 'exited'), record('b', 'running')),
    want: '',
  },
  {
    title: 'POD-1 only the first init container starts at first',
    pod: pod({ initContainers: init('i', 'j') }),
    snapshot: { sandboxes: [], containers: [] },
    want: 'sandbox#0 +i#0',
  },
  {
    title: 'POD-1 the next init container waits for the one before',
    pod: pod({ initContainers: init('i', 'j') }),
    snapshot: inSandbox(record('i', 'running')),
    want: '',
  },
  {
    title: 'POD-1 a successful init container lets the next one start',
    pod: pod({ initContainers: init('i', 'j') }),
    snapshot: inSandbox(record('i', 'exited')),
    want: '+j#0',
  },
  {
    title: 'POD-1 regular containers start when all init containers have succeeded',
    pod: pod({ initContainers: init('i', 'j') }),
    snapshot: inSandbox(record('i', 'exited'), record('j', 'exited')),
    want: '+a#0 +b#0',
  },
  {
    title: 'a failed init container is restarted',
    pod: pod({ initContainers: init('i') }),
    snapshot: inSandbox(record('i', 'exited', { exitCode: 1 })),
    want: '+i#1',
  },
  {
    title: 'a failed init container fails a pod that never restarts',
    pod: pod({ ...jobSpec, initContainers: init('i') }),
    snapshot: inSandbox(record('i', 'exited', { exitCode: 1 })),
    want: 'finished',
  },
  {
    title: 'a removed init container is not rerun once regular containers have run',
    pod: pod({ initContainers: init('i') }),
    snapshot: inSandbox(record('a', 'running'), record('b', 'running')),
    want: '',
  },
  {
    title: 'a running sidecar lets the other containers start',
    pod: pod({ initContainers: [sidecar] }),
    snapshot: inSandbox(record('side', 'running')),
    want: '+a#0 +b#0',
  },
  {
    title: 'POD-1 a sidecar that has not started blocks the other containers',
    pod: pod({ initContainers: [sidecar] }),
    snapshot: inSandbox(record('side', 'running')),
    probes: { startup: () => 'pending' },
    want: '',
  },
  {
    title: 'an exited sidecar is restarted while other containers run',
    pod: pod({ initContainers: [sidecar] }),
    snapshot: inSandbox(record('side', 'exited'), record('a', 'running'), record('b', 'running')),
    want: '+side#1',
  },
  {
    title: 'sidecars do not keep a finished job alive',
    pod: pod({ ...jobSpec, initContainers: [sidecar] }),
    snapshot: inSandbox(record('side', 'running'), record('a', 'exited'), record('b', 'exited')),
    want: 'finished',
  },
  {
    title: 'a changed image restarts the container',
    snapshot: inSandbox(record('a', 'running', { hash: 'old' }), record('b', 'running')),
    want: '-a(changed) +a#1',
  },
  {
    title: 'POD-4 a failed liveness probe restarts the container',
    snapshot: inSandbox(record('a', 'running'), record('b', 'running')),
    probes: { liveness: (id) => (id === 'b-0' ? 'failed' : 'passed') },
    want: '-b(liveness) +b#1',
  },
  {
    title: 'a failed startup probe restarts the container',
    snapshot: inSandbox(record('a', 'running'), record('b', 'running')),
    probes: { startup: (id) => (id === 'a-0' ? 'failed' : 'passed') },
    want: '-a(startup) +a#1',
  },
  {
    title: 'a dead sandbox is replaced and all containers restart',
    snapshot: {
      sandboxes: [dead],
      containers: [record('a', 'exited', { exitCode: 255 }), record('b', 'exited', { exitCode: 255 })],
    },
    want: 'sandbox#1 +a#1 +b#1',
  },
  {
    title: 'a dead sandbox finishes a pod that never restarts',
    pod: pod(jobSpec),
    snapshot: {
      sandboxes: [dead],
      containers: [record('a', 'exited', { exitCode: 255 }), record('b', 'exited')],
    },
    want: 'finished',
  },
  {
    title: 'attempts are counted from the status if the runtime has lost the container',
    snapshot: { sandboxes: [], containers: [] },
    previous: {
      containerStatuses: [
        { name: 'a', image, imageID: '', ready: true, restartCount: 4, containerID: 'docker://x' },
        { name: 'b', image, imageID: '', ready: false, restartCount: 0 },
      ],
    },
    want: 'sandbox#0 +a#5 +b#0',
  },
  {
    title: 'a job that has terminated according to its status is not run again',
    pod: pod({ ...jobSpec, containers: [{ name: 'a', image }] }),
    snapshot: { sandboxes: [], containers: [] },
    previous: {
      containerStatuses: [
        {
          name: 'a',
          image,
          imageID: '',
          ready: false,
          restartCount: 0,
          containerID: 'docker://x',
          state: { terminated: { exitCode: 0 } },
        },
      ],
    },
    want: 'finished',
  },
  {
    title: 'with Never, a failed probe stops the container without a restart',
    pod: pod(jobSpec),
    snapshot: inSandbox(record('a', 'running'), record('b', 'running')),
    probes: { liveness: (id) => (id === 'b-0' ? 'failed' : 'passed') },
    want: '-b(liveness)',
  },
  {
    title: 'with Never, a failed probe of the last container stops the pod',
    pod: pod(jobSpec),
    snapshot: inSandbox(record('a', 'exited'), record('b', 'running')),
    probes: { liveness: () => 'failed' },
    want: 'finished',
  },
  {
    title: 'containers that outlive their sandbox restart in a new one',
    snapshot: { sandboxes: [dead], containers: [record('a', 'running'), record('b', 'running')] },
    want: 'sandbox#1 +a#1 +b#1',
  },
  {
    title: 'a pod that never restarts is finished if it loses its sandbox while it initializes',
    pod: pod({ ...jobSpec, initContainers: init('i') }),
    snapshot: { sandboxes: [dead], containers: [record('i', 'exited', { exitCode: 255 })] },
    want: 'finished',
  },
  {
    title: 'completed regular and debug containers do not run again in a new sandbox',
    pod: pod({ restartPolicy: 'OnFailure', ephemeralContainers: init('debug') }),
    snapshot: inSandbox(
      record('a', 'running'),
      record('b', 'exited', { sandboxId: 'old' }),
      record('debug', 'exited', { sandboxId: 'old' }),
    ),
    want: '',
  },
  {
    title: 'a sidecar that crashes after a later init container has started does not block the pod',
    pod: pod({ initContainers: [sidecar, ...init('i')] }),
    snapshot: inSandbox(record('side', 'exited'), record('i', 'exited')),
    want: '+side#1 +a#0 +b#0',
  },
  {
    title: 'if all containers have exited, the sidecar restarts first',
    pod: pod({ initContainers: [sidecar] }),
    snapshot: inSandbox(record('side', 'exited'), record('a', 'exited'), record('b', 'exited')),
    want: '+side#1',
  },
  {
    title: 'POD-3 nothing starts in a pod that is being deleted',
    pod: pod({}, { deletionTimestamp: '2026-01-01T00:00:00Z' }),
    snapshot: { sandboxes: [], containers: [] },
    want: '',
  },
  {
    title: 'a new pod that never restarts still starts once',
    pod: pod(jobSpec),
    snapshot: { sandboxes: [], containers: [] },
    want: 'sandbox#0 +a#0 +b#0',
  },
  {
    title: 'a pod that never restarts is finished if it loses its sandbox while its containers run',
    pod: pod(jobSpec),
    snapshot: { sandboxes: [dead], containers: [record('a', 'running'), record('b', 'running')] },
    want: 'finished',
  },
  {
    title: 'with OnFailure, a new sandbox gets the interrupted containers, but not the completed ones',
    pod: pod({ restartPolicy: 'OnFailure' }),
    snapshot: { sandboxes: [dead], containers: [record('a', 'running'), record('b', 'exited')] },
    want: 'sandbox#1 +a#1',
  },
  {
    title: 'a container that was stopped for a resize restarts even if it exited with 0',
    pod: pod({ restartPolicy: 'OnFailure' }),
    snapshot: inSandbox(record('a', 'exited'), record('b', 'exited')),
    replaced: new Set(['a-0']),
    want: '+a#1',
  },
  {
    title: 'POD-4 a changed image restarts the container even with Never',
    pod: pod(jobSpec),
    snapshot: inSandbox(record('a', 'running', { hash: 'old' }), record('b', 'exited')),
    want: '-a(changed) +a#1',
  },
  {
    title: 'a pod is not finished while a restart rule awaits the exit code of a killed container',
    pod: pod({
      ...jobSpec,
      containers: [{ name: 'a', image, restartPolicy: 'Never', restartPolicyRules: [] }, ...init('b')],
    }),
    snapshot: inSandbox(record('a', 'running'), record('b', 'running')),
    probes: { liveness: () => 'failed' },
    want: '-a(liveness) -b(liveness)',
  },
  {
    title: 'a sidecar that fails its liveness probe is restarted',
    pod: pod({ ...jobSpec, initContainers: [sidecar] }),
    snapshot: inSandbox(record('side', 'running'), record('a', 'running'), record('b', 'running')),
    probes: { liveness: (id) => (id === 'side-0' ? 'failed' : 'passed') },
    want: '-side(liveness) +side#1',
  },
  {
    title: 'a crashed sidecar does not delay the restart of a container while another one runs',
    pod: pod({ initContainers: [sidecar] }),
    snapshot: inSandbox(record('side', 'exited'), record('a', 'running'), record('b', 'exited')),
    want: '+side#1 +b#1',
  },
  {
    title: 'after the only container has exited, just the last sidecar can delay its restart',
    pod: pod({ initContainers: [sidecar, ...init('i')], containers: init('a') }),
    snapshot: inSandbox(record('side', 'exited'), record('a', 'exited')),
    want: '+side#1 +a#1',
  },
  {
    title: 'a debug container starts once, even while an init container runs',
    pod: pod({ initContainers: init('i'), ephemeralContainers: init('debug') }),
    snapshot: inSandbox(record('i', 'running')),
    want: '+debug#0',
  },
  {
    title: 'a container that the status shows as running, but that the runtime has lost, has failed',
    pod: pod({ ...jobSpec, containers: init('a') }),
    snapshot: inSandbox(),
    previous: {
      containerStatuses: [
        { name: 'a', image, imageID: '', ready: true, restartCount: 0, state: { running: {} } },
      ],
    },
    want: 'finished',
  },
];

for (const {
  title,
  pod: wanted = pod(),
  snapshot,
  probes = {},
  previous,
  replaced = new Set<string>(),
  want,
} of cases) {
  test(title, () => {
    const plan = planPod({ pod: wanted, snapshot, probes: { ...healthy, ...probes }, previous, replaced });
    const words = [
      ...(plan.isFinished ? ['finished'] : []),
      ...(plan.newSandbox === undefined ? [] : [`sandbox#${plan.newSandbox.attempt}`]),
      ...plan.kill.map(({ spec, reason }) => `-${spec.name}(${reason})`),
      ...plan.start.map(({ container, attempt }) => `+${container.spec.name}#${attempt}`),
    ];
    assert.equal(words.join(' '), want);
  });
}
