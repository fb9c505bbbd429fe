import { type LabPlan, membersOf } from '@kubelab/lab/plan';

/**
 * The folders with the data of persistent volumes, relative to the lab's folder: the volumes of each node, and the volumes that all nodes
 * share.
 */
export function volumeFolders(plan: LabPlan): string[] {
  return [
    ...membersOf(plan, 'node').map(({ name }) => `data/${name}/kubelet/volumes`),
    'data/shared-volumes',
  ];
}
