/** Imported on demand, so that recordings can leave out this code and its library for IP addresses. */
export { followRequest } from '@kubelab/inspect/path';
export { scan } from '@kubelab/inspect/why';
