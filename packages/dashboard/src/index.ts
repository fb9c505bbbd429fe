export { makeKey, visitSecret } from './core/visitor.ts';
export {
  askPlacement,
  askPlacements,
  QUESTIONS_PATH,
  type QuestionBoard,
  renderPlacement,
} from './core/placement.ts';
export { explain, renderExplanation } from './core/why/explain.ts';
export type { Explanation, Subject } from './core/why/facts.ts';
export { findKind, gather, pathOf, PODS, type Read } from './core/why/gather.ts';
export { obstacle } from './core/obstacle.ts';
export * from './core/stopwatch.ts';
export { DEMO_HOST, DEMO_MANAGER, DEMO_NAMESPACE, demoUrl, HOLLOW_DEMO } from './core/demo.ts';
export { demoObjects, demoText } from './server/demo-manifests.ts';
