import { CSINode, ignoring, Node } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import type { CsiDriver } from './driver.ts';

type NodeRef = { readonly name: string; readonly uid: string };

/**
 * Creates the CSINode for a registered Node, even if there are no drivers yet. If the CSINode exists, its
 * driver list is left unchanged, because after a kubelet restart the listed drivers still have volumes
 * attached and will register again.
 */
export async function ensureCsiNode(
  client: KubeClient,
  node: NodeRef,
  drivers: readonly CsiDriver[],
): Promise<void> {
  await createOrPatch(client, node, csiNodeSpec(drivers), {});
}

/**
 * Publishes this node's CSI drivers in its CSINode object. The scheduler reads volume limits and topology
 * from that object, and each driver reads its node ID from it.
 */
export async function writeCsiNode(
  client: KubeClient,
  nodeName: string,
  drivers: readonly CsiDriver[],
): Promise<void> {
  const node = await client.get(Node, { name: nodeName });
  const spec = csiNodeSpec(drivers);
  await createOrPatch(client, node.metadata, spec, { spec });
  const places = Object.assign({}, ...drivers.map(({ topology }) => topology)) as Record<string, string>;
  const labels = Object.fromEntries(
    Object.entries(places).filter(([key, value]) => node.metadata.labels?.[key] !== value),
  );
  if (Object.keys(labels).length > 0)
    await client.patch(Node, { name: nodeName }, { metadata: { labels } }, { type: 'merge' });
}

async function createOrPatch(
  client: KubeClient,
  { name, uid }: NodeRef,
  spec: CSINode['spec'],
  patch: object,
) {
  const metadata = { name, ownerReferences: [{ apiVersion: 'v1', kind: 'Node', name, uid }] };
  const created = await client.create(CSINode, { metadata, spec }).catch(ignoring('AlreadyExists'));
  // Update the owner reference, because the Node may have been recreated with a new uid.
  if (created === undefined) await client.patch(CSINode, { name }, { metadata, ...patch }, { type: 'merge' });
}

function csiNodeSpec(drivers: readonly CsiDriver[]) {
  return {
    drivers: drivers.map(({ name, nodeId, volumesMax, topology }) => ({
      name,
      nodeID: nodeId,
      topologyKeys: Object.keys(topology),
      ...(volumesMax === undefined ? {} : { allocatable: { count: volumesMax } }),
    })),
  };
}
