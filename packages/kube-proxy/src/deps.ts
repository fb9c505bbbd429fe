import { type DeepReadonly, EndpointSlice } from '@kubelab/api';
import { connectFromNode, type InformerFactory } from '@kubelab/client';
import type { Clock, ComponentContext, Logger, Metrics } from '@kubelab/component-base';
import { proxiedServiceOf } from '@kubelab/api/service-ports';
import type { flags } from './flags.ts';

/** The dependencies that the proxy, the announcer and the policies share. */
export interface NodeDeps {
  /** The shared informers for Services and EndpointSlices. */
  readonly informers: InformerFactory;
  readonly nodeName: string;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics?: Metrics | undefined;
}

/**
 * Connects to the API server as kube-proxy, and adds the client and the shared informers to the component's
 * context.
 */
export async function connect(context: ComponentContext<typeof flags>) {
  const { client, createInformers } = await connectFromNode(context, 'kube-proxy');
  const nodeName = context.flags['hostname-override'];
  return { ...context, client, createInformers, informers: createInformers(), nodeName };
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
