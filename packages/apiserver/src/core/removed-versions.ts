import type { RequestInfo } from './request-info.ts';

/**
 * Removed API versions that old tutorials and manifests still use. Requests for them receive upstream's 404,
 * plus a warning with the replacement version. kubectl never sees the warning, because it finds out from
 * discovery that the version does not exist and sends no request.
 */
const REMOVED: readonly (readonly [version: string, since: string, successor: string, resources: string])[] =
  [
    [
      'admissionregistration.k8s.io/v1beta1',
      'v1.22',
      'v1',
      'mutatingwebhookconfigurations validatingwebhookconfigurations',
    ],
    ['apiextensions.k8s.io/v1beta1', 'v1.22', 'v1', 'customresourcedefinitions'],
    ['apps/v1beta1', 'v1.16', 'v1', 'deployments replicasets statefulsets'],
    ['apps/v1beta2', 'v1.16', 'v1', 'daemonsets deployments replicasets statefulsets'],
    ['autoscaling/v2beta1', 'v1.25', 'v2', 'horizontalpodautoscalers'],
    ['autoscaling/v2beta2', 'v1.26', 'v2', 'horizontalpodautoscalers'],
    ['batch/v1beta1', 'v1.25', 'v1', 'cronjobs'],
    ['certificates.k8s.io/v1alpha1', 'v1.37', 'v1', 'clustertrustbundles'],
    ['certificates.k8s.io/v1beta1', 'v1.22', 'v1', 'certificatesigningrequests'],
    ['coordination.k8s.io/v1beta1', 'v1.22', 'v1', 'leases'],
    ['discovery.k8s.io/v1beta1', 'v1.25', 'v1', 'endpointslices'],
    ['events.k8s.io/v1beta1', 'v1.25', 'v1', 'events'],
    ['extensions/v1beta1', 'v1.16', 'apps/v1', 'daemonsets deployments replicasets'],
    ['extensions/v1beta1', 'v1.22', 'networking.k8s.io/v1', 'ingresses'],
    ['networking.k8s.io/v1beta1', 'v1.22', 'v1', 'ingresses ingressclasses'],
    ['networking.k8s.io/v1beta1', 'v1.37', 'v1', 'ipaddresses servicecidrs'],
    ['policy/v1beta1', 'v1.25', 'v1', 'poddisruptionbudgets'],
    [
      'rbac.authorization.k8s.io/v1beta1',
      'v1.22',
      'v1',
      'clusterrolebindings clusterroles rolebindings roles',
    ],
    [
      'resource.k8s.io/v1beta1',
      'v1.38',
      'v1',
      'deviceclasses resourceclaims resourceclaimtemplates resourceslices',
    ],
    ['scheduling.k8s.io/v1alpha2', 'v1.37', 'v1beta1', 'podgroups workloads'],
    ['scheduling.k8s.io/v1beta1', 'v1.22', 'v1', 'priorityclasses'],
    ['storage.k8s.io/v1beta1', 'v1.22', 'v1', 'csidrivers csinodes storageclasses volumeattachments'],
    ['storage.k8s.io/v1beta1', 'v1.37', 'v1', 'volumeattributesclasses'],
  ];

/** Returns the warning for a request to a removed API version, or undefined for any other request. */
export function removedVersionHint({ group, version, resource }: RequestInfo): string | undefined {
  const found = REMOVED.find(
    ([removed, , , resources]) =>
      removed === `${group}/${version}` && resources.split(' ').includes(resource),
  );
  if (found === undefined) return undefined;

  const [removed, since, successor] = found;
  const replacement = successor.includes('/') ? successor : `${group}/${successor}`;
  return `${resource} of ${removed} were removed in ${since}; use ${replacement}`;
}

/** Returns the release in which a deprecated API is removed, such as `1.39`, if its warning names one. */
export function removedReleaseOf(deprecation: string): string | undefined {
  return /unavailable in v(\d+\.\d+)/.exec(deprecation)?.[1];
}
