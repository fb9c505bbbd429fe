import type { ReplicaSet, ReplicationController } from '../../../generated/types.ts';
import type { FieldRules } from '../../../kind-rules.ts';

/** Shared by ReplicaSets and ReplicationControllers. */
export const replicaFields: FieldRules<ReplicaSet | ReplicationController> = {
  'status.replicas': ({ status }) => status?.replicas ?? 0,
};
