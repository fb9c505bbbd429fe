import type { Duplex } from 'node:stream';
import { type DeepReadonly, isMemberPod, type Pod } from '@kubelab/api';
import { forwardedConnection, PORT_FORWARD_PROTOCOL, SpdyConnection } from '@kubelab/streams';
import type { KubeletClient } from '../kubelet/client.ts';
import { kubeletOf } from '../kubelet/locate.ts';
import type { Lookup } from '../objects/lookup.ts';
import { dialMember } from '../outbound/dial-address.ts';

/** `ip` chooses one of a dual-stack pod's addresses. The default is its first. */
export type DialPod = (
  pod: DeepReadonly<Pod>,
  port: number,
  signal: AbortSignal,
  ip?: string,
) => Promise<Duplex>;

/**
 * Returns a function that connects to pods. API servers have no route to pods, so each connection is
 * port-forwarded through the pod's kubelet. The kubelet dials the pod's IP address as upstream's API server
 * would, so a server that only listens on the pod's `localhost` is not reached. Errors after connecting are
 * emitted on the stream.
 */
export function podDialer(deps: { readonly kubelets: KubeletClient; readonly lookup: Lookup }): DialPod {
  return async (pod, port, signal, ip = '') => {
    if (isMemberPod(pod)) return dialMember(pod, port, signal);
    const { metadata, spec } = pod;
    if (!spec.nodeName) throw new Error(`pod ${metadata.name} does not have a host assigned`);
    const place = [metadata.namespace ?? '', metadata.name].map((part) => encodeURIComponent(part)).join('/');
    const headers = {
      connection: 'Upgrade',
      upgrade: 'SPDY/3.1',
      'x-stream-protocol-version': PORT_FORWARD_PROTOCOL,
    };
    const asked = { method: 'POST', path: `/portForward/${place}?podIP=${encodeURIComponent(ip)}`, headers };
    const backend = await deps.kubelets.upgrade(kubeletOf(spec.nodeName, deps.lookup), asked, signal);
    if ('refused' in backend) throw new Error(backend.refused.text);
    const connection = new SpdyConnection(backend.socket, { role: 'client', head: backend.head });
    const stream = forwardedConnection(connection, port, '0');
    stream.once('close', () => void connection.close());
    return stream;
  };
}
