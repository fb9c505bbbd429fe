export { Accepted, acceptText } from './core/accepted.ts';
export { faultText } from './core/faults/index.ts';
export { type Finding, repeated } from './core/findings.ts';
export { compileInvariant } from './core/invariants.ts';
export { planTrials, type Shard } from './core/plan.ts';
export { parseReplay, type Recorded, type Replay, replayText, type Subject } from './core/replay-file.ts';
export type { Report, TrialResult } from './core/report.ts';
export { retargeted } from './core/retarget.ts';
export { durationText } from './core/words.ts';
export type { ApiRequest } from './core/wire.ts';
export type { Observer } from './observer.ts';
export type { Launch, OperatorPod } from './operator-pod.ts';
export { API_SERVER_NAMES, type Proxy } from './proxy.ts';
export { Replayer } from './replay.ts';
export { createSandbox } from './sandbox.ts';
export type { Cluster } from './session.ts';

// These wrap `search.ts`, `session.ts` and `core/report.ts`, to accept the arguments of earlier releases too.
export { Search, Session } from './released-classes.ts';
export { diffText, findingText, junitXml, reportJson, reportText, summaryOf } from './released-reports.ts';

// Kept for users of earlier releases.
export { search } from './released.ts';
