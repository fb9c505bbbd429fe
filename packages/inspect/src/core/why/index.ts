export { renderScan, type Scan, type ScanFinding } from '../scan/report.ts';
export { scan } from '../scan/scan.ts';
export { type Diagnosis, diagnose, renderDiagnosis, renderExplanation } from './explain.ts';
export type { Explanation, Subject } from './facts.ts';
export {
  type Gateway,
  GATEWAYS,
  HTTP_ROUTES,
  refersTo,
  type Route,
  sharedHosts,
} from './gateway-api.ts';
export { gather } from './gather.ts';
export {
  findKind,
  INGRESSES,
  kindNamed,
  NAMESPACES,
  pathOf,
  PODS,
  type Read,
  type ReadText,
} from './kinds.ts';
export { explainWatches } from './watches.ts';
