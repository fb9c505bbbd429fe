/** @deprecated Import these from `@kubelab/ui-common/access-key`. */
export { makeKey, visitSecret } from '@kubelab/ui-common/access-key';
/** @deprecated Import these from `@kubelab/ui-common/demo`. */
export { DEMO_HOST, DEMO_MANAGER, DEMO_NAMESPACE, demoUrl, HOLLOW_DEMO } from '@kubelab/ui-common/demo';
/** @deprecated Import these from `@kubelab/ui-common/demo-manifests`. */
export { demoObjects, demoText } from '@kubelab/ui-common/demo-manifests';
/** @deprecated Import this from `@kubelab/inspect/obstacle`. */
export { obstacle } from '@kubelab/inspect/obstacle';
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
