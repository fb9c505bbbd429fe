/** Clients for a lab's API servers. */
export { adminAccess, ApiClient, openApiStream, patchObject, readApiText } from '../api.ts';
export { identityOf, sendRequest } from '../request.ts';
export { upstreamLeaders } from '../api.ts';
