// What `kubelab record` needs. It is apart from index.ts, which other commands load.
export { answerFrom } from './core/recording/answer.ts';
export { Cleaner, LEFT_OUT } from './core/recording/clean.ts';
export { deltaOf, withDelta } from './core/recording/delta.ts';
export * from './core/recording/format.ts';
export { Replay } from './core/recording/replay.ts';
export { lastLines, newestHistory } from './core/recording/shorten.ts';
export * from './server/recording-file.ts';
