/**
 * Code that the workload kinds share: the pod template and its selector, status counters, table columns, and
 * the scale subresource.
 */
import { type FieldError, forbidden, invalid, notSupported, required } from '../../field-errors.ts';
import type {
  Deployment,
  LabelSelector,
  PodTemplateSpec,
  ReplicaSet,
  ReplicationController,
  Scale,
  StatefulSet,
} from '../../generated/types.ts';
import { percentOf } from '../../helpers/int-or-percent.ts';
import type { ScaleRules } from '../../kind-rules.ts';
import type { KubeObject } from '../../meta.ts';
import { formatLabelSelector, labelSelectorMatcher } from '../../selectors/labels.ts';
import { type Errors, nonNegative } from './checks.ts';
import { isEmptySelector, validateLabelSelector } from './labels.ts';
import { validatePodTemplateSpec } from './pod-template/spec.ts';
import { podWarnings } from './pod-template/warnings.ts';
import { containerCells, type TablePrinter, withNameAndAge } from './table.ts';
import { hostnameWarnings } from './warnings.ts';

export interface TemplateOwner {
  /** The name of the kind, such as `ReplicaSet`. */
  readonly kind: string;
  readonly selector: LabelSelector | undefined;
  /** Names of the claims that each pod uses as volumes. */
  readonly claims?: readonly string[];
}

export function* validateLongRunningTemplate(
  template: PodTemplateSpec | undefined,
  { kind, selector, claims }: TemplateOwner,
  path: string,
): Errors {
  if (template === undefined) {
    yield required(path);
    return;
  }
  yield* validateTemplateLabels(template, selector, path);
  yield* validatePodTemplateSpec(template, path, claims);
  const { restartPolicy, activeDeadlineSeconds } = template.spec;
  if (restartPolicy !== 'Always')
    yield notSupported(`${path}.spec.restartPolicy`, restartPolicy ?? '', ['Always']);
  if (activeDeadlineSeconds !== undefined) {
    yield forbidden(
      `${path}.spec.activeDeadlineSeconds`,
      `activeDeadlineSeconds in ${kind} is not Supported`,
    );
  }
}

export function* validateTemplateLabels(
  template: PodTemplateSpec,
  selector: LabelSelector | undefined,
  path: string,
): Errors {
  if (selector !== undefined && (isEmptySelector(selector) || hasErrors(selector))) return;
  const labels = template.metadata?.labels;
  // A missing selector matches nothing.
  if (selector !== undefined && labelSelectorMatcher(selector).matches(labels)) return;
  yield invalid(`${path}.metadata.labels`, labels ?? null, '`selector` does not match template `labels`');
}

function hasErrors(selector: LabelSelector): boolean {
  return [...validateLabelSelector(selector, '')].length > 0;
}

/**
 * Checks that there is a selector, and that it is not empty. `kind` is in lower case. Returns whether the
 * selector is usable.
 */
export function* validateWorkloadSelector(
  selector: LabelSelector | undefined,
  kind: string,
  path: string,
): Generator<FieldError, boolean> {
  if (selector === undefined) {
    yield required(path);
    return true;
  }
  const found = [...validateLabelSelector(selector, path)];
  yield* found;
  if (isEmptySelector(selector)) yield invalid(path, selector, `empty selector is invalid for ${kind}`);
  return found.length === 0;
}

/**
 * Validates the selector and pod template of a Deployment or ReplicaSet. As in upstream, the selector error
 * says "deployment" for both. The template is skipped if the selector is invalid.
 */
export function* validateReplicaTemplate({ selector, template }: ReplicaSet['spec']): Errors {
  const isUsable = yield* validateWorkloadSelector(selector, 'deployment', 'spec.selector');
  const owner = { kind: 'ReplicaSet', selector };
  if (isUsable) yield* validateLongRunningTemplate(template, owner, 'spec.template');
  else yield invalid('spec.selector', selector, 'invalid label selector');
}

export function isZero(value: number | string | undefined): boolean {
  return value === undefined || value === 0 || percentOf(value) === 0;
}

export type Counters<Status> = readonly (keyof Status & string)[];

const REPLICA_SET: Counters<NonNullable<ReplicaSet['status']>> = [
  'replicas',
  'fullyLabeledReplicas',
  'readyReplicas',
  'availableReplicas',
  'observedGeneration',
  'terminatingReplicas',
];

/** Validates the status of a ReplicaSet or ReplicationController. */
export function* validateReplicaSetStatus({
  status = { replicas: 0 },
}: ReplicaSet | ReplicationController): Errors {
  yield* counters(status, REPLICA_SET);
  yield* partsOfReplicas(status, ['fullyLabeledReplicas', 'readyReplicas', 'availableReplicas']);
  yield* availableAreReady(status, 'readyReplicas');
}

export function* counters(status: object, fields: readonly string[]): Errors {
  for (const field of fields)
    yield* nonNegative(`status.${field}`, (status as Record<string, number | undefined>)[field]);
}

type Replicas = Partial<
  Record<
    | 'replicas'
    | 'fullyLabeledReplicas'
    | 'updatedReplicas'
    | 'currentReplicas'
    | 'readyReplicas'
    | 'availableReplicas',
    number | undefined
  >
>;

export function* partsOfReplicas(status: Replicas, parts: readonly (keyof Replicas)[]): Errors {
  for (const field of parts) {
    const count = status[field] ?? 0;
    if (count > (status.replicas ?? 0))
      yield invalid(`status.${field}`, count, 'cannot be greater than status.replicas');
  }
}

export function* availableAreReady(
  { availableReplicas = 0, readyReplicas = 0 }: Replicas,
  ready: string,
): Iterable<FieldError> {
  if (availableReplicas > readyReplicas)
    yield invalid('status.availableReplicas', availableReplicas, `cannot be greater than ${ready}`);
}

type WithCollisions = { readonly collisionCount?: number | undefined } | undefined;

/**
 * Checks that `status.collisionCount` does not decrease. Revision names are derived from it, so a lower count
 * would reuse old names.
 */
export function* collisionCountKept(status: WithCollisions, old: WithCollisions): Errors {
  if (old?.collisionCount === undefined) return;
  const count = status?.collisionCount;
  if (count === undefined || count < old.collisionCount)
    yield invalid('status.collisionCount', count ?? 0, 'cannot be decremented');
}

interface Workload extends KubeObject {
  readonly spec?: { readonly template?: PodTemplateSpec | undefined };
}

export function workloadWarnings({ spec }: Workload): Iterable<string> {
  return podWarnings(spec?.template, 'spec.template.');
}

export function* namedWorkloadWarnings(workload: Workload, isNew: boolean): Iterable<string> {
  if (isNew) yield* hostnameWarnings(workload);
  yield* workloadWarnings(workload);
}

export const WIDE = ['|Containers', '|Images', '|Selector'];

export function replicaPrinter<T extends ReplicaSet | ReplicationController>(
  selectorText: (object: T) => string,
): TablePrinter<T> {
  return withNameAndAge(
    ['Name', 'Desired:integer', 'Current:integer', 'Ready:integer', 'Age', ...WIDE],
    (object) => {
      const { spec, status } = object;
      const counts = [spec.replicas ?? 0, status?.replicas ?? 0, status?.readyReplicas ?? 0];
      return [...counts, ...containerCells(spec.template?.spec), selectorText(object)];
    },
  );
}

/** The table printer for `kubectl get deployment web --subresource=scale`. */
export const scalePrinter: TablePrinter<Scale & KubeObject> = withNameAndAge(
  ['Name', 'Desired:integer', 'Available:integer', 'Age'],
  ({ spec, status }) => [spec?.replicas ?? 0, status?.replicas ?? 0],
);

type Scalable = Deployment | ReplicaSet | ReplicationController | StatefulSet;

/** Returns the rules of the `scale` subresource for a kind that has `spec.replicas` and `status.replicas`. */
export function scaleOfReplicas<T extends Scalable>(
  selectorOf: (object: T) => LabelSelector | undefined,
  missingInGroup?: string,
): ScaleRules<T> {
  return {
    missingInGroup,
    read: (object) => ({
      wanted: object.spec.replicas ?? 0,
      found: object.status?.replicas ?? 0,
      selector: formatLabelSelector(selectorOf(object)),
    }),
    write: (object, replicas) => {
      object.spec = { ...object.spec, replicas };
    },
  };
}
