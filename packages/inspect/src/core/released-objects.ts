/** The entry point `objects`. It adds the helpers of earlier releases, which are now in `@kubelab/api`. */
import { getCondition } from '@kubelab/api/conditions';
import type { Condition, NodeLike } from './objects.ts';

export { controllerOf } from '@kubelab/api/owners';
export { isMemberPod, isPodReady as isReady, isTerminating as isLeaving } from '@kubelab/api/pods';
export * from './objects.ts';

export function conditionOf(object: Pick<NodeLike, 'status'>, type: string): Condition | undefined {
  return getCondition(object.status?.conditions, type);
}
