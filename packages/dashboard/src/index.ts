export { makeKey, visitSecret } from './core/visitor.ts';
export { obstacle } from './core/obstacle.ts';
export { DEMO_HOST, DEMO_MANAGER, DEMO_NAMESPACE, demoUrl, HOLLOW_DEMO } from './core/demo.ts';
export { demoObjects, demoText } from './server/demo-manifests.ts';

/** @deprecated Import these from `@kubelab/inspect/placement`. */
export {
  askPlacement,
  askPlacements,
  QUESTIONS_PATH,
  type QuestionBoard,
  renderPlacement,
} from '@kubelab/inspect/placement';
/** @deprecated Import these from `@kubelab/inspect/why`. */
export {
  explain,
  type Explanation,
  findKind,
  gather,
  pathOf,
  PODS,
  type Read,
  renderExplanation,
  type Subject,
} from '@kubelab/inspect/why';
/** @deprecated Import these from `@kubelab/inspect/stopwatch`. */
export * from '@kubelab/inspect/stopwatch';
