import { isTuned } from '@kubelab/component-base';

/**
 * The files of this folder reach into private parts of Node's HTTP/2, because its public functions have no way to
 * save that time and memory (docs/adr/0010-inside-nodes-http2.md). With `isUsed` set to false the server uses the
 * public functions alone: its answers stay the same, each takes one more write, and a busy connection keeps more
 * memory. It is one switch for the process, as the fault that it rules out would be one of Node's version.
 */
export const nodeInternals = { isUsed: isTuned };
