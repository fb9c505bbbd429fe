/**
 * Lists the admission plugins. Admission comes after authorization and before an object is stored, and
 * applies to writes but not to reads. Plugins first get to change the object, for example to add defaults,
 * and then to reject it.
 *
 * The order matters, because a plugin sees the changes of those before it. `admissionPlugins` selects the
 * ones that the flags and feature gates enable.
 *
 * In Kubernetes: `AllOrderedPlugins` and `DefaultOffAdmissionPlugins` in
 * pkg/kubeapiserver/options/plugins.go.
 */
import type { ServedResource } from '@kubelab/api/server';
import { UsageError } from '@kubelab/component-base';
import type { Feature } from '@kubelab/component-base/feature-gates';
import type { Context } from '../context.ts';
import type { AdmissionPlugin } from '../contracts/admission.ts';
import type { ApiServerFlags } from '../flags.ts';
import type { Storage } from '../objects/storage.ts';
import { alwaysAdmit, alwaysDeny } from './always-decide.ts';
import { alwaysPullImages } from './always-pull-images.ts';
import {
  certificateApproval,
  certificateConditionTimes,
  certificateRequester,
  certificateSigning,
  certificateSubjectRestriction,
  clusterTrustBundleAttest,
  podCertificateSigning,
} from './certificate-requests.ts';
import { defaultIngressClass } from './default-ingress-class.ts';
import { defaultStorageClass } from './default-storage-class.ts';
import { defaultTolerationSeconds } from './default-toleration-seconds.ts';
import { denyServiceExternalIPs } from './deny-service-external-ips.ts';
import { eventRateLimit } from './event-rate-limit.ts';
import { extendedResourceToleration } from './extended-resource-toleration.ts';
import { imagePolicyWebhook } from './image-policy-webhook.ts';
import { limitPodHardAntiAffinityTopology } from './limit-pod-hard-anti-affinity-topology.ts';
import { limitRanger } from './limit-ranger.ts';
import { namespaceAutoProvision } from './namespace-auto-provision.ts';
import { namespaceExists } from './namespace-exists.ts';
import { namespaceLifecycle } from './namespace-lifecycle.ts';
import { networkPolicySupport } from './network-policy-support.ts';
import { nodeDeclaredFeatureValidator } from './node-declared-features.ts';
import { nodeRestriction } from './node-restriction.ts';
import { ownerReferencesPermissionEnforcement } from './owner-references-permission-enforcement.ts';
import { persistentVolumeClaimResize } from './persistent-volume-claim-resize.ts';
import { podGroupProtection } from './pod-groups.ts';
import { podNodeSelector } from './pod-node-selector.ts';
import { podResizeValidator } from './pod-resize-validator.ts';
import { podSecurity } from './pod-security/admission.ts';
import { podTolerationRestriction } from './pod-toleration-restriction.ts';
import { podTopologyLabels } from './pod-topology-labels.ts';
import { admissionConfiguration } from './policies/configuration.ts';
import { mutatingPolicies } from './policies/mutating.ts';
import { validatingPolicies } from './policies/validating.ts';
import { priorityAdmission } from './priority.ts';
import type { AdmissionConfiguration } from './read-configuration.ts';
import { resourceQuotaAdmission } from './resource-quota.ts';
import { runtimeClassAdmission } from './runtime-class.ts';
import { serviceAccountAdmission } from './service-account.ts';
import { storageObjectInUseProtection } from './storage-object-in-use-protection.ts';
import { taintNodesByCondition } from './taint-nodes-by-condition.ts';
import { mutatingWebhooks, validatingWebhooks, type WebhookDeps } from './webhooks/admission.ts';

type AdmissionDeps = Context<ApiServerFlags> &
  Storage &
  WebhookDeps & { readonly createNamespace: (name: string) => Promise<void> };

interface PluginDeps extends AdmissionDeps {
  readonly upToDate: () => Promise<void>;
  readonly configuration: AdmissionConfiguration;
  /** All served resources, because the parameters of policies may be of any kind. */
  readonly kinds: () => readonly ServedResource[];
}

interface Entry {
  readonly name: string;
  /**
   * Whether the plugin is enabled by default. It can still be turned off with `--disable-admission-plugins`.
   */
  readonly isDefault: boolean;
  readonly make: (deps: PluginDeps) => AdmissionPlugin;
  /** The feature gate that the plugin requires. */
  readonly feature?: Feature;
}

const on = (name: string, make: Entry['make']): Entry => ({ name, isDefault: true, make });
const off = (name: string, make: Entry['make']): Entry => ({ name, isDefault: false, make });

/** All plugins, in the order in which they run. */
export const PLUGINS: readonly Entry[] = [
  off('AlwaysAdmit', () => alwaysAdmit),
  off('NamespaceAutoProvision', namespaceAutoProvision),
  on('NamespaceLifecycle', ({ lookup }) => namespaceLifecycle(lookup)),
  off('NamespaceExists', ({ lookup }) => namespaceExists(lookup)),
  off('LimitPodHardAntiAffinityTopology', () => limitPodHardAntiAffinityTopology),
  on('LimitRanger', ({ lookup }) => limitRanger(lookup)),
  on('ServiceAccount', serviceAccountAdmission),
  on('NodeRestriction', nodeRestriction),
  on('TaintNodesByCondition', () => taintNodesByCondition),
  off('AlwaysPullImages', () => alwaysPullImages),
  off('ImagePolicyWebhook', ({ clock, configuration }) =>
    imagePolicyWebhook(clock, configuration.imagePolicy),
  ),
  on('PodSecurity', ({ lookup, configuration, admissionMetrics }) =>
    podSecurity(lookup, configuration.podSecurity, admissionMetrics.podSecurity),
  ),
  off('PodNodeSelector', ({ lookup }) => podNodeSelector(lookup)),
  on('Priority', ({ lookup }) => priorityAdmission(lookup)),
  on('DefaultTolerationSeconds', ({ flags }) => defaultTolerationSeconds(flags)),
  off('PodTolerationRestriction', ({ lookup, configuration }) =>
    podTolerationRestriction(lookup, configuration.podTolerations),
  ),
  off('EventRateLimit', ({ clock, configuration }) => eventRateLimit(clock, configuration.eventLimits)),
  off('ExtendedResourceToleration', () => extendedResourceToleration),
  on('DefaultStorageClass', defaultStorageClass),
  on('StorageObjectInUseProtection', () => storageObjectInUseProtection),
  { ...on('PodGroupProtection', () => podGroupProtection), feature: 'GenericWorkload' },
  off('OwnerReferencesPermissionEnforcement', ownerReferencesPermissionEnforcement),
  on('PersistentVolumeClaimResize', ({ lookup }) => persistentVolumeClaimResize(lookup)),
  on('RuntimeClass', ({ lookup }) => runtimeClassAdmission(lookup)),
  on('CertificateApproval', ({ authorizer }) => certificateApproval(authorizer)),
  on('CertificateSigning', ({ authorizer }) => certificateSigning(authorizer)),
  {
    ...on('ClusterTrustBundleAttest', ({ authorizer }) => clusterTrustBundleAttest(authorizer)),
    feature: 'ClusterTrustBundle',
  },
  on('CertificateSubjectRestriction', () => certificateSubjectRestriction),
  on('DefaultIngressClass', defaultIngressClass),
  off('DenyServiceExternalIPs', () => denyServiceExternalIPs),
  {
    ...on('PodTopologyLabels', ({ lookup }) => podTopologyLabels(lookup)),
    feature: 'PodTopologyLabelsAdmission',
  },
  on('NodeDeclaredFeatureValidator', ({ lookup }) => nodeDeclaredFeatureValidator(lookup)),
  on('PodResizeValidator', ({ lookup }) => podResizeValidator(lookup)),
  { ...on('MutatingAdmissionPolicy', mutatingPolicies), feature: 'MutatingAdmissionPolicy' },
  on('MutatingAdmissionWebhook', (deps) =>
    mutatingWebhooks(
      { ...deps, credentials: deps.configuration.mutatingCredentials },
      deps.configuration.staticOrder,
    ),
  ),
  on('ValidatingAdmissionPolicy', validatingPolicies),
  // This plugin has nothing to enforce without the alpha feature ConditionalAuthorization.
  on('AuthorizationConditionsEnforcer', () => alwaysAdmit),
  on('ValidatingAdmissionWebhook', (deps) =>
    validatingWebhooks({ ...deps, credentials: deps.configuration.validatingCredentials }),
  ),
  on('ResourceQuota', resourceQuotaAdmission),
  off('AlwaysDeny', () => alwaysDeny),
];

/** Returns the enabled plugins. Throws if a plugin name is unknown, or is both enabled and disabled. */
export function admissionPlugins(
  configuration: AdmissionConfiguration,
  given: Omit<AdmissionDeps, 'kinds' | 'upToDate'>,
): AdmissionPlugin[] {
  const { flags, objects, served } = given;
  const deps: PluginDeps = {
    ...given,
    configuration,
    upToDate: () => objects.upToDate(),
    kinds: () => served.all,
  };
  const enabled = flags['enable-admission-plugins'];
  const disabled = flags['disable-admission-plugins'];
  for (const name of [...enabled, ...disabled]) {
    if (!PLUGINS.some((entry) => entry.name === name))
      throw new UsageError(`unknown admission plugin: ${name}`);
    if (enabled.includes(name) && disabled.includes(name))
      throw new UsageError(`${name} in enable-admission-plugins and disable-admission-plugins is overlapped`);
  }
  const chosen = PLUGINS.filter(
    ({ name, isDefault, feature }) =>
      (enabled.includes(name) || (isDefault && !disabled.includes(name))) &&
      (feature === undefined || deps.features.enabled(feature)),
  );
  return [
    certificateRequester,
    certificateConditionTimes(deps.clock),
    podCertificateSigning(deps.authorizer),
    admissionConfiguration(deps.features),
    networkPolicySupport(deps),
    ...chosen.map(({ make }) => make(deps)),
  ];
}
