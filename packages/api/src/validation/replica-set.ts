import type { ReplicaSet } from '../generated/types.ts';
import { type Errors, immutable, nonNegative } from '../kinds/shared/checks.ts';
import { validateReplicaTemplate } from '../kinds/shared/workloads.ts';

export function* validateReplicaSet({ spec }: ReplicaSet, old?: ReplicaSet): Errors {
  yield* nonNegative('spec.replicas', spec.replicas);
  yield* nonNegative('spec.minReadySeconds', spec.minReadySeconds);
  yield* validateReplicaTemplate({ selector: spec.selector, template: spec.template });
  if (old !== undefined) yield* immutable('spec.selector', spec.selector, old.spec.selector);
}
