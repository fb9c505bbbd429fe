import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { DriverLab, OpenLab } from '@kubelab/lab';
import { patchObject } from '@kubelab/lab/api';
import { MARKS_FILE, marksPatch, membersOf } from '@kubelab/lab/plan';
import { listNodes, NODES_PATH, STOPPING } from '../cluster/nodes.ts';

/** Sets the labels and taints from the lab's configuration on new nodes. */
export async function labelNodes(lab: OpenLab): Promise<void> {
  const nodes = new Map((await listNodes(lab)).map((node) => [node.metadata.name, node]));
  for (const member of membersOf(lab.plan, 'node')) {
    const { name, node: settings = {} } = member;
    const node = nodes.get(name);
    if (node?.spec.taints?.some(({ key }) => key === STOPPING.key) === true)
      await (await import('../cluster/end-pods.ts')).setStopping(lab, member, false);
    const patch = node === undefined ? undefined : marksPatch(node, settings);
    if (patch !== undefined) await patchObject(lab, `${NODES_PATH}/${name}`, patch);
  }
  await recordMarks(lab);
}

/** Tells the lab's members the settings of its nodes: for a Node that is deleted and registers again, and for saves. */
export async function recordMarks({ folder, plan }: DriverLab): Promise<void> {
  const marks = membersOf(plan, 'node').map(({ name, node = {} }) => [name, node]);
  await writeFile(join(folder.images, MARKS_FILE), JSON.stringify(Object.fromEntries(marks)));
}
