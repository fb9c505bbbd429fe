import { type Clock, errorMessage, type Logger, type Timer } from '@kubelab/component-base';
import type { ApiClient } from '@kubelab/lab/api';
import { type MarkedNode, marksPatch, type NodeMarks } from '@kubelab/lab/plan';

/** The pause after a change or a failure, which keeps a lab of many nodes from listing them all the time. */
const PAUSE_MS = 2000;

interface Nodes {
  readonly metadata: { readonly resourceVersion: string };
  readonly items: readonly MarkedNode[];
}

export interface KeepMarksOptions {
  readonly api: ApiClient;
  readonly server: string;
  readonly clock: Clock;
  readonly log: Logger;
  readonly marks: () => Promise<Readonly<Record<string, NodeMarks>>>;
}

/** Gives the lab's labels and taints to each Node that registers, also again after it was deleted. Returns a function that stops it. */
export function keepMarks({ api, server, clock, log, marks }: KeepMarksOptions): () => void {
  const url = `${server}/api/v1/nodes`;
  let timer: Timer | undefined;
  let isStopped = false;
  const later = () => {
    if (!isStopped) timer = clock.setTimer(PAUSE_MS, () => void mark());
  };
  const mark = async () => {
    try {
      const { metadata, items } = (await api.ask('GET', url)) as Nodes;
      const wanted = new Map(Object.entries(await marks()));
      for (const node of items) {
        const own = wanted.get(node.metadata.name);
        const patch = own === undefined ? undefined : marksPatch(node, own);
        if (patch !== undefined) await api.ask('PATCH', `${url}/${node.metadata.name}`, patch);
      }
      if (isStopped) return;
      // Any event ends the watch, and its end causes a new comparison.
      const watch = api.watch(`${url}?watch=true&resourceVersion=${metadata.resourceVersion}`, {
        event: () => watch.destroy(),
        close: later,
      });
    } catch (error) {
      log.debug('node labels and taints are not applied yet', { err: errorMessage(error) });
      later();
    }
  };
  void mark();
  return () => {
    isStopped = true;
    timer?.cancel();
    api.close();
  };
}
