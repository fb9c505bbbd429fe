import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PLUGINS } from './plugins.ts';

/**
 * The admission plugins of Kubernetes in the order in which they run. Those in parentheses are off by
 * default.
 */
const UPSTREAM = `
  (AlwaysAdmit) (NamespaceAutoProvision) NamespaceLifecycle (NamespaceExists) (LimitPodHardAntiAffinityTopology) LimitRanger
  ServiceAccount (NodeRestriction) TaintNodesByCondition (AlwaysPullImages) (ImagePolicyWebhook) PodSecurity (PodNodeSelector) Priority
  DefaultTolerationSeconds (PodTolerationRestriction) (EventRateLimit) (ExtendedResourceToleration) DefaultStorageClass
  StorageObjectInUseProtection PodGroupProtection (OwnerReferencesPermissionEnforcement) PersistentVolumeClaimResize RuntimeClass
  CertificateApproval CertificateSigning ClusterTrustBundleAttest CertificateSubjectRestriction DefaultIngressClass
  (DenyServiceExternalIPs) PodTopologyLabels NodeDeclaredFeatureValidator PodResizeValidator
  MutatingAdmissionPolicy MutatingAdmissionWebhook ValidatingAdmissionPolicy AuthorizationConditionsEnforcer
  ValidatingAdmissionWebhook ResourceQuota (AlwaysDeny)
`;

test('every admission plugin of Kubernetes exists, in the same order and with the same default', () => {
  assert.deepEqual(
    PLUGINS.map(({ name, isDefault }) => (isDefault ? name : `(${name})`)),
    // kubelab enables NodeRestriction, as kubeadm does.
    UPSTREAM.replace('(NodeRestriction)', 'NodeRestriction').trim().split(/\s+/),
  );
});
