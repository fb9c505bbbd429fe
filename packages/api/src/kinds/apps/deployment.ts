import { forbidden, invalid, ratcheted, required } from '../../field-errors.ts';
import type { Deployment, DeploymentStrategy } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { formatLabelSelector } from '../../selectors/labels.ts';
import {
  type Errors,
  immutable,
  intOrPercent,
  nonNegative,
  notMoreThanAll,
  optionalOneOf,
} from '../shared/checks.ts';
import { defaultPodTemplate } from '../shared/pod-template/defaults.ts';
import { containerCells, withNameAndAge } from '../shared/table.ts';
import { onNewSpec } from '../shared/warnings.ts';
import { validateWorkloadAnnotations } from '../shared/workload-annotations.ts';
import {
  availableAreReady,
  collisionCountKept,
  type Counters,
  counters,
  isZero,
  namedWorkloadWarnings,
  partsOfReplicas,
  scaleOfReplicas,
  validateReplicaTemplate,
  WIDE,
} from '../shared/workloads.ts';

export const deploymentRules: KindRules<Deployment> = {
  needsSpec: true,
  podSpecPath: 'spec.template.spec',
  applyDefaults: defaultDeployment,
  // Annotations count as desired state, because they hold rollback information and the
  // `kubernetes.io/change-cause` text.
  desiredState: ({ spec, metadata }) => [spec, metadata.annotations],
  statusIgnores: ['labels'],
  validate: validateDeployment,
  validateStatus: validateDeploymentStatus,
  warnings: onNewSpec(namedWorkloadWarnings),
  scale: scaleOfReplicas(({ spec }) => spec.selector, 'apps'),
  printer: withNameAndAge(
    ['Name', 'Ready', 'Up-to-date', 'Available', 'Age', ...WIDE],
    ({ spec, status }) => [
      `${status?.readyReplicas ?? 0}/${spec.replicas ?? 0}`,
      status?.updatedReplicas ?? 0,
      status?.availableReplicas ?? 0,
      ...containerCells(spec.template?.spec),
      formatLabelSelector(spec.selector),
    ],
  ),
};

function defaultDeployment(deployment: Deployment): void {
  const spec = deployment.spec;
  if (spec === undefined) return;
  defaultPodTemplate(spec.template);
  spec.replicas ??= 1;
  spec.strategy ??= {};
  spec.strategy.type ||= 'RollingUpdate';
  if (spec.strategy.type === 'RollingUpdate') {
    spec.strategy.rollingUpdate ??= {};
    spec.strategy.rollingUpdate.maxUnavailable ??= '25%';
    spec.strategy.rollingUpdate.maxSurge ??= '25%';
  }
  spec.revisionHistoryLimit ??= 10;
  spec.progressDeadlineSeconds ??= 600;
}

/** Holds the `spec.rollbackTo` field of the removed beta API versions. */
const ROLLBACK_TO = 'deprecated.deployment.rollback.to';

function* validateDeployment(deployment: Deployment, old?: Deployment): Errors {
  const { metadata, spec } = deployment;
  yield* nonNegative('spec.replicas', spec.replicas);
  yield* validateReplicaTemplate(spec);
  yield* validateStrategy(spec.strategy ?? {}, 'spec.strategy');
  yield* nonNegative('spec.minReadySeconds', spec.minReadySeconds);
  yield* nonNegative('spec.revisionHistoryLimit', spec.revisionHistoryLimit);
  yield* ratcheted(nonNegative('spec.rollback.version', Number(metadata.annotations?.[ROLLBACK_TO])));
  const deadline = spec.progressDeadlineSeconds;
  yield* nonNegative('spec.progressDeadlineSeconds', deadline);
  if (deadline !== undefined && deadline <= (spec.minReadySeconds ?? 0)) {
    yield invalid('spec.progressDeadlineSeconds', deadline, 'must be greater than minReadySeconds');
  }
  yield* validateWorkloadAnnotations(deployment, old);
  if (old !== undefined) yield* immutable('spec.selector', spec.selector, old.spec.selector);
}

function* validateStrategy(strategy: DeploymentStrategy, path: string): Errors {
  const { type, rollingUpdate } = strategy;
  // As upstream does, report an unknown type at the strategy's path, not at its `type` field.
  yield* optionalOneOf(path, type, ['Recreate', 'RollingUpdate']);
  if (type === 'Recreate' && rollingUpdate !== undefined) {
    yield forbidden(`${path}.rollingUpdate`, "may not be specified when strategy `type` is 'Recreate'");
  }
  if (type !== 'RollingUpdate') return;
  if (rollingUpdate === undefined) {
    yield required(`${path}.rollingUpdate`, 'this should be defaulted and never be nil');
    return;
  }
  const { maxUnavailable, maxSurge } = rollingUpdate;
  yield* intOrPercent(`${path}.rollingUpdate.maxUnavailable`, maxUnavailable);
  yield* intOrPercent(`${path}.rollingUpdate.maxSurge`, maxSurge);
  if (isZero(maxUnavailable) && isZero(maxSurge)) {
    yield invalid(
      `${path}.rollingUpdate.maxUnavailable`,
      maxUnavailable,
      'may not be 0 when `maxSurge` is 0',
    );
  }
  yield* notMoreThanAll(`${path}.rollingUpdate.maxUnavailable`, maxUnavailable);
}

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

function* validateDeploymentStatus(deployment: Deployment, old: Deployment): Errors {
  const { status = {} } = deployment;
  yield* validateWorkloadAnnotations(deployment, old);
  yield* counters(status, DEPLOYMENT);
  yield* partsOfReplicas(status, ['updatedReplicas', 'readyReplicas', 'availableReplicas']);
  yield* availableAreReady(status, 'readyReplicas');
  yield* collisionCountKept(status, old.status);
}
