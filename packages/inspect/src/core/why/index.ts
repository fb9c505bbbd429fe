export { type Diagnosis, diagnose, explain, renderDiagnosis, renderExplanation } from './explain.ts';
export type { Explanation, Subject } from './facts.ts';
export {
  type Gateway,
  GATEWAYS,
  HTTP_ROUTES,
  refersTo,
  type Route,
  selects,
  sharedHosts,
} from './gateway-api.ts';
export { gather } from './gather.ts';
export { findKind, INGRESSES, kindNamed, pathOf, PODS, type Read } from './kinds.ts';
