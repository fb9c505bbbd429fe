import type { ClientTls } from '@kubelab/rpc';
import { peerService } from '../wire.ts';

/** Calls the `Describe` or `Join` RPC at a peer URL. The caller does not have to be a cluster member. */
export type PeerCall = <T>(
  url: string,
  rpc: 'Describe' | 'Join',
  request: object,
  timeoutMs: number,
) => Promise<T>;

/**
 * Opens a new connection for each call, so that a member that was unreachable can be reached as soon as it is
 * running again. The cost is small, because calls are rare.
 */
export function peerCalls(tls: ClientTls | undefined): PeerCall {
  return async <T>(url: string, rpc: 'Describe' | 'Join', request: object, timeoutMs: number) => {
    // Loaded on demand, because a single-member cluster never needs grpc-js, which takes several megabytes.
    const { Channel } = await import('@kubelab/rpc/client');
    const channel = new Channel(url, { tls, keepaliveTimeMs: 0 });
    try {
      return await channel.unary<T>(peerService, rpc, request, { timeoutMs });
    } finally {
      channel.close();
    }
  };
}
