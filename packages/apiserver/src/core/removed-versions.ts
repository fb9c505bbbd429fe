import type { RequestInfo } from './request-info.ts';

/**
 * Removed API versions that old tutorials and manifests still use. Requests for them receive upstream's 404,
 * plus a warning with the replacement version. kubectl never sees the warning, because it finds out from
 * discovery that the version does not exist and sends no request.
 */
const REMOVED: Readonly<Record<string, readonly [since: string, successor: string, resources: string]>> = {
  'admissionregistration.k8s.io/v1beta1': [
    'v1.22',
    'admissionregistration.k8s.io/v1',
    'mutatingwebhookconfigurations validatingwebhookconfigurations',
  ],
  'apiextensions.k8s.io/v1beta1': ['v1.22', 'apiextensions.k8s.io/v1', 'customresourcedefinitions'],
  'apps/v1beta1': ['v1.16', 'apps/v1', 'deployments replicasets statefulsets'],
  'apps/v1beta2': ['v1.16', 'apps/v1', 'daemonsets deployments replicasets statefulsets'],
  'autoscaling/v2beta1': ['v1.25', 'autoscaling/v2', 'horizontalpodautoscalers'],
  'autoscaling/v2beta2': ['v1.26', 'autoscaling/v2', 'horizontalpodautoscalers'],
  'batch/v1beta1': ['v1.25', 'batch/v1', 'cronjobs'],
  'certificates.k8s.io/v1beta1': ['v1.22', 'certificates.k8s.io/v1', 'certificatesigningrequests'],
  'coordination.k8s.io/v1beta1': ['v1.22', 'coordination.k8s.io/v1', 'leases'],
  'discovery.k8s.io/v1beta1': ['v1.25', 'discovery.k8s.io/v1', 'endpointslices'],
  'events.k8s.io/v1beta1': ['v1.25', 'events.k8s.io/v1', 'events'],
  'extensions/v1beta1': ['v1.16', 'apps/v1', 'daemonsets deployments replicasets'],
  'networking.k8s.io/v1beta1': ['v1.22', 'networking.k8s.io/v1', 'ingresses ingressclasses'],
  'policy/v1beta1': ['v1.25', 'policy/v1', 'poddisruptionbudgets'],
  'rbac.authorization.k8s.io/v1beta1': [
    'v1.22',
    'rbac.authorization.k8s.io/v1',
    'clusterrolebindings clusterroles rolebindings roles',
  ],
  'scheduling.k8s.io/v1beta1': ['v1.22', 'scheduling.k8s.io/v1', 'priorityclasses'],
  'storage.k8s.io/v1beta1': [
    'v1.22',
    'storage.k8s.io/v1',
    'csidrivers csinodes storageclasses volumeattachments',
  ],
};

/** Returns the warning for a request to a removed API version, or undefined for any other request. */
export function removedVersionHint(info: RequestInfo): string | undefined {
  const asked = `${info.group}/${info.version}`;
  if (asked === 'extensions/v1beta1' && info.resource === 'ingresses')
    return 'ingresses of extensions/v1beta1 were removed in v1.22; use networking.k8s.io/v1';
  const [since, successor, resources = ''] = Object.hasOwn(REMOVED, asked) ? (REMOVED[asked] ?? []) : [];
  if (!resources.split(' ').includes(info.resource)) return undefined;
  return `${info.resource} of ${asked} were removed in ${since}; use ${successor}`;
}

/** Returns the release in which a deprecated API is removed, such as `1.39`, if its warning names one. */
export function removedReleaseOf(deprecation: string): string | undefined {
  return /unavailable in v(\d+\.\d+)/.exec(deprecation)?.[1];
}
