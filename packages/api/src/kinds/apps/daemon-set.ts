import { invalid, ratcheted, required } from '../../field-errors.ts';
import type { DaemonSet } from '../../generated/types.ts';
import { semanticEqual } from '../../helpers/semantic-equal.ts';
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
import { containerCells, labelsText, withNameAndAge } from '../shared/table.ts';
import { onNewSpec } from '../shared/warnings.ts';
import {
  collisionCountKept,
  type Counters,
  counters,
  isZero,
  validateLongRunningTemplate,
  validateWorkloadSelector,
  WIDE,
  workloadWarnings,
} from '../shared/workloads.ts';

export const daemonSetRules: KindRules<DaemonSet> = {
  needsSpec: true,
  podSpecPath: 'spec.template.spec',
  applyDefaults: defaultDaemonSet,
  desiredState: ({ spec }) => spec,
  firstStatus: () => ({
    currentNumberScheduled: 0,
    desiredNumberScheduled: 0,
    numberMisscheduled: 0,
    numberReady: 0,
  }),
  prepareForCreate: countTemplate,
  prepareForUpdate: countTemplate,
  subresources: { status: countTemplate },
  validate: validateDaemonSet,
  validateStatus: validateDaemonSetStatus,
  warnings: onNewSpec(workloadWarnings),
  printer: withNameAndAge(
    [
      'Name',
      'Desired:integer',
      'Current:integer',
      'Ready:integer',
      'Up-to-date:integer',
      'Available:integer',
      'Node Selector',
      'Age',
      ...WIDE,
    ],
    ({ spec, status }) => [
      status?.desiredNumberScheduled ?? 0,
      status?.currentNumberScheduled ?? 0,
      status?.numberReady ?? 0,
      status?.updatedNumberScheduled ?? 0,
      status?.numberAvailable ?? 0,
      labelsText(spec.template?.spec?.nodeSelector),
      ...containerCells(spec.template?.spec),
      formatLabelSelector(spec.selector),
    ],
  ),
};

function defaultDaemonSet(set: DaemonSet): void {
  set.metadata.annotations = { [TEMPLATE_GENERATION]: '0', ...set.metadata.annotations };
  const spec = set.spec;
  if (spec === undefined) return;
  defaultPodTemplate(spec.template);
  spec.updateStrategy ??= {};
  spec.updateStrategy.type ||= 'RollingUpdate';
  if (spec.updateStrategy.type === 'RollingUpdate') {
    spec.updateStrategy.rollingUpdate ??= {};
    spec.updateStrategy.rollingUpdate.maxUnavailable ??= 1;
  }
  // With OnDelete, the values have no effect, but upstream still fills them in.
  const { rollingUpdate } = spec.updateStrategy;
  if (rollingUpdate !== undefined) {
    rollingUpdate.maxUnavailable ??= 0;
    rollingUpdate.maxSurge ??= 0;
  }
  spec.revisionHistoryLimit ??= 10;
}

const TEMPLATE_GENERATION = 'deprecated.daemonset.template.generation';

const isInteger = (text = '0'): boolean => /^[+-]?\d+$/.test(text);

/**
 * Tracks the template generation in an annotation. A client may set the initial value; after that, only the
 * server changes it.
 */
function countTemplate(set: DaemonSet, old?: DaemonSet): void {
  const text = (old ?? set).metadata.annotations?.[TEMPLATE_GENERATION] ?? '';
  const sent = set.metadata.annotations?.[TEMPLATE_GENERATION];
  // Keep a newly sent value that is not an integer, so that validation rejects it.
  if (!isInteger(sent) && sent !== old?.metadata.annotations?.[TEMPLATE_GENERATION]) return;
  const count = /^[1-9]\d{0,14}$/.test(text) ? Number(text) : 1;
  const isChanged = old !== undefined && !semanticEqual(set.spec.template, old.spec.template);
  set.metadata.annotations = {
    ...set.metadata.annotations,
    [TEMPLATE_GENERATION]: String(isChanged ? count + 1 : count),
  };
}

function* validateTemplateGeneration(metadata: DaemonSet['metadata']): Errors {
  const generation = metadata.annotations?.[TEMPLATE_GENERATION];
  if (!isInteger(generation))
    yield* ratcheted([
      invalid(`metadata.annotations[${TEMPLATE_GENERATION}]`, generation, 'must be an integer'),
    ]);
}

function* validateDaemonSet({ metadata, spec }: DaemonSet, old?: DaemonSet): Errors {
  yield* validateTemplateGeneration(metadata);
  yield* validateWorkloadSelector(spec.selector, 'daemonset', 'spec.selector');
  yield* validateLongRunningTemplate(
    spec.template,
    { kind: 'DaemonSet', selector: spec.selector },
    'spec.template',
  );
  yield* nonNegative('spec.minReadySeconds', spec.minReadySeconds);
  // As upstream does, report an unknown type at `spec.updateStrategy`, not at its `type` field.
  yield* optionalOneOf('spec.updateStrategy', spec.updateStrategy?.type, ['RollingUpdate', 'OnDelete']);
  if (spec.updateStrategy?.type === 'RollingUpdate')
    yield* validateRollingUpdate(spec.updateStrategy.rollingUpdate);
  yield* nonNegative('spec.revisionHistoryLimit', spec.revisionHistoryLimit);
  if (old !== undefined) yield* immutable('spec.selector', spec.selector, old.spec.selector);
}

type RollingUpdate = NonNullable<DaemonSet['spec']['updateStrategy']>['rollingUpdate'];

/**
 * Exactly one of maxSurge and maxUnavailable must be zero: on each node, the new pod starts either before or
 * after the old one stops.
 */
function* validateRollingUpdate(update: RollingUpdate): Errors {
  const path = 'spec.updateStrategy.rollingUpdate';
  if (update === undefined) {
    yield required(path);
    return;
  }
  const { maxUnavailable, maxSurge } = update;
  for (const [field, value] of Object.entries({ maxUnavailable, maxSurge })) {
    yield* intOrPercent(`${path}.${field}`, value);
    yield* notMoreThanAll(`${path}.${field}`, value);
  }
  if (!isZero(maxUnavailable) && !isZero(maxSurge)) {
    yield invalid(`${path}.maxSurge`, maxSurge, 'may not be set when maxUnavailable is non-zero');
  }
  if (isZero(maxUnavailable) && isZero(maxSurge)) {
    yield required(`${path}.maxUnavailable`, 'cannot be 0 when maxSurge is 0');
  }
}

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

function* validateDaemonSetStatus({ metadata, status }: DaemonSet, old: DaemonSet): Errors {
  yield* validateTemplateGeneration(metadata);
  yield* counters(status ?? {}, DAEMON_SET);
  yield* collisionCountKept(status, old.status);
}
