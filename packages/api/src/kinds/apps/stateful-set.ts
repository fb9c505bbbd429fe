import { ifEnabled, invalid, ratcheted, required, unlessEnabled } from '../../field-errors.ts';
import type { StatefulSet, StatefulSetSpec } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { dns1123LabelErrors } from '../../names.ts';
import { defaultPersistentVolumeClaim } from '../core/persistent-volume-claim/index.ts';
import {
  dnsLabel,
  type Errors,
  intOrPercent,
  nonNegative,
  notMoreThanAll,
  oneOf,
  unchanged,
} from '../shared/checks.ts';
import { storageWarnings, validateClaimSpec } from '../shared/claim-spec.ts';
import { defaultPodTemplate } from '../shared/pod-template/defaults.ts';
import { containerCells, withNameAndAge } from '../shared/table.ts';
import { onNewSpec } from '../shared/warnings.ts';
import {
  availableAreReady,
  collisionCountKept,
  type Counters,
  counters,
  isZero,
  partsOfReplicas,
  scaleOfReplicas,
  validateLongRunningTemplate,
  validateWorkloadSelector,
  workloadWarnings,
} from '../shared/workloads.ts';

export const statefulSetRules: KindRules<StatefulSet> = {
  needsSpec: true,
  nameErrors: dns1123LabelErrors,
  podSpecPath: 'spec.template.spec',
  applyDefaults: defaultStatefulSet,
  // A stored StatefulSet may predate the default of `maxUnavailable`. Adding it is not a change.
  desiredState: ({ spec }) => ({ ...spec, updateStrategy: withStrategyDefaults(spec?.updateStrategy) }),
  firstStatus: () => ({ availableReplicas: 0, replicas: 0 }),
  prepareForUpdate: keepDataSources,
  validate: validateStatefulSet,
  validateStatus: validateStatefulSetStatus,
  warnings: onNewSpec(statefulSetWarnings),
  scale: scaleOfReplicas(({ spec }) => spec.selector),
  printer: withNameAndAge(['Name', 'Ready', 'Age', '|Containers', '|Images'], ({ spec, status }) => [
    `${status?.readyReplicas ?? 0}/${spec.replicas ?? 0}`,
    ...containerCells(spec.template?.spec),
  ]),
};

function defaultStatefulSet(set: StatefulSet): void {
  const spec = set.spec;
  if (spec === undefined) return;
  defaultPodTemplate(spec.template);
  spec.podManagementPolicy ||= 'OrderedReady';
  spec.updateStrategy = withStrategyDefaults(spec.updateStrategy);
  spec.persistentVolumeClaimRetentionPolicy ??= {};
  spec.persistentVolumeClaimRetentionPolicy.whenDeleted ||= 'Retain';
  spec.persistentVolumeClaimRetentionPolicy.whenScaled ||= 'Retain';
  spec.replicas ??= 1;
  spec.serviceName ??= '';
  spec.revisionHistoryLimit ??= 10;
  for (const claim of spec.volumeClaimTemplates ?? []) {
    claim.apiVersion = 'v1';
    claim.kind = 'PersistentVolumeClaim';
    defaultPersistentVolumeClaim(claim);
  }
}

function withStrategyDefaults(strategy: UpdateStrategy = {}): UpdateStrategy {
  // `rollingUpdate` is only defaulted if the type is unset too.
  if (strategy.type && (strategy.type !== 'RollingUpdate' || !strategy.rollingUpdate)) return strategy;
  const { partition = 0, maxUnavailable = 1 } = strategy.rollingUpdate ?? {};
  return { type: 'RollingUpdate', rollingUpdate: { partition, maxUnavailable } };
}

/**
 * A stored claim template may have both `dataSource` and `dataSourceRef` while the manifest has only one.
 * That is not a change.
 */
function keepDataSources({ spec }: StatefulSet, old: StatefulSet): void {
  for (const [index, { spec: claim }] of (spec.volumeClaimTemplates ?? []).entries()) {
    const { dataSource, dataSourceRef } = old.spec.volumeClaimTemplates?.[index]?.spec ?? {};
    if (dataSource === undefined || dataSourceRef === undefined) continue;
    if (claim.dataSource !== undefined) claim.dataSourceRef ??= dataSourceRef;
    if (claim.dataSourceRef !== undefined) claim.dataSource ??= dataSource;
  }
}

function* validateStatefulSet({ spec }: StatefulSet, old?: StatefulSet): Errors {
  const policy = spec.podManagementPolicy;
  if (!policy) yield required('spec.podManagementPolicy');
  else if (policy !== 'OrderedReady' && policy !== 'Parallel') {
    yield invalid('spec.podManagementPolicy', policy, "must be 'OrderedReady' or 'Parallel'");
  }
  yield* validateUpdateStrategy(spec);
  for (const when of ['whenDeleted', 'whenScaled'] as const) {
    const field = `spec.persistentVolumeClaimRetentionPolicy.${when}`;
    yield* oneOf(field, spec.persistentVolumeClaimRetentionPolicy?.[when], ['Retain', 'Delete']);
  }
  // These fields are immutable, and stored values may predate the current rules, so they are only checked on
  // create.
  if (old === undefined) {
    for (const [index, claim] of (spec.volumeClaimTemplates ?? []).entries()) {
      yield* validateClaimSpec(claim.spec, `spec.volumeClaimTemplates[${index}].spec`);
      // The claim's name becomes a volume name in each pod, so upstream reports an invalid name under
      // `spec.template.spec.volumes`.
      const [name, path] = [claim.metadata?.name, `spec.template.spec.volumes[${index}].name`];
      if (name) yield* dnsLabel(path, name);
      else yield required(path);
    }
    if (spec.serviceName) yield* dnsLabel('spec.serviceName', spec.serviceName);
  }
  yield* nonNegative('spec.replicas', spec.replicas);
  yield* nonNegative('spec.minReadySeconds', spec.minReadySeconds);
  yield* nonNegative('spec.ordinals.start', spec.ordinals?.start);
  yield* ratcheted(validateTemplate(spec));
  if (old === undefined) return;
  const [now, before] = [immutablePart(spec), immutablePart(old.spec)];
  for (const [field, value] of Object.entries(now)) yield* unchanged(`spec.${field}`, value, before[field]);
}

function* validateTemplate({ selector, template, volumeClaimTemplates = [] }: StatefulSetSpec): Errors {
  const isUsable = yield* validateWorkloadSelector(selector, 'statefulset', 'spec.selector');
  const claims = volumeClaimTemplates.map(({ metadata }) => metadata?.name ?? '');
  const owner = { kind: 'StatefulSet', selector, claims };
  // The controller replaces the host name and subdomain in each pod, so their values do not matter.
  const spec = { ...template.spec, hostname: undefined, subdomain: undefined };
  if (isUsable) yield* validateLongRunningTemplate({ ...template, spec }, owner, 'spec.template');
  else yield invalid('spec.selector', selector, '');
}

type UpdateStrategy = NonNullable<StatefulSetSpec['updateStrategy']>;

function* validateUpdateStrategy({ updateStrategy }: StatefulSetSpec): Errors {
  const path = 'spec.updateStrategy';
  const type = updateStrategy?.type;
  if (!type) yield required(path);
  else if (type === 'RollingUpdate') yield* validateRollingUpdate(updateStrategy, `${path}.rollingUpdate`);
  else if (type === 'OnDelete' || type === 'Recreate') {
    const { rollingUpdate } = updateStrategy;
    if (rollingUpdate !== undefined)
      yield invalid(
        `${path}.rollingUpdate`,
        rollingUpdate,
        "only allowed for updateStrategy 'RollingUpdate'",
      );
  } else {
    const error = invalid(path, updateStrategy, "must be 'RollingUpdate', 'OnDelete', or 'Recreate'");
    yield* ifEnabled('StatefulSetRecreateStrategy', [error]);
  }
  if (!type || type === 'RollingUpdate' || type === 'OnDelete') return;
  const error = invalid(path, updateStrategy, "must be 'RollingUpdate' or 'OnDelete'");
  yield* unlessEnabled('StatefulSetRecreateStrategy', type === 'Recreate' ? ratcheted([error]) : [error]);
}

function* validateRollingUpdate({ rollingUpdate }: UpdateStrategy, path: string): Errors {
  yield* nonNegative(`${path}.partition`, rollingUpdate?.partition);
  const value = rollingUpdate?.maxUnavailable;
  if (value === undefined) return;
  yield* intOrPercent(`${path}.maxUnavailable`, value);
  if (isZero(value)) yield invalid(`${path}.maxUnavailable`, value, 'cannot be 0');
  yield* notMoreThanAll(`${path}.maxUnavailable`, value);
}

/**
 * Returns the immutable part of the spec, for comparison on update. Fields that the server fills in may be
 * missing from a stored object, so they are left out or set to their defaults.
 */
function immutablePart(spec: StatefulSetSpec): Record<string, unknown> {
  const { selector, serviceName = '', podManagementPolicy } = spec;
  const volumeClaimTemplates = spec.volumeClaimTemplates?.map((claim) => ({
    metadata: claim.metadata,
    spec: claim.spec,
    status: { phase: 'Pending', ...claim.status },
  }));
  return { selector, volumeClaimTemplates, serviceName, podManagementPolicy };
}

const STATEFUL_SET: Counters<NonNullable<StatefulSet['status']>> = [
  'replicas',
  'readyReplicas',
  'currentReplicas',
  'updatedReplicas',
  'availableReplicas',
  'observedGeneration',
  'collisionCount',
];

function* validateStatefulSetStatus({ status = { replicas: 0 } }: StatefulSet, old: StatefulSet): Errors {
  yield* counters(status, STATEFUL_SET);
  const parts = ['readyReplicas', 'currentReplicas', 'updatedReplicas', 'availableReplicas'] as const;
  yield* partsOfReplicas(status, parts);
  yield* availableAreReady(status, 'status.readyReplicas');
  yield* collisionCountKept(status, old.status);
}

function* statefulSetWarnings(set: StatefulSet): Iterable<string> {
  yield* workloadWarnings(set);
  for (const [index, { spec }] of (set.spec?.volumeClaimTemplates ?? []).entries())
    if (spec !== undefined) yield* storageWarnings(spec, `spec.volumeClaimTemplates[${index}]`);
  if ((set.spec?.revisionHistoryLimit ?? 0) < 0) {
    const why = 'a negative value retains all historical revisions; a value >= 0 is recommended';
    yield `spec.revisionHistoryLimit: ${why}`;
  }
}
