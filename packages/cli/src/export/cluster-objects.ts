import { defaultCorefile } from '@kubelab/api/cluster-dns';
import { isMarked, type Manifest } from './manifest.ts';

/**
 * Decides which objects were created by users. The other objects are runtime state, defaults that every
 * cluster has, and objects that controllers derive from the users' objects. Pure.
 */

/** Resources that hold this cluster's runtime state and are not exported, as `resource.group`. */
const FACTS: ReadonlySet<string> = new Set([
  'componentstatuses',
  'events',
  'events.events.k8s.io',
  'nodes',
  'leases.coordination.k8s.io',
  'leasecandidates.coordination.k8s.io',
  'certificatesigningrequests.certificates.k8s.io',
  'controllerrevisions.apps',
  'csinodes.storage.k8s.io',
  'csistoragecapacities.storage.k8s.io',
  'volumeattachments.storage.k8s.io',
  'ipaddresses.networking.k8s.io',
  'resourceslices.resource.k8s.io',
]);

/** Objects that every cluster has, as `Kind namespace/name`. */
const DEFAULTS: ReadonlySet<string> = new Set([
  ...['Service', 'Endpoints', 'EndpointSlice'].flatMap((kind) => [
    `${kind} default/kubernetes`,
    `${kind} kube-system/kube-dns`,
  ]),
  'ConfigMap kube-system/extension-apiserver-authentication',
  'ConfigMap kube-system/kube-apiserver-legacy-service-account-token-tracking',
  'Service kube-system/kubelab-ingress',
  'ServiceCIDR kubernetes',
  'PriorityClass system-cluster-critical',
  'PriorityClass system-node-critical',
  'IngressClass kubelab',
  'GatewayClass kubelab',
]);

/**
 * Every cluster has these namespaces, each with a default ServiceAccount. They are only exported if a user
 * has changed them.
 */
const NAMESPACES = ['default', 'kube-system', 'kube-public', 'kube-node-lease'];
const ACCOUNT_FIELDS = ['imagePullSecrets', 'automountServiceAccountToken'];
const LAB_CLASSES: Readonly<Record<string, string>> = {
  standard: 'node.storage.kubelab.dev',
  shared: 'shared.storage.kubelab.dev',
};

/** Labels that mark objects as managed by an API server or a controller. */
const MANAGED_LABELS = [
  'kubernetes.io/bootstrapping',
  'kube-aggregator.kubernetes.io/automanaged',
  'endpointslice.kubernetes.io/managed-by',
];
const MANAGED_ANNOTATIONS = [
  'apf.kubernetes.io/autoupdate-spec',
  'kubernetes.io/config.mirror',
  'kubelab.dev/member',
  'pv.kubernetes.io/provisioned-by',
];

/** Reports whether users can create objects of this resource. */
export function isUsersResource({ resource, group }: { resource: string; group: string }): boolean {
  return !FACTS.has(group === '' ? resource : `${resource}.${group}`);
}

const BUILT_IN_GROUPS = /^(v1$|(discovery|networking|gateway\.networking|scheduling|storage)\.k8s\.io\/)/;

/**
 * Returns the object's kind if it is in one of `BUILT_IN_GROUPS`. The group matters, because a custom
 * resource can have the same kind name as a built-in one.
 */
export function builtInKind({ apiVersion, kind }: Manifest): string | undefined {
  return BUILT_IN_GROUPS.test(apiVersion) ? kind : undefined;
}

/** Reports whether a user created the object, based only on the object's own fields. */
export function isUsersObject(object: Manifest): boolean {
  const { metadata } = object;
  const kind = builtInKind(object);
  const { name, namespace, labels = {}, annotations = {}, ownerReferences = [] } = metadata;
  if (metadata.deletionTimestamp !== undefined) return false;
  if (ownerReferences.some(({ controller }) => controller === true)) return false;
  if (DEFAULTS.has(`${kind} ${namespace === undefined ? '' : `${namespace}/`}${name}`)) return false;
  if (MANAGED_ANNOTATIONS.some((key) => annotations[key] !== undefined)) return false;
  // Check the label's value too, because user-created EndpointSlices also have a managed-by label.
  if (MANAGED_LABELS.some((key) => labels[key] !== undefined && !isForeignSlice(labels[key]))) return false;
  switch (kind) {
    case 'ClusterTrustBundle':
      return !name.startsWith('kubernetes.io:kube-apiserver-serving:');
    case 'ConfigMap':
      return name !== 'kube-root-ca.crt' && !(name === 'coredns' && isUnedited(object.data));
    case 'Secret':
      return object.type !== 'kubernetes.io/service-account-token';
    case 'ServiceAccount':
      return name !== 'default' || isMarked(object) || ACCOUNT_FIELDS.some((field) => field in object);
    case 'Namespace':
      return !NAMESPACES.includes(name) || isMarked(object);
    case 'StorageClass':
      return object.provisioner !== LAB_CLASSES[name];
    default:
      return true;
  }
}

/** Reports whether the ConfigMap data contains the default Corefile of a new lab. */
function isUnedited(data: unknown): boolean {
  const { Corefile = '' } = (data ?? {}) as { Corefile?: string };
  const clusterDomain = /kubernetes (\S+)/.exec(Corefile)?.[1] ?? '';
  return Corefile === defaultCorefile(clusterDomain);
}

function isForeignSlice(manager: string | undefined): boolean {
  return (
    manager !== undefined && manager !== '' && !/^(true|onstart|rbac-defaults|.*\.k8s\.io)$/.test(manager)
  );
}

const GATEWAYS = 'gateway.networking.k8s.io';

/** Drops the Gateway API CRDs, which every lab has, unless users have created Gateway API objects. */
export function withoutUnusedGateways(objects: readonly Manifest[]): Manifest[] {
  const isUsed = objects.some(({ apiVersion }) => apiVersion.startsWith(`${GATEWAYS}/`));
  return objects.filter(
    ({ kind, spec }) => isUsed || kind !== 'CustomResourceDefinition' || spec?.group !== GATEWAYS,
  );
}

/** Drops the Endpoints that belong to a Service with a selector, because a controller creates those. */
export function withoutManagedEndpoints(objects: readonly Manifest[]): Manifest[] {
  const selecting = new Set(
    objects
      .filter((object) => builtInKind(object) === 'Service' && object.spec?.selector !== undefined)
      .map(({ metadata }) => `${metadata.namespace}/${metadata.name}`),
  );
  return objects.filter(
    (object) =>
      builtInKind(object) !== 'Endpoints' ||
      !selecting.has(`${object.metadata.namespace}/${object.metadata.name}`),
  );
}
