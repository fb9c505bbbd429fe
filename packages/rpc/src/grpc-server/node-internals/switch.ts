import { isTuned } from '@kubelab/component-base';

/**
 * `stream-tables.ts` uses private parts of Node's HTTP/2 to free memory (docs/adr/0010-inside-nodes-http2.md). With `isUsed` set to false
 * the responses stay the same, and a busy connection keeps more memory. It is one switch for the process, because a bug there would
 * depend on Node's version.
 */
export const nodeInternals = { isUsed: isTuned };
