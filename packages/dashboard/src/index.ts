export { makeKey, visitSecret } from './core/visitor.ts';
export { askPlacement, QUESTIONS_PATH, type QuestionBoard, renderPlacement } from './core/placement.ts';
export { obstacle } from './core/obstacle.ts';
export * from './core/stopwatch.ts';
export { DEMO_HOST, DEMO_MANAGER, DEMO_NAMESPACE, demoUrl, HOLLOW_DEMO } from './core/demo.ts';
export { demoObjects, demoText } from './server/demo-manifests.ts';
