import type { Pod } from '../../../generated/types.ts';
import type { FieldRules } from '../../../kind-rules.ts';

export const podFields: FieldRules<Pod> = {
  'spec.nodeName': (pod) => pod.spec.nodeName,
  'spec.restartPolicy': (pod) => pod.spec.restartPolicy,
  'spec.schedulerName': (pod) => pod.spec.schedulerName,
  'spec.serviceAccountName': (pod) => pod.spec.serviceAccountName,
  'spec.hostNetwork': (pod) => pod.spec.hostNetwork ?? false,
  'status.phase': (pod) => pod.status?.phase,
  'status.podIP': (pod) => pod.status?.podIPs?.[0]?.ip ?? pod.status?.podIP,
  // A legacy alias of `spec.nodeName`.
  'spec.host': (pod) => pod.spec.nodeName,
  'status.nominatedNodeName': (pod) => pod.status?.nominatedNodeName,
};
