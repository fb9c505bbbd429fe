/** Clients for a lab's API servers, and the types of the pods that represent its members. */
export type { ContainerStateTerminated, ContainerStatus, NewObject, Pod, PodStatus } from '@kubelab/api';
export {
  adminAccess,
  ApiClient,
  createObject,
  openApiStream,
  patchObject,
  readApiText,
  upstreamLeaders,
} from '../api.ts';
export { identityOf, readTlsFiles, sendRequest, type TlsFiles } from '../request.ts';
