/** Kinds of objects, their API paths, and the names that kubectl accepts for them. */
import { type DiscoveredResource, discoverResources } from '@kubelab/api/discovery';
import type { Subject } from './facts.ts';

/**
 * Sends a GET request for an API path. Resolves to undefined if the resource does not exist. With `accept`, a
 * reader may return that form of the objects instead of the whole ones.
 */
export type Read = <T>(path: string, accept?: string) => Promise<T | undefined>;

export const ONLY_METADATA =
  'application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io,application/json';

/** Like `Read`, for a response that is not JSON, such as a log. */
export type ReadText = (path: string) => Promise<string | undefined>;

export type Kind = Omit<Subject, 'namespace' | 'name'>;
export type FoundKind = Kind & { isNamespaced: boolean };

function builtIn(group: string, resource: string, kind: string): Kind {
  return { group, version: 'v1', resource, kind };
}

export const PODS = builtIn('', 'pods', 'Pod');
export const NODES = builtIn('', 'nodes', 'Node');
export const NAMESPACES = builtIn('', 'namespaces', 'Namespace');
export const EVENTS = builtIn('', 'events', 'Event');
export const SECRETS = builtIn('', 'secrets', 'Secret');
export const CONFIG_MAPS = builtIn('', 'configmaps', 'ConfigMap');
export const ACCOUNTS = builtIn('', 'serviceaccounts', 'ServiceAccount');
export const QUOTAS = builtIn('', 'resourcequotas', 'ResourceQuota');
export const AUTOSCALERS = {
  ...builtIn('autoscaling', 'horizontalpodautoscalers', 'HorizontalPodAutoscaler'),
  version: 'v2',
};
export const POD_METRICS = { ...builtIn('metrics.k8s.io', 'pods', 'PodMetrics'), version: 'v1beta1' };
export const SERVICES = builtIn('', 'services', 'Service');
export const CLAIMS = builtIn('', 'persistentvolumeclaims', 'PersistentVolumeClaim');
export const VOLUMES = builtIn('', 'persistentvolumes', 'PersistentVolume');
export const REPLICATION_CONTROLLERS = builtIn('', 'replicationcontrollers', 'ReplicationController');
export const DEPLOYMENTS = builtIn('apps', 'deployments', 'Deployment');
export const REPLICA_SETS = builtIn('apps', 'replicasets', 'ReplicaSet');
export const STATEFUL_SETS = builtIn('apps', 'statefulsets', 'StatefulSet');
export const DAEMON_SETS = builtIn('apps', 'daemonsets', 'DaemonSet');
export const REVISIONS = builtIn('apps', 'controllerrevisions', 'ControllerRevision');
export const JOBS = builtIn('batch', 'jobs', 'Job');
export const CRON_JOBS = builtIn('batch', 'cronjobs', 'CronJob');
export const BUDGETS = builtIn('policy', 'poddisruptionbudgets', 'PodDisruptionBudget');
export const PRIORITY_CLASSES = builtIn('scheduling.k8s.io', 'priorityclasses', 'PriorityClass');
export const TRUST_BUNDLES = builtIn('certificates.k8s.io', 'clustertrustbundles', 'ClusterTrustBundle');
export const POD_CERTIFICATE_REQUESTS = builtIn(
  'certificates.k8s.io',
  'podcertificaterequests',
  'PodCertificateRequest',
);
export const LEASES = builtIn('coordination.k8s.io', 'leases', 'Lease');
export const SLICES = builtIn('discovery.k8s.io', 'endpointslices', 'EndpointSlice');
export const STORAGE_CLASSES = builtIn('storage.k8s.io', 'storageclasses', 'StorageClass');
export const INGRESSES = builtIn('networking.k8s.io', 'ingresses', 'Ingress');
export const INGRESS_CLASSES = builtIn('networking.k8s.io', 'ingressclasses', 'IngressClass');
export const NETWORK_POLICIES = builtIn('networking.k8s.io', 'networkpolicies', 'NetworkPolicy');
export const API_SERVICES = builtIn('apiregistration.k8s.io', 'apiservices', 'APIService');
export const DEFINITIONS = builtIn(
  'apiextensions.k8s.io',
  'customresourcedefinitions',
  'CustomResourceDefinition',
);
export const WEBHOOK_CONFIGURATIONS = ['Mutating', 'Validating'].map((word) =>
  builtIn(
    'admissionregistration.k8s.io',
    `${word.toLowerCase()}webhookconfigurations`,
    `${word}WebhookConfiguration`,
  ),
);

export const WORKLOADS = [
  DEPLOYMENTS,
  STATEFUL_SETS,
  DAEMON_SETS,
  REPLICA_SETS,
  REPLICATION_CONTROLLERS,
  CRON_JOBS,
  JOBS,
];

export function isKind(one: Pick<Kind, 'group' | 'kind'>, other: Kind): boolean {
  return one.group === other.group && one.kind === other.kind;
}

export function pathOf({ group, version, resource }: Kind, namespace: string | undefined): string {
  const within = namespace === undefined ? '' : `/namespaces/${encodeURIComponent(namespace)}`;
  return `${group === '' ? '/api' : `/apis/${group}`}/${version}${within}/${resource}`;
}

/** Resolves a name as kubectl would: `deploy`, `Deployment`, `deployments.apps` or `deployments.v1.apps`. */
export async function findKind(read: Read, word: string): Promise<FoundKind | undefined> {
  return kindNamed((await discoverResources(read)).allVersions, word);
}

/**
 * Finds a kind by name. Returns the kind's preferred version even if `word` specifies another version,
 * because all versions serve the same objects.
 */
export function kindNamed(allVersions: readonly DiscoveredResource[], word: string): FoundKind | undefined {
  const [wanted = '', ...rest] = word.toLowerCase().split('.');
  const suffix = rest.join('.');
  const named = [
    ...allVersions.filter(({ resource, singularName, kind }) =>
      [resource, singularName, kind.toLowerCase()].includes(wanted),
    ),
    ...allVersions.filter(({ shortNames }) => shortNames.includes(wanted)),
  ];
  const found =
    named.find(
      ({ group, version }) => rest.length === 0 || [group, `${version}.${group}`].includes(suffix),
    ) ??
    // kubectl also accepts a prefix of the group name, as in `storageclass.storage`.
    named.find(({ group }) => group.startsWith(suffix));
  const best = allVersions.find(
    ({ group, resource }) => group === found?.group && resource === found.resource,
  );
  if (best === undefined) return undefined;
  const { group, version, resource, kind, namespaced } = best;
  return { group, version, resource, kind, isNamespaced: namespaced };
}
