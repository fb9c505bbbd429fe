import { Semaphore } from '@kubelab/component-base/semaphore';
import {
  JOIN_LINKS,
  marksPatch,
  type NodeLink,
  type NodeMarks,
  parseLinks,
  stoppingPatch,
} from '@kubelab/lab/plan';
import { StoppingNodes, type WatchedNode } from '../core/stopping-nodes.ts';
import { type Connection, followList } from './follow-list.ts';

const PATCHES_AT_ONCE = 16;

/**
 * Applies the lab's labels and taints to each Node when it registers, including when it registers again after
 * deletion. Also removes the taint that `kubelab stop` adds, once the node is back. Returns a function that
 * stops the watch.
 */
export function keepMarks(
  connection: Connection,
  marks: () => Promise<Readonly<Record<string, NodeMarks>>>,
): () => void {
  const url = `${connection.server}/api/v1/nodes`;
  const stopping = new StoppingNodes();
  const turns = new Semaphore(PATCHES_AT_ONCE);
  return followList(connection, {
    url,
    // Pause between list requests, so that the nodes of a large lab are not listed constantly.
    pauseMs: { min: 2000, max: 2000 },
    failure: 'could not apply node labels and taints; retrying',
    isPolling: () => stopping.isWaiting,
    // Most events only change the status of a node that already has its marks.
    isIrrelevant: (node) => marksPatch(node, {}) === undefined && !stopping.concerns(node),
    async apply(nodes: readonly WatchedNode[]) {
      for (const node of stopping.back(nodes, connection.clock.monotonic()))
        await connection.api.ask('PATCH', `${url}/${node.metadata.name}`, stoppingPatch(node, false));
      const wanted = new Map(Object.entries(await marks()));
      const patches = nodes.map(async (node) => {
        const own = wanted.get(node.metadata.name);
        const patch = own === undefined ? undefined : marksPatch(node, own);
        if (patch !== undefined)
          await turns.run(() => connection.api.ask('PATCH', `${url}/${node.metadata.name}`, patch));
      });
      await Promise.all(patches);
    },
  });
}

/**
 * Watches the ConfigMap in which nodes on other machines publish their VXLAN endpoints, and calls `apply`
 * whenever it changes.
 */
export function keepLinks(
  connection: Connection,
  apply: (links: readonly NodeLink[]) => Promise<void>,
): () => void {
  const selector = encodeURIComponent(`metadata.name=${JOIN_LINKS}`);
  return followList(connection, {
    url: `${connection.server}/api/v1/namespaces/kube-system/configmaps?fieldSelector=${selector}`,
    pauseMs: { min: 500, max: 30_000 },
    failure: 'could not update the links to other machines; retrying',
    apply: ([found]: readonly { readonly data?: Record<string, string> }[]) => apply(parseLinks(found?.data)),
  });
}
