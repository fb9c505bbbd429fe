import type { OpenLab } from '@kubelab/lab';
import { patchObject } from '@kubelab/lab/api';
import { recordMarks } from '@kubelab/lab/folder';
import { marksPatch, membersOf } from '@kubelab/lab/plan';
import { setStopping } from '../cluster/end-pods.ts';
import { listNodes, NODES_PATH, STOPPING } from '../cluster/nodes.ts';

/** Sets the labels and taints from the lab's configuration on new nodes. */
export async function labelNodes(lab: OpenLab): Promise<void> {
  const nodes = new Map((await listNodes(lab)).map((node) => [node.metadata.name, node]));
  for (const member of membersOf(lab.plan, 'node')) {
    const { name, node: settings = {} } = member;
    const node = nodes.get(name);
    if (node?.spec.taints?.some(({ key }) => key === STOPPING.key) === true)
      await setStopping(lab, member, false);
    const patch = node === undefined ? undefined : marksPatch(node, settings);
    if (patch !== undefined) await patchObject(lab, `${NODES_PATH}/${name}`, patch);
  }
  await recordMarks(lab);
}
