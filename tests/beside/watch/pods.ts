/** The watch test cases for pods. Pod is the only kind that has grace periods, bindings and evictions. */
import { LONG_GRACE_SECONDS as LONG, type Watched } from './observe.ts';
import {
  applyOnly,
  bind,
  bindByResource,
  type Cases,
  create,
  DRY,
  evict,
  grace,
  HELD,
  labels,
  onOther,
  patch,
  policy,
  release,
  remove,
  removeAll,
  sleep,
  type Step,
  type Subject,
  update,
} from './steps.ts';

const bound = (more: object = {}, terminationGracePeriodSeconds = 3 * LONG) =>
  create({ ...more, spec: { nodeName: 'node-1', terminationGracePeriodSeconds } });
const phase = (name: string) => patch({ status: { phase: name } }, '/status');
const ready = patch(
  { status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] } },
  '/status',
);
const image = { spec: { containers: [{ name: 'c', image: 'other' }] } };
const cpu = (amount: string) => ({
  spec: { containers: [{ name: 'c', image: 'i', resources: { requests: { cpu: amount } } }] },
});
const debug = { spec: { ephemeralContainers: [{ name: 'debug', image: 'i' }] } };

const STATES: Readonly<Record<string, (more: object) => Step[]>> = {
  unscheduled: (more) => [create(more)],
  pending: (more) => [bound(more)],
  running: (more) => [bound(more), ready],
  succeeded: (more) => [bound(more), phase('Succeeded')],
  failed: (more) => [bound(more), phase('Failed')],
  impatient: (more) => [bound(more, 0)],
};

const DELETIONS: Cases = {
  default: [remove(), remove(), remove(grace(0))],
  force: [remove(grace(0)), remove(grace(0))],
  shorter: [
    remove(grace(2 * LONG)),
    remove(grace(4 * LONG)),
    remove(grace(2 * LONG)),
    remove(grace(LONG)),
    remove(grace(-5)),
  ],
  foreground: [
    remove(policy('Foreground')),
    remove(policy('Background')),
    remove({ ...grace(0), ...policy('Background') }),
  ],
  'late-policy': [remove(), remove(policy('Orphan')), remove({ ...grace(LONG), ...policy('Orphan') })],
  collection: [removeAll(), removeAll(grace(0))],
  dry: [
    remove({}, DRY),
    remove({ ...grace(0), dryRun: ['All'] }),
    evict(undefined, DRY),
    evict({ dryRun: ['All'] }),
  ],
  evict: [evict(), evict(), evict(grace(0))],
  'evict-force': [evict(grace(0))],
};

const everyDeletion = Object.entries(STATES).flatMap(([state, steps]) =>
  Object.entries(DELETIONS).flatMap(([name, deletion]): [string, Step[]][] => [
    [`${state}-${name}`, [...steps({}), ...deletion]],
    [`${state}-${name}-held`, [...steps(HELD), ...deletion, release]],
  ]),
);

const budgetsOf = (pods: string) =>
  pods.replace('/api/v1', '/apis/policy/v1').replace(/pods$/, 'poddisruptionbudgets');
const budget = (name: string) => ({
  apiVersion: 'policy/v1',
  kind: 'PodDisruptionBudget',
  metadata: { name },
  spec: { minAvailable: 1, selector: { matchLabels: { guarded: name } } },
});

/**
 * Creates a PodDisruptionBudget for the pod, and writes the status that the disruption controller would
 * write.
 */
const guard = (disruptionsAllowed: number): Step[] => [
  (subject) => patch(labels({ guarded: subject.object.metadata.name }))(subject),
  onOther(
    ({ collection, object }) => ({ collection: budgetsOf(collection), object: budget(object.metadata.name) }),
    create(),
    patch(
      {
        status: {
          observedGeneration: 1,
          disruptionsAllowed,
          currentHealthy: 1 + disruptionsAllowed,
          desiredHealthy: 1,
          expectedPods: 3,
        },
      },
      '/status',
    ),
  ),
];

export const PODS: Cases = {
  ...Object.fromEntries(everyDeletion),
  'finishes-while-deleted': [bound(), ready, remove(), phase('Succeeded'), remove(), remove(grace(0))],
  'released-early': [bound(HELD), remove(), release, patch(labels({ a: 'b' })), remove(grace(0))],
  'grace-used-up': [bound(), remove(), sleep(3100), remove(grace(2))],
  'negative-grace': [bound(), remove(grace(-5)), remove(grace(0))],
  'evicted-after-delete': [bound(), ready, remove(), evict(), evict(grace(LONG))],
  'evict-mismatch': [
    bound(),
    ready,
    evict({ preconditions: { uid: 'other' } }),
    evict({ preconditions: { resourceVersion: '1' } }),
  ],
  'budget-last': [bound(), ready, ...guard(1), evict(undefined, DRY), evict(), evict()],
  'budget-spare': [bound(), ready, ...guard(2), evict()],
  'budget-spent': [bound(), ready, ...guard(0), evict()],
  'budget-unready': [bound(), phase('Running'), ...guard(1), evict()],
  'budget-pending': [bound(), ...guard(0), evict()],
  binding: [create(), bind({}, DRY), bind(), bind(), remove(), remove(grace(0))],
  'binding-metadata': [
    create(),
    (subject) => bind({ metadata: { name: subject.object.metadata.name, annotations: { a: 'b' } } })(subject),
  ],
  'binding-unschedulable': [
    create(),
    patch(
      {
        status: {
          conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message: 'm' }],
        },
      },
      '/status',
    ),
    bind(),
  ],
  'binding-resource': [create(), bindByResource, bindByResource],
  'binding-deleted': [create(HELD), remove(), bind()],
  gates: [
    create({ spec: { schedulingGates: [{ name: 'example.com/a' }] } }),
    bind(),
    patch({ spec: { schedulingGates: null } }),
    bind(),
  ],
  spec: [
    bound(),
    patch(image, '', 'strategic'),
    patch(image, '', 'strategic'),
    update({ spec: { activeDeadlineSeconds: 5 } }),
    patch({ status: { phase: 'Running' } }),
    patch(image, '/status'),
  ],
  phases: [
    bound(),
    ready,
    ready,
    applyOnly({ status: { message: 'm' } }, '/status?fieldManager=two'),
    phase('Succeeded'),
    remove(),
  ],
  resize: [
    create(cpu('1')),
    patch(cpu('2'), '/resize', 'strategic'),
    patch(cpu('2000m'), '/resize', 'strategic'),
    update({}, '/resize'),
  ],
  ephemeral: [
    bound(),
    patch(debug, '/ephemeralcontainers', 'strategic'),
    patch(debug, '/ephemeralcontainers', 'strategic'),
    update({}, '/ephemeralcontainers'),
  ],
};

export function podWatches(
  collection: string,
  objectFor: (name: string) => Subject['object'],
): Record<string, Watched> {
  const onNode = {
    ...objectFor('last-on-node'),
    spec: { nodeName: 'node-1', containers: [{ name: 'c', image: 'i' }] },
  };
  return {
    unscheduled: { collection, query: 'fieldSelector=spec.nodeName%3D' },
    'on-node': { collection, last: onNode, query: 'fieldSelector=spec.nodeName%3Dnode-1' },
    unfinished: { collection, query: 'fieldSelector=status.phase!%3DSucceeded,status.phase!%3DFailed' },
    budgets: { collection: budgetsOf(collection), last: budget('last-budget') },
  };
}
