import { ratcheted, required } from '../../field-errors.ts';
import type { ReplicationController } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { replicaFields } from '../apps/replica-set/fields.ts';
import { type Errors, nonNegative } from '../shared/checks.ts';
import { validateLabels } from '../shared/labels.ts';
import { defaultPodTemplate } from '../shared/pod-template/defaults.ts';
import { byPlainName } from '../shared/quota.ts';
import { labelsText } from '../shared/table.ts';
import { onNewSpec } from '../shared/warnings.ts';
import {
  namedWorkloadWarnings,
  replicaPrinter,
  scaleOfReplicas,
  validateLongRunningTemplate,
  validateReplicaSetStatus,
} from '../shared/workloads.ts';

export const replicationControllerRules: KindRules<ReplicationController> = {
  podSpecPath: 'spec.template.spec',
  applyDefaults: defaultReplicationController,
  desiredState: ({ spec }) => spec,
  firstStatus: () => ({ replicas: 0 }),
  validate: validateReplicationController,
  validateStatus: validateReplicaSetStatus,
  warnings: onNewSpec(namedWorkloadWarnings),
  deletion: { dependents: 'orphaned' },
  scale: scaleOfReplicas(({ spec }) => ({ matchLabels: spec.selector ?? {} }), 'autoscaling'),
  fields: replicaFields,
  quota: byPlainName,
  printer: replicaPrinter(({ spec }) => labelsText(spec.selector)),
};

/** The selector and labels default to the template's labels. */
function defaultReplicationController(controller: ReplicationController): void {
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

function* validateReplicationController({ spec }: ReplicationController): Errors {
  yield* nonNegative('spec.minReadySeconds', spec.minReadySeconds);
  if (isEmpty(spec.selector)) yield required('spec.selector');
  yield* ratcheted(validateLabels(spec.selector, 'spec.selector'));
  yield* nonNegative('spec.replicas', spec.replicas);
  const selector = { matchLabels: spec.selector };
  yield* validateLongRunningTemplate(
    spec.template,
    { kind: 'ReplicationController', selector },
    'spec.template',
  );
}
