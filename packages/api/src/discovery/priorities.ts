/**
 * The order of groups and versions in discovery. If several groups have a resource of the same name, clients
 * take it from the first.
 */

const GROUP_PRIORITIES: Readonly<Record<string, number>> = {
  'apiregistration.k8s.io': 20_000,
  '': 18_000,
  apps: 17_800,
  'events.k8s.io': 17_750,
  'authentication.k8s.io': 17_700,
  'authorization.k8s.io': 17_600,
  autoscaling: 17_500,
  batch: 17_400,
  'certificates.k8s.io': 17_300,
  'networking.k8s.io': 17_200,
  policy: 17_100,
  'rbac.authorization.k8s.io': 17_000,
  'storage.k8s.io': 16_800,
  'apiextensions.k8s.io': 16_700,
  'admissionregistration.k8s.io': 16_700,
  'scheduling.k8s.io': 16_600,
  'coordination.k8s.io': 16_500,
  'node.k8s.io': 16_300,
  'discovery.k8s.io': 16_200,
  'resource.k8s.io': 16_200,
  'flowcontrol.apiserver.k8s.io': 16_100,
  'internal.apiserver.k8s.io': 16_000,
  'storagemigration.k8s.io': 15_800,
  'lifecycle.k8s.io': 15_700,
  'metrics.k8s.io': 100,
};
const CUSTOM_GROUP_PRIORITY = 1000;

/** Returns the `groupPriorityMinimum` of a locally served API group. */
export function groupPriority(group: string): number {
  return GROUP_PRIORITIES[group] ?? CUSTOM_GROUP_PRIORITY;
}

const VERSION_PRIORITIES: Readonly<Record<string, number>> = {
  v1: 1,
  'autoscaling/v2': 30,
  'flowcontrol.apiserver.k8s.io/v1': 21,
  'metrics.k8s.io/v1beta1': 100,
  'resource.k8s.io/v1': 21,
  'resource.k8s.io/v1beta2': 15,
  'scheduling.k8s.io/v1alpha3': 3,
};

/** Returns the `versionPriority` of a built-in group version. */
export function versionPriority(apiVersion: string): number {
  const known = VERSION_PRIORITIES[apiVersion];
  if (known !== undefined) return known;
  if (apiVersion.includes('alpha')) return 1;
  return apiVersion.includes('beta') ? 9 : 15;
}
