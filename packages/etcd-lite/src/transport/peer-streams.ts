/**
 * Receives Raft messages. Each other member opens a long-lived stream to this one, and sends its messages in
 * batches. Only the newest stream of each member is used.
 *
 * In etcd: `streamReader` in server/etcdserver/api/rafthttp/stream.go. The protocol is kubelab's own.
 */
import { counter, type Metrics } from '@kubelab/component-base';
import { acceptMessages, type MessageSocket, RpcError, refuseUpgrade, type Upgrade } from '@kubelab/rpc';
import { raftMessagesCodec } from '../wire.ts';
import { callerOf, REMOVED_TEXT } from './caller.ts';
import { messageFromWire } from './message-codec.ts';
import { KEEPALIVE_TIME_MS, RAFT_PATH, RAFT_PROTOCOL } from './peer-link.ts';
import type { PeerListener } from './peer-listener.ts';

/** Size limit of a batch of messages. */
const RECEIVE_BYTES_MAX = 64 * 1024 * 1024;
const RECEIVED = counter('etcd_network_peer_received_bytes_total', 'Bytes of messages from a member.', [
  'From',
]);

export class PeerStreams {
  readonly #peerListener: PeerListener;
  readonly #streams = new Map<string, MessageSocket>();
  readonly #metrics: Metrics | undefined;

  constructor(peerListener: PeerListener, metrics?: Metrics) {
    this.#metrics = metrics;
    this.#peerListener = peerListener;
    void peerListener.member.then(({ onStreams }) => onStreams((raftId) => this.#forget(raftId)));
  }

  /** The handler for `GrpcServer`. */
  readonly onUpgrade = (upgrade: Upgrade): void => void this.#take(upgrade);

  async #take(upgrade: Upgrade): Promise<void> {
    const { request } = upgrade;
    if (request.url !== RAFT_PATH || request.headers.upgrade !== RAFT_PROTOCOL) {
      return refuseUpgrade(upgrade, 404, `only ${RAFT_PATH} with the protocol ${RAFT_PROTOCOL} is supported`);
    }
    try {
      await this.#acceptStream(upgrade);
    } catch (error) {
      const isGone = error instanceof RpcError && error.details === REMOVED_TEXT;
      const text = error instanceof RpcError ? error.details : String(error);
      refuseUpgrade(upgrade, isGone ? 410 : 412, text);
    }
  }

  /** Checks the caller and accepts its message stream. Throws if the stream is rejected. */
  async #acceptStream(upgrade: Upgrade): Promise<void> {
    const options = await this.#peerListener.member;
    if (upgrade.socket.destroyed) return;
    const from = callerOf({ header: (name) => upgrade.request.headers[name]?.toString() }, options);
    // Close the peer's existing stream. If two streams arrived out of order, the one that is closed here is
    // actually the newer one. The peer then reconnects.
    this.#forget(from);
    const received = this.#metrics?.series(RECEIVED, { From: from });
    const stream = acceptMessages(upgrade, {
      protocol: RAFT_PROTOCOL,
      receiveBytesMax: RECEIVE_BYTES_MAX,
      idleTimeoutMs: 3 * KEEPALIVE_TIME_MS,
      onMessage: (bytes) => {
        if (options.isRemoved(from)) return this.#forget(from);
        if (received !== undefined) received.value += bytes.length;
        const { messages } = raftMessagesCodec.decode(bytes);
        options.onMessages(messages.map(messageFromWire).filter((message) => message !== undefined));
      },
      onEnd: (err) => {
        options.log.debug('peer stream ended', { peer: from, err });
        this.#streams.delete(from);
        options.onPeerDisconnected(from);
      },
    });
    this.#streams.set(from, stream);
  }

  /** Closes a peer's stream. The peer reconnects if it is still running. */
  #forget(raftId: string): void {
    this.#streams.get(raftId)?.destroy();
    this.#streams.delete(raftId);
  }
}
