import type { ReplicaSet } from '../../../generated/types.ts';
import { formatLabelSelector } from '../../../selectors/labels.ts';
import { type Errors, immutable, nonNegative } from '../../shared/checks.ts';
import { defaultPodTemplate } from '../../shared/pod-template/defaults.ts';
import type { TablePrinter } from '../../shared/table.ts';
import { COUNTS, replicaCells, validateReplicaTemplate } from '../../shared/workloads.ts';

export function defaultReplicaSet(set: ReplicaSet): void {
  if (set.spec === undefined) return;
  defaultPodTemplate(set.spec.template);
  set.spec.replicas ??= 1;
}

export function* validateReplicaSet({ spec }: ReplicaSet, old?: ReplicaSet): Errors {
  yield* nonNegative('spec.replicas', spec.replicas);
  yield* nonNegative('spec.minReadySeconds', spec.minReadySeconds);
  yield* validateReplicaTemplate({ selector: spec.selector, template: spec.template });
  if (old !== undefined) yield* immutable('spec.selector', spec.selector, old.spec.selector);
}

export const replicaSetPrinter: TablePrinter<ReplicaSet> = {
  columns: COUNTS,
  cells: (set, nowMs) => replicaCells(set, formatLabelSelector(set.spec.selector), nowMs),
};
