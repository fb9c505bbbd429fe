import { attempt, type Clock, errorMessage, type Logger, type Timer } from '@kubelab/component-base';
import type { ApiClient } from '@kubelab/lab/api';
import {
  JOIN_LINKS,
  marksPatch,
  type NodeLink,
  type NodeMarks,
  parseLinks,
  stoppingPatch,
} from '@kubelab/lab/plan';
import { StoppingNodes, type WatchedNode } from '../core/stopping-nodes.ts';

export interface Connection {
  readonly api: ApiClient;
  /** The API's URL, `https://host:port`. */
  readonly server: string;
  readonly clock: Clock;
  readonly log: Logger;
}

/**
 * Applies the lab's labels and taints to each Node when it registers, including when it registers again after deletion. Also removes the
 * taint that `kubelab stop` adds, once the node is back. Returns a function that stops the watch.
 */
export function keepMarks(
  connection: Connection,
  marks: () => Promise<Readonly<Record<string, NodeMarks>>>,
): () => void {
  const url = `${connection.server}/api/v1/nodes`;
  const stopping = new StoppingNodes();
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
      for (const node of nodes) {
        const own = wanted.get(node.metadata.name);
        const patch = own === undefined ? undefined : marksPatch(node, own);
        if (patch !== undefined) await connection.api.ask('PATCH', `${url}/${node.metadata.name}`, patch);
      }
    },
  });
}

/** Watches the ConfigMap in which nodes on other machines publish their VXLAN endpoints, and calls `apply` whenever it changes. */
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

interface FollowedList<T> {
  readonly url: string;
  /** The pause before the next list. It doubles after each failure. */
  readonly pauseMs: { readonly min: number; readonly max: number };
  /** The log message for a failure. */
  readonly failure: string;
  apply(items: readonly T[]): Promise<void>;
  /** Whether to list again after the pause, even if nothing changes. */
  isPolling?(): boolean;
  /** Whether a change to this object needs no new list. */
  isIrrelevant?(changed: T): boolean;
}

/**
 * Lists the objects and passes them to `list.apply`. It then watches them, and lists again after a relevant
 * event. Returns a function that stops the loop.
 */
function followList<T>({ api, clock, log }: Connection, list: FollowedList<T>): () => void {
  const { url } = list;
  let pauseMs = list.pauseMs.min;
  let timer: Timer | undefined;
  let isStopped = false;
  const later = () => {
    if (!isStopped) timer = clock.setTimer(pauseMs, () => void read());
  };
  const isIrrelevant = (json: string) => {
    // The last line is incomplete if the connection breaks.
    const event = attempt(() => JSON.parse(json) as { type?: string; object: T });
    return event?.type === 'MODIFIED' && list.isIrrelevant?.(event.object) === true;
  };
  const read = async () => {
    try {
      const { metadata, items } = (await api.ask('GET', url)) as {
        metadata: { resourceVersion: string };
        items: T[];
      };
      await list.apply(items);
      pauseMs = list.pauseMs.min;
      if (isStopped || list.isPolling?.() === true) return later();
      const query = `${url.includes('?') ? '&' : '?'}watch=true&resourceVersion=${metadata.resourceVersion}`;
      const watch = api.watch(url + query, {
        event: (json) => isIrrelevant(json) || watch.destroy(),
        close: later,
      });
    } catch (error) {
      log.debug(list.failure, { err: errorMessage(error) });
      pauseMs = Math.min(pauseMs * 2, list.pauseMs.max);
      later();
    }
  };
  void read();
  return () => {
    isStopped = true;
    timer?.cancel();
    api.close();
  };
}
