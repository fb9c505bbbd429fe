import { type DeepReadonly, EndpointSlice } from '@kubelab/api';
import type { InformerFactory } from '@kubelab/client';
import type { Clock, Logger } from '@kubelab/component-base';
import { proxiedServiceOf } from './core/services.ts';

/** The dependencies that the proxy, the announcer and the policies share. */
export interface NodeDeps {
  /** The shared informers for Services and EndpointSlices. */
  readonly informers: InformerFactory;
  readonly nodeName: string;
  readonly clock: Clock;
  readonly log: Logger;
}

export function slicesOf(
  { informers }: NodeDeps,
  { namespace = '', name }: { readonly namespace?: string | undefined; readonly name: string },
): DeepReadonly<EndpointSlice>[] {
  return informers
    .of(EndpointSlice)
    .byNamespace(namespace)
    .filter((slice) => proxiedServiceOf(slice) === name);
}
