export { Accepted, acceptText } from './core/accepted.ts';
export { faultText } from './core/faults/index.ts';
export { type Finding, repeated, summaryOf } from './core/findings.ts';
export { compileInvariant } from './core/invariants.ts';
export { planTrials, type Shard } from './core/plan.ts';
export { parseReplay, type Recorded, type Replay, replayText, type Subject } from './core/replay-file.ts';
export {
  diffText,
  findingText,
  junitXml,
  type Report,
  reportJson,
  reportText,
  type TrialResult,
} from './core/report.ts';
export { retargeted } from './core/retarget.ts';
export { durationText } from './core/words.ts';
export type { ApiRequest } from './core/wire.ts';
export type { Observer } from './observer.ts';
export type { Launch, OperatorPod } from './operator-pod.ts';
export { API_SERVER_NAMES, type Proxy } from './proxy.ts';
export { Replayer } from './replay.ts';
export { createSandbox } from './sandbox.ts';
export { Search } from './search.ts';
export { type Cluster, Session } from './session.ts';
