import type { ReplicaSet, ReplicationController } from '../../../generated/types.ts';
import type { FieldRules } from '../../../kind-rules.ts';

/** The field selectors that ReplicaSets and ReplicationControllers share. */
export const replicaFields: FieldRules<ReplicaSet | ReplicationController> = {
  'status.replicas': ({ status }) => status?.replicas ?? 0,
};
