/** Clients for a lab's API servers. */
export { adminAccess, openApiStream, patchObject, readApiText } from '../api.ts';
export { upstreamLeaders } from '../upstream-leaders.ts';
