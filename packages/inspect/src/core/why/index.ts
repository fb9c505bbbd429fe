export { explain, renderExplanation } from './explain.ts';
export type { Explanation, Subject } from './facts.ts';
export { findKind, gather, pathOf, PODS, type Read } from './gather.ts';
