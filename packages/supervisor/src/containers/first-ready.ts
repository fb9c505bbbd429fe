import { setTimeout as delay } from 'node:timers/promises';
import { marksPatch } from '@kubelab/lab/plan';
import {
  isNodeReady,
  nodeOf,
  NODES,
  saveFirstReady,
  type Site,
  StoreCopy,
  StoreGateway,
} from '@kubelab/lab/saves';
import { findOwnLab, isOfCompose } from './list.ts';

const POLL_MS = 250;
const RETRY_MS = 1000;

/** No command waits for a Compose lab, so its image server saves it as soon as all nodes are Ready and have their labels. */
export async function saveComposeLab(site: Site, signal: AbortSignal): Promise<void> {
  if (!isOfCompose(await findOwnLab())) return;
  // The store's members may start later than this one.
  while (!(await nodesReady(site, signal).catch(() => false))) await delay(RETRY_MS, undefined, { signal });
  if (site.saves.isFirstDue) await saveFirstReady(site, true);
}

async function nodesReady(site: Site, signal: AbortSignal): Promise<true> {
  using store = new StoreGateway(await site.access());
  const copy = new StoreCopy(store);
  const isDone = (node: ReturnType<typeof nodeOf>) =>
    node !== undefined && isNodeReady(node) && marksPatch(node, {}) === undefined;
  for (const names = Object.keys(await site.nodes()); ; await delay(POLL_MS, undefined, { signal })) {
    const nodes = await copy.read(NODES);
    if (names.every((name) => isDone(nodeOf(nodes.get(NODES + name))))) return true;
  }
}
