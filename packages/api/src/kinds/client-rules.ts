/**
 * Lists each kind's field selector and quota rules, which are kept in separate `fields.ts` and `quota.ts`
 * files. This lets clients use field selectors, and the quota controller use quota rules, without loading all
 * rules of all kinds.
 */
import { type NamedResource, qualifiedResource } from '../errors.ts';
import * as kinds from '../generated/kinds.ts';
import type { KindRules, WithRules } from '../kind-rules.ts';
import type { KubeObject, ResourceType } from '../meta.ts';
import { replicaFields } from './apps/replica-set/fields.ts';
import { jobFields } from './batch/job/fields.ts';
import { podCertificateRequestFields, signerFields } from './certificates/fields.ts';
import { eventFields, newEventFields } from './core/event/fields.ts';
import { namespaceFields } from './core/namespace/fields.ts';
import { nodeFields } from './core/node/fields.ts';
import { persistentVolumeClaimQuota } from './core/persistent-volume-claim/quota.ts';
import { podFields } from './core/pod/fields.ts';
import { podQuota } from './core/pod/quota.ts';
import { secretFields } from './core/secret/fields.ts';
import { serviceFields } from './core/service/fields.ts';
import { serviceQuota } from './core/service/quota.ts';
import { resourceClaimQuota } from './resource/resource-claim/quota.ts';
import { resourceSliceFields } from './resource/resource-slice/fields.ts';
import { byPlainName, neverCounted } from './shared/quota.ts';

type ClientRules<T extends KubeObject = KubeObject> = Pick<KindRules<T>, 'fields' | 'quota'>;

const of = <T extends KubeObject>(type: ResourceType<T>, rules: ClientRules<T>): [string, ClientRules] => [
  qualifiedResource(type),
  rules,
];

const CLIENT_RULES = new Map([
  of(kinds.CertificateSigningRequest, { fields: signerFields }),
  of(kinds.ClusterTrustBundle, { fields: signerFields }),
  of(kinds.ConfigMap, { quota: byPlainName }),
  of(kinds.Event, { fields: eventFields, quota: neverCounted }),
  of<KubeObject>(kinds.EventsV1Event, { fields: newEventFields, quota: neverCounted }),
  of(kinds.Job, { fields: jobFields }),
  of(kinds.Namespace, { fields: namespaceFields }),
  of(kinds.Node, { fields: nodeFields }),
  of(kinds.PersistentVolumeClaim, { quota: persistentVolumeClaimQuota }),
  of(kinds.Pod, { fields: podFields, quota: podQuota }),
  of(kinds.PodCertificateRequest, { fields: podCertificateRequestFields }),
  of(kinds.ReplicaSet, { fields: replicaFields }),
  of(kinds.ReplicationController, { fields: replicaFields, quota: byPlainName }),
  of(kinds.ResourceClaim, { quota: resourceClaimQuota }),
  of(kinds.ResourceQuota, { quota: byPlainName }),
  of(kinds.ResourceSlice, { fields: resourceSliceFields }),
  of(kinds.Secret, { fields: secretFields, quota: byPlainName }),
  of(kinds.Service, { fields: serviceFields, quota: serviceQuota }),
]);

/** Like `rulesOf`, but returns only the field and quota rules. */
export function clientRulesOf(rt: NamedResource & WithRules): ClientRules {
  return rt.rules ?? CLIENT_RULES.get(qualifiedResource(rt)) ?? {};
}
