import type { ReplicaSet } from '../../../generated/types.ts';
import type { KindRules } from '../../../kind-rules.ts';
import { formatLabelSelector } from '../../../selectors/labels.ts';
import { type Errors, immutable, nonNegative } from '../../shared/checks.ts';
import { defaultPodTemplate } from '../../shared/pod-template/defaults.ts';
import { onNewSpec } from '../../shared/warnings.ts';
import { validateWorkloadAnnotations } from '../../shared/workload-annotations.ts';
import {
  namedWorkloadWarnings,
  replicaPrinter,
  scaleOfReplicas,
  validateReplicaSetStatus,
  validateReplicaTemplate,
} from '../../shared/workloads.ts';
import { replicaFields } from './fields.ts';

export const replicaSetRules: KindRules<ReplicaSet> = {
  needsSpec: true,
  podSpecPath: 'spec.template.spec',
  applyDefaults: defaultReplicaSet,
  desiredState: ({ spec }) => spec,
  firstStatus: () => ({ replicas: 0 }),
  validate: validateReplicaSet,
  validateStatus: (set, old) => [...validateWorkloadAnnotations(set, old), ...validateReplicaSetStatus(set)],
  warnings: onNewSpec(namedWorkloadWarnings),
  scale: scaleOfReplicas(({ spec }) => spec.selector, 'apps'),
  fields: replicaFields,
  printer: replicaPrinter(({ spec }) => formatLabelSelector(spec.selector)),
};

function defaultReplicaSet(set: ReplicaSet): void {
  if (set.spec === undefined) return;
  defaultPodTemplate(set.spec.template);
  set.spec.replicas ??= 1;
}

function* validateReplicaSet(set: ReplicaSet, old?: ReplicaSet): Errors {
  const { spec } = set;
  yield* nonNegative('spec.replicas', spec.replicas);
  yield* nonNegative('spec.minReadySeconds', spec.minReadySeconds);
  yield* validateReplicaTemplate(spec);
  yield* validateWorkloadAnnotations(set, old);
  if (old !== undefined) yield* immutable('spec.selector', spec.selector, old.spec.selector);
}
