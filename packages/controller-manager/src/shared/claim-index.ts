import { claimNamesOf, type KubeObject, objectKey, type Pod } from '@kubelab/api';
import type { Informer } from '@kubelab/client';
import type { Cached } from './objects.ts';
import type { CachedPod } from './pods.ts';

const BY_CLAIM = 'volume-claim';

/**
 * Returns a function that looks up the pods that refer to a PersistentVolumeClaim. Must be called before the
 * informers start.
 */
export function indexByClaim(pods: Informer<Pod>): (claim: Cached<KubeObject>) => CachedPod[] {
  pods.addIndex(BY_CLAIM, (pod) => claimNamesOf(pod).map((name) => `${pod.metadata.namespace}/${name}`));
  return (claim) => pods.byIndex(BY_CLAIM, objectKey(claim));
}
