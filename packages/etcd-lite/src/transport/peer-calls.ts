import type { ClientTls } from '@kubelab/rpc';
import { peerService } from '../wire.ts';

/** Calls a peer URL. These RPCs are also open to callers that are not members. */
export type PeerCall = <T>(
  url: string,
  rpc: 'Describe' | 'Join',
  request: object,
  timeoutMs: number,
) => Promise<T>;

/** Opens a connection for each call, because calls are rare, and a member that was unreachable must be found as soon as it runs. */
export function peerCalls(tls: ClientTls | undefined): PeerCall {
  return async <T>(url: string, rpc: 'Describe' | 'Join', request: object, timeoutMs: number) => {
    // A store of one member never needs grpc-js, which takes several megabytes.
    const { Channel } = await import('@kubelab/rpc/client');
    const channel = new Channel(url, { tls, keepaliveTimeMs: 0 });
    try {
      return await channel.unary<T>(peerService, rpc, request, { timeoutMs });
    } finally {
      channel.close();
    }
  };
}
