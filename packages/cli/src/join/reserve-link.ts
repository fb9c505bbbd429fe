import { ConfigMap, ignoring, isStatus } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import { realRandom } from '@kubelab/component-base';
import { freeNodeAddress, JOIN_LINKS, type NodeLink, parseLinks, VNI_MAX } from '@kubelab/lab/plan';

const PLACE = { namespace: 'kube-system', name: JOIN_LINKS };
const TRIES_MAX = 20;

/** Describes a node that joins from another machine. */
export interface LinkRequest {
  readonly node: string;
  readonly machine: string;
  readonly memberCidr: string;
  /** The addresses of the lab's existing nodes. */
  readonly taken: readonly string[];
}

/**
 * Allocates an address in the lab's network for a node on another machine, and requests a network link to
 * that node.
 */
export async function reserveLink(
  client: KubeClient,
  { node, machine, memberCidr, taken }: LinkRequest,
): Promise<NodeLink & { readonly index: number }> {
  for (let tries = 1; ; tries++) {
    const links = await client.get(ConfigMap, PLACE);
    const { [node]: _, ...others } = links.data ?? {};
    const linked = parseLinks(others);
    const free = requireAddress(memberCidr, new Set([...taken, ...linked.map(({ address }) => address)]));
    const link = { address: free.address, machine, vni: 1 + realRandom.int(VNI_MAX) };
    try {
      await client.update(ConfigMap, { ...links, data: { ...others, [node]: JSON.stringify(link) } });
      return { ...link, index: free.index };
    } catch (error) {
      // Retry on Conflict, which means that another node joined at the same time.
      if (!isStatus(error, 'Conflict') || tries === TRIES_MAX) throw error;
    }
  }
}

export function requireAddress(memberCidr: string, taken: ReadonlySet<string>) {
  const free = freeNodeAddress(memberCidr, taken);
  if (free === undefined) throw new Error(`no node addresses are left in ${memberCidr}`);
  return free;
}

/** Removes the link to a node that is leaving the lab. */
export async function releaseLink(client: KubeClient, node: string): Promise<void> {
  await client
    .patch(ConfigMap, PLACE, { data: { [node]: null } }, { type: 'merge' })
    // If the ConfigMap is missing, no node has ever joined this lab.
    .catch(ignoring('NotFound'));
}
