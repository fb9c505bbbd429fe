import { required } from '../../../field-errors.ts';
import type { ReplicationController } from '../../../generated/types.ts';
import { type Errors, nonNegative } from '../../shared/checks.ts';
import { defaultPodTemplate } from '../../shared/pod-template/defaults.ts';
import { labelsText, type TablePrinter } from '../../shared/table.ts';
import { COUNTS, replicaCells, validateLongRunningTemplate } from '../../shared/workloads.ts';

/** The oldest kind of workload. Its selector and labels default to those of the template. */
export function defaultReplicationController(controller: ReplicationController): void {
  controller.spec ??= {};
  defaultPodTemplate(controller.spec.template);
  controller.spec.replicas ??= 1;
  const labels = controller.spec.template?.metadata?.labels;
  if (labels === undefined) return;
  if (isEmpty(controller.spec.selector)) controller.spec.selector = { ...labels };
  if (isEmpty(controller.metadata.labels)) controller.metadata.labels = { ...labels };
}

function isEmpty(map: Record<string, string> | undefined): boolean {
  return map === undefined || Object.keys(map).length === 0;
}

export function* validateReplicationController({ spec }: ReplicationController): Errors {
  yield* nonNegative('spec.minReadySeconds', spec.minReadySeconds);
  if (Object.keys(spec.selector ?? {}).length === 0) yield required('spec.selector');
  yield* nonNegative('spec.replicas', spec.replicas);
  const selector = { matchLabels: spec.selector };
  yield* validateLongRunningTemplate(
    spec.template,
    { kind: 'ReplicationController', selector },
    'spec.template',
  );
}

export const replicationControllerPrinter: TablePrinter<ReplicationController> = {
  columns: COUNTS,
  cells: (controller, nowMs) => replicaCells(controller, labelsText(controller.spec.selector), nowMs),
};
