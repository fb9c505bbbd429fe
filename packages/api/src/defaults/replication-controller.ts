import type { ReplicationController } from '../generated/types.ts';
import { defaultPodTemplate } from '../kinds/shared/pod-template/defaults.ts';

/** The oldest kind of workload. Its selector and labels default to those of the template. */
export function defaultReplicationController(controller: ReplicationController): void {
  controller.spec ??= {};
  defaultPodTemplate(controller.spec.template);
  controller.spec.replicas ??= 1;
  const labels = controller.spec.template?.metadata?.labels;
  if (labels === undefined) return;
  if (isEmpty(controller.spec.selector)) controller.spec.selector = { ...labels };
  if (isEmpty(controller.metadata.labels)) controller.metadata.labels = { ...labels };
}

function isEmpty(map: Record<string, string> | undefined): boolean {
  return map === undefined || Object.keys(map).length === 0;
}
