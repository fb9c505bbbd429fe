import { required } from '../field-errors.ts';
import type { ReplicaSet, ReplicationController } from '../generated/types.ts';
import { type Errors, immutable, nonNegative } from '../kinds/shared/checks.ts';
import { validateLongRunningTemplate, validateReplicaTemplate } from '../kinds/shared/workloads.ts';

export function* validateReplicaSet({ spec }: ReplicaSet, old?: ReplicaSet): Errors {
  yield* nonNegative('spec.replicas', spec.replicas);
  yield* nonNegative('spec.minReadySeconds', spec.minReadySeconds);
  yield* validateReplicaTemplate({ selector: spec.selector, template: spec.template });
  if (old !== undefined) yield* immutable('spec.selector', spec.selector, old.spec.selector);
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
