import type { PolicyRule } from '@kubelab/api';
import { allow, type BootstrapRole, events, READ, serviceAccount, user } from './rule.ts';

/** Upstream's roles for these controllers do not allow recording events. */
const WITHOUT_EVENTS: ReadonlySet<string> = new Set([
  'clusterrole-aggregation-controller',
  'legacy-service-account-token-cleaner',
  'namespace-controller',
  'pod-garbage-collector',
  'podcertificaterequestcleaner',
  'storage-version-migrator-controller',
]);

/**
 * One role for each controller. The rules match upstream's, so kubelab's and upstream's controller managers
 * both work with either API server. Permissions that only kubelab's controllers need are in separate roles.
 */
export const controllerRoles: readonly BootstrapRole[] = [
  ...Object.entries({ ...rulesByController(), ...rulesByOwnController() }).map(([name, rules]) =>
    role(`system:controller:${name}`, name, WITHOUT_EVENTS.has(name) ? rules : [...rules, events]),
  ),
  // kubelab's volume binder also provisions volumes for the lab's StorageClasses. It annotates a Node to tell
  // that node which volume directories to remove.
  role('kubelab:volume-folders', 'persistent-volume-binder', [allow('patch').of('', 'nodes')]),
  // Upstream needs no such role, because it leaves the approval of kubelet serving certificates to
  // administrators.
  role('kubelab:serving-certificates', 'certificate-controller', [
    allow('approve').of('certificates.k8s.io', 'signers', 'kubernetes.io/kubelet-serving'),
  ]),
];

/**
 * Builds a role that is bound to the controller's service account and to the user
 * `system:kube-controller-manager`.
 */
function role(name: string, account: string, rules: readonly PolicyRule[]): BootstrapRole {
  return {
    name,
    rules,
    subjects: [serviceAccount('kube-system', account), user('system:kube-controller-manager')],
  };
}

/** Returns the rules for the controllers that exist only in kubelab, keyed by controller name. */
function rulesByOwnController(): Record<string, PolicyRule[]> {
  return {
    'cluster-dns-controller': [
      allow('create').of('', 'services configmaps endpoints endpoints/restricted'),
      allow('update').of('', 'endpoints services services/finalizers', 'kube-dns'),
      allow('get update').of('', 'configmaps', 'coredns'),
      allow('create').of('apps', 'deployments'),
      allow('update').of('apps', 'deployments deployments/status', 'coredns'),
      allow('create update').of('discovery.k8s.io', 'endpointslices'),
    ],
    'gateway-api-installer': [
      allow('create get patch').of('apiextensions.k8s.io', 'customresourcedefinitions'),
      allow('create').of('gateway.networking.k8s.io', 'gatewayclasses'),
      allow('patch').of('', 'namespaces', 'kube-system'),
    ],
    'storage-class-installer': [
      allow('create').of('storage.k8s.io', 'storageclasses'),
      allow('patch').of('', 'namespaces', 'kube-system'),
    ],
  };
}

function rulesByController(): Record<string, PolicyRule[]> {
  return {
    'attachdetach-controller': [
      allow('list watch').of('', 'persistentvolumes persistentvolumeclaims'),
      allow(READ).of('', 'nodes'),
      allow('patch update').of('', 'nodes/status'),
      allow('list watch').of('', 'pods'),
      allow('create delete get list watch').of('storage.k8s.io', 'volumeattachments'),
      allow(READ).of('storage.k8s.io', 'csidrivers csinodes'),
    ],
    'certificate-controller': [
      allow('delete get list watch').of('certificates.k8s.io', 'certificatesigningrequests'),
      allow('update').of(
        'certificates.k8s.io',
        'certificatesigningrequests/status certificatesigningrequests/approval',
      ),
      allow('approve').of('certificates.k8s.io', 'signers', 'kubernetes.io/kube-apiserver-client-kubelet'),
      allow('sign').of(
        'certificates.k8s.io',
        'signers',
        'kubernetes.io/kube-apiserver-client kubernetes.io/kube-apiserver-client-kubelet ' +
          'kubernetes.io/kubelet-serving kubernetes.io/legacy-unknown',
      ),
      allow('create').of('authorization.k8s.io', 'subjectaccessreviews'),
    ],
    'clusterrole-aggregation-controller': [
      allow('escalate get list patch update watch').of('rbac.authorization.k8s.io', 'clusterroles'),
    ],
    'cronjob-controller': [
      allow('get list update watch').of('batch', 'cronjobs'),
      allow('create delete get list patch update watch').of('batch', 'jobs'),
      allow('update').of('batch', 'cronjobs/finalizers'),
      allow('update').of('batch', 'cronjobs/status'),
      allow('delete list watch').of('', 'pods'),
    ],
    'daemon-set-controller': [
      allow(READ).of('apps', 'daemonsets'),
      allow('update').of('apps', 'daemonsets/finalizers'),
      allow('update').of('apps', 'daemonsets/status'),
      allow('list watch').of('', 'nodes'),
      allow('create delete list patch watch').of('', 'pods'),
      allow('create').of('', 'pods/binding'),
      allow('create delete get list patch update watch').of('apps', 'controllerrevisions'),
    ],
    'deployment-controller': [
      allow('get list update watch').of('apps', 'deployments'),
      allow('update').of('apps', 'deployments/finalizers'),
      allow('update').of('apps', 'deployments/status'),
      allow('create delete get list patch update watch').of('apps', 'replicasets'),
      allow('get list update watch').of('', 'pods'),
    ],
    'disruption-controller': [
      allow(READ).of('apps', 'deployments replicasets statefulsets'),
      allow(READ).of('', 'replicationcontrollers'),
      allow(READ).of('policy', 'poddisruptionbudgets'),
      allow('update').of('policy', 'poddisruptionbudgets/status'),
      allow('patch update').of('', 'pods/status'),
      allow('get').of('*', '*/scale'),
    ],
    'endpoint-controller': [
      allow(READ).of('', 'pods services'),
      allow('create delete get list update watch').of('', 'endpoints'),
      allow('create').of('', 'endpoints/restricted'),
    ],
    'endpointslice-controller': [
      allow(READ).of('', 'nodes pods services'),
      allow('update').of('', 'services/finalizers'),
      allow('create delete get list update watch').of('discovery.k8s.io', 'endpointslices'),
    ],
    'endpointslicemirroring-controller': [
      allow(READ).of('', 'endpoints services'),
      allow('update').of('', 'endpoints/finalizers services/finalizers'),
      allow('create delete get list update watch').of('discovery.k8s.io', 'endpointslices'),
    ],
    'ephemeral-volume-controller': [
      allow('update').of('', 'pods/finalizers'),
      allow(READ).of('', 'pods'),
      allow('create get list watch').of('', 'persistentvolumeclaims'),
    ],
    'expand-controller': [
      allow('get list patch update watch').of('', 'persistentvolumes'),
      allow('patch update').of('', 'persistentvolumeclaims/status'),
      allow(READ).of('', 'persistentvolumeclaims'),
    ],
    'generic-garbage-collector': [allow('delete get list patch update watch').of('*', '*')],
    'horizontal-pod-autoscaler': [
      allow(READ).of('autoscaling', 'horizontalpodautoscalers'),
      allow('update').of('autoscaling', 'horizontalpodautoscalers/status'),
      allow('get update').of('*', '*/scale'),
      allow('list watch').of('', 'pods'),
      allow('list watch').of('metrics.k8s.io', 'pods'),
      allow(READ).of('custom.metrics.k8s.io', '*'),
      allow(READ).of('external.metrics.k8s.io', '*'),
    ],
    'job-controller': [
      allow('get list patch update watch').of('batch', 'jobs'),
      allow('update').of('batch', 'jobs/status'),
      allow('update').of('batch', 'jobs/finalizers'),
      allow('create delete list patch watch').of('', 'pods'),
    ],
    'kube-apiserver-serving-clustertrustbundle-publisher': [
      allow('attest').of('certificates.k8s.io', 'signers', 'kubernetes.io/kube-apiserver-serving'),
      allow('create delete list update watch').of('certificates.k8s.io', 'clustertrustbundles'),
    ],
    'legacy-service-account-token-cleaner': [
      allow('get').of('', 'configmaps', 'kube-apiserver-legacy-service-account-token-tracking'),
      allow('delete patch').of('', 'secrets'),
    ],
    'namespace-controller': [
      allow('delete get list watch').of('', 'namespaces'),
      allow('update').of('', 'namespaces/finalize namespaces/status'),
      allow('delete deletecollection get list watch').of('*', '*'),
    ],
    'node-controller': [
      allow('delete get list patch update watch').of('', 'nodes'),
      allow('patch update').of('', 'nodes/status'),
      allow('patch update').of('', 'pods/status'),
      allow('delete list get watch').of('', 'pods'),
      allow(READ).of('coordination.k8s.io', 'leases'),
    ],
    'persistent-volume-binder': [
      allow('create delete get list update watch').of('', 'persistentvolumes'),
      allow('update').of('', 'persistentvolumes/status'),
      allow('get list update watch').of('', 'persistentvolumeclaims'),
      allow('update').of('', 'persistentvolumeclaims/status'),
      allow('create delete get list watch').of('', 'pods'),
      allow(READ).of('storage.k8s.io', 'storageclasses'),
      allow('list watch').of('', 'nodes'),
      allow('watch').of('', 'events'),
    ],
    'pod-garbage-collector': [
      allow('delete list watch').of('', 'pods'),
      allow('get list watch').of('', 'nodes'),
      allow('patch').of('', 'pods/status'),
    ],
    podcertificaterequestcleaner: [
      allow('delete get list watch').of('certificates.k8s.io', 'podcertificaterequests'),
    ],
    'podgroup-protection-controller': [
      allow('get list update watch').of('scheduling.k8s.io', 'podgroups'),
      allow(READ).of('', 'pods'),
    ],
    'pv-protection-controller': [allow('get list update watch').of('', 'persistentvolumes')],
    'volumeattributesclass-protection-controller': [
      allow('get list update watch').of('storage.k8s.io', 'volumeattributesclasses'),
      allow('get list watch').of('', 'persistentvolumes persistentvolumeclaims'),
    ],
    'pvc-protection-controller': [
      allow('update').of('', 'persistentvolumeclaims/status'),
      allow('get list update watch').of('', 'persistentvolumeclaims'),
      allow(READ).of('', 'pods'),
    ],
    'replicaset-controller': [
      allow('get list update watch').of('apps', 'replicasets'),
      allow('update').of('apps', 'replicasets/status'),
      allow('update').of('apps', 'replicasets/finalizers'),
      allow('create delete list patch watch').of('', 'pods'),
    ],
    'replication-controller': [
      allow('get list update watch').of('', 'replicationcontrollers'),
      allow('update').of('', 'replicationcontrollers/status'),
      allow('update').of('', 'replicationcontrollers/finalizers'),
      allow('create delete list patch watch').of('', 'pods'),
    ],
    'device-taint-eviction-controller': [
      allow(READ).of('resource.k8s.io', 'resourceclaims resourceslices deviceclasses devicetaintrules'),
      allow('update patch').of('resource.k8s.io', 'devicetaintrules/status'),
      allow('get list watch delete').of('', 'pods'),
      allow('patch update').of('', 'pods/status'),
    ],
    'resource-claim-controller': [
      allow('create delete get list watch').of('resource.k8s.io', 'resourceclaims'),
      allow('update patch').of(
        'resource.k8s.io',
        'resourceclaims resourceclaims/status resourceclaims/binding',
      ),
      allow(READ).of('', 'pods'),
      allow('update').of('', 'pods/finalizers'),
      allow('update patch').of('', 'pods/status'),
    ],
    'resourcequota-controller': [
      allow('list watch').of('*', '*'),
      allow('update').of('', 'resourcequotas/status'),
    ],
    'root-ca-cert-publisher': [allow('create update').of('', 'configmaps')],
    'route-controller': [allow('list watch').of('', 'nodes'), allow('patch').of('', 'nodes/status')],
    'selinux-warning-controller': [
      allow(READ).of('', 'persistentvolumeclaims persistentvolumes pods'),
      allow(READ).of('storage.k8s.io', 'csidrivers'),
    ],
    'service-account-controller': [allow('create').of('', 'serviceaccounts')],
    'storage-version-migrator-controller': [
      allow('list patch').of('*', '*'),
      allow('get').of('apiextensions.k8s.io', 'customresourcedefinitions'),
      allow('patch').of('apiextensions.k8s.io', 'customresourcedefinitions/status'),
      allow('update').of('storagemigration.k8s.io', 'storageversionmigrations/status'),
    ],
    'service-cidrs-controller': [
      allow('get list patch update watch').of('networking.k8s.io', 'servicecidrs'),
      allow('patch update').of('networking.k8s.io', 'servicecidrs/finalizers servicecidrs/status'),
      allow(READ).of('networking.k8s.io', 'ipaddresses'),
    ],
    'service-controller': [
      allow(READ).of('', 'services'),
      allow('list watch').of('', 'nodes'),
      allow('patch update').of('', 'services/status'),
    ],
    'statefulset-controller': [
      allow('list watch get').of('', 'pods'),
      allow('get list watch').of('apps', 'statefulsets'),
      allow('update').of('apps', 'statefulsets/status'),
      allow('update').of('apps', 'statefulsets/finalizers'),
      allow('create delete get patch update').of('', 'pods'),
      allow('create delete get list patch update watch').of('apps', 'controllerrevisions'),
      allow('create get list watch delete update').of('', 'persistentvolumeclaims'),
      allow('update').of('', 'pods/finalizers'),
    ],
    'ttl-after-finished-controller': [allow('delete get list watch').of('batch', 'jobs')],
    'ttl-controller': [allow('update patch list watch').of('', 'nodes')],
    'validatingadmissionpolicy-status-controller': [
      allow(READ).of('admissionregistration.k8s.io', 'validatingadmissionpolicies'),
      allow('get patch update').of('admissionregistration.k8s.io', 'validatingadmissionpolicies/status'),
    ],
  };
}
