import { ignoring } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import type { Read } from '@kubelab/inspect/why';

/** Gets paths of the API, with undefined for what is not there. */
export function readerOf(client: KubeClient): Read {
  return <T>(path: string) => client.raw<T>('get', path).catch(ignoring('NotFound', 'Expired', 'Gone'));
}
