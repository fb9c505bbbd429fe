/**
 * Builds a container's environment variables, arguments and files from its pod. `crashtest` uses this to run
 * the container's program as a local process.
 */
export { containerEnv, expandPath, secretTexts } from './core/env.ts';
export { expandAll } from './core/expand.ts';
export type { FieldContext } from './core/field-ref.ts';
export { writeAtomically } from './volumes/atomic-writer.ts';
export { type PayloadSources, volumePayload } from './volumes/payloads.ts';
