/** The counters that controllers report for their pods. They are never negative, and no part is larger than the whole. */
import type { DaemonSet, Deployment, StatefulSet } from '../../generated/types.ts';
import type { Errors } from '../../kinds/shared/checks.ts';
import {
  availableAreReady,
  collisionCountKept,
  type Counters,
  counters,
  partsOfReplicas,
} from '../../kinds/shared/workloads.ts';

const DEPLOYMENT: Counters<NonNullable<Deployment['status']>> = [
  'observedGeneration',
  'replicas',
  'updatedReplicas',
  'readyReplicas',
  'availableReplicas',
  'unavailableReplicas',
  'terminatingReplicas',
  'collisionCount',
];
const STATEFUL_SET: Counters<NonNullable<StatefulSet['status']>> = [
  'replicas',
  'readyReplicas',
  'currentReplicas',
  'updatedReplicas',
  'availableReplicas',
  'observedGeneration',
  'collisionCount',
];
const DAEMON_SET: Counters<NonNullable<DaemonSet['status']>> = [
  'currentNumberScheduled',
  'numberMisscheduled',
  'desiredNumberScheduled',
  'numberReady',
  'observedGeneration',
  'updatedNumberScheduled',
  'numberAvailable',
  'numberUnavailable',
  'collisionCount',
];

export function* validateDeploymentStatus({ status = {} }: Deployment, old: Deployment): Errors {
  yield* counters(status, DEPLOYMENT);
  yield* partsOfReplicas(status, ['updatedReplicas', 'readyReplicas', 'availableReplicas']);
  yield* availableAreReady(status, 'readyReplicas');
  yield* collisionCountKept(status, old.status);
}

export function* validateStatefulSetStatus(
  { status = { replicas: 0 } }: StatefulSet,
  old: StatefulSet,
): Errors {
  yield* counters(status, STATEFUL_SET);
  const parts = ['readyReplicas', 'currentReplicas', 'updatedReplicas', 'availableReplicas'] as const;
  yield* partsOfReplicas(status, parts);
  yield* availableAreReady(status, 'status.readyReplicas');
  yield* collisionCountKept(status, old.status);
}

export function* validateDaemonSetStatus({ status }: DaemonSet, old: DaemonSet): Errors {
  yield* counters(status ?? {}, DAEMON_SET);
  yield* collisionCountKept(status, old.status);
}
