import type { Pod } from '@kubelab/api';
import type { Informer } from '@kubelab/client';
import type { CachedPod } from './pods.ts';

const BY_NODE = 'node';

/**
 * Indexes pods by node, and returns a function that looks up a node's pods. Must be called before the
 * informers start.
 */
export function indexByNode(pods: Informer<Pod>): (node: string) => CachedPod[] {
  pods.addIndex(BY_NODE, ({ spec }) =>
    spec.nodeName === undefined || spec.nodeName === '' ? [] : [spec.nodeName],
  );
  return (node) => pods.byIndex(BY_NODE, node);
}
