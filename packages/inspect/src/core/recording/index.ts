export { answerFrom, refusal } from './answer.ts';
export { Cleaner } from './clean.ts';
export { deltaOf, fieldOf, type Fields, isFields, withDelta } from './delta.ts';
export { differences, pathText } from './differences.ts';
export * from './format.ts';
export { Replay } from './replay.ts';
export { lastNodeFault, stopwatchAfter } from './replay-stopwatch.ts';
export { lastLines, newestHistory, newestLogs } from './shorten.ts';
