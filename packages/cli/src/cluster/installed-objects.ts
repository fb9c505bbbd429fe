/**
 * Keeps a reset from deleting the objects that kubelab installs when a lab starts, such as the built-in
 * roles. A save may lack them if it was made by an earlier version, or with different settings.
 */
import { realClock, realRandom } from '@kubelab/component-base';
import type { OpenLab } from '@kubelab/lab';
import { hasAddon } from '@kubelab/lab/plan';
import { objectOf, type Objects, valueOf } from '@kubelab/lab/saves';

const RBAC = ['clusterroles', 'clusterrolebindings', 'roles', 'rolebindings'].map(
  (name) => `/registry/${name}/`,
);
const API_SERVICES = '/registry/apiregistration.k8s.io/apiservices/';
const INGRESS_CLASS = '/registry/ingressclasses/kubelab';
const CREATED_AT_START = [
  '/registry/configmaps/kube-public/cluster-info',
  '/registry/configmaps/kube-public/local-registry-hosting',
  '/registry/roles/kube-public/kubelab:cluster-info',
  '/registry/rolebindings/kube-public/kubelab:cluster-info',
];
const TOKEN_TRACKING =
  '/registry/configmaps/kube-system/kube-apiserver-legacy-service-account-token-tracking';

/** Selects the objects in etcd that `withInstalledObjects` needs. */
export function isInstalledKey(key: string): boolean {
  return (
    isRbac(key) ||
    key.startsWith(API_SERVICES) ||
    [...CREATED_AT_START, INGRESS_CLASS, TOKEN_TRACKING].includes(key)
  );
}

/**
 * Returns the saved objects plus those that starting the lab would install. It reuses the `live` objects
 * instead of creating new ones where it can, so that repeating a reset changes nothing.
 */
export async function withInstalledObjects(
  { plan }: Pick<OpenLab, 'plan'>,
  saved: Objects,
  live: Objects,
): Promise<Objects> {
  const all = new Map(saved);
  // The label distinguishes kubelab's objects from a user's objects with the same names.
  const isOwn = (key: string) =>
    objectOf(live.get(key))?.metadata.labels?.['kubernetes.io/bootstrapping'] === 'true';
  const kept = [
    ...CREATED_AT_START.filter(isOwn),
    TOKEN_TRACKING,
    ...(hasAddon(plan, 'ingress') ? [INGRESS_CLASS] : []),
  ];
  for (const key of kept) {
    const stored = saved.get(key) ?? live.get(key);
    if (stored !== undefined) all.set(key, { value: stored.value });
  }

  // The API servers register their built-in API versions, and would at once undo a change to that list.
  const liveVersions = builtInVersions(live);
  if (liveVersions.size > 0) {
    for (const key of builtInVersions(saved).keys()) if (!live.has(key)) all.delete(key);
    for (const [key, { value }] of liveVersions) if (!saved.has(key)) all.set(key, { value });
  }

  const { reconciledPolicy } = await import('@kubelab/apiserver/saved-policy');
  const storedAt = (key: string) => saved.get(key) ?? live.get(key);
  const policy = reconciledPolicy((key) => objectOf(storedAt(key)), { clock: realClock, random: realRandom });
  for (const [key, object] of policy) {
    const stored = storedAt(key);
    // An encrypted object cannot be read, and stays as it is.
    const isKept = stored !== undefined && [object, undefined].includes(objectOf(stored));
    all.set(key, { value: isKept ? stored.value : valueOf(object) });
  }
  return all;
}

/** Returns the APIServices of the built-in versions, except that of the metrics API, which users replace. */
function builtInVersions(objects: Objects): Objects {
  return new Map(
    objects
      .entries()
      .filter(
        ([key, stored]) =>
          key.startsWith(API_SERVICES) &&
          !key.endsWith('.metrics.k8s.io') &&
          objectOf(stored)?.metadata.labels?.['kube-aggregator.kubernetes.io/automanaged'] === 'onstart',
      ),
  );
}

function isRbac(key: string): boolean {
  return RBAC.some((prefix) => key.startsWith(prefix));
}
