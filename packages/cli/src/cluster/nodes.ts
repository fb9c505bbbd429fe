import type { Node } from '@kubelab/api';
import type { DriverLab } from '@kubelab/lab';
import { readApiText } from '@kubelab/lab/api';

export const NODES_PATH = '/api/v1/nodes';

/** The taint of a node that is being stopped, so that the replacements of its pods are placed elsewhere. */
export const STOPPING = { key: 'kubelab.dev/stopping', effect: 'NoSchedule' };

/** Asks once. The typed client would try again after pauses that grow, and so learn late that a lab has started. */
export async function listNodes(lab: DriverLab): Promise<readonly Node[]> {
  return (JSON.parse(await readApiText(lab, NODES_PATH)) as { readonly items: readonly Node[] }).items;
}
