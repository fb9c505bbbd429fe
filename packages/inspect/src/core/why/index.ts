export { type Diagnosis, diagnose, explain, renderDiagnosis, renderExplanation } from './explain.ts';
export type { Explanation, Subject } from './facts.ts';
export { gather } from './gather.ts';
export { findKind, kindNamed, pathOf, PODS, type Read } from './kinds.ts';
