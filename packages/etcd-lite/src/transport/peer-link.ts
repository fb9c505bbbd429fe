import {
  type Clock,
  exponentialBuckets,
  histogram,
  type Logger,
  type Metrics,
  type Timer,
} from '@kubelab/component-base';
import { type ClientTls, type Init, MessageStream } from '@kubelab/rpc';
import type { CallStream, Channel } from '@kubelab/rpc/client';
import { peerService, raftMessagesCodec, type SnapshotChunk, type WireMessage } from '../wire.ts';
import { DATA_LOST_TEXT, REMOVED_TEXT } from './caller.ts';
import type { Incarnations, PeerQuestion } from './peer-types.ts';

export interface PeerLinkOptions {
  /** The Raft id of this member. */
  readonly self: string;
  readonly clusterId: string;
  readonly tls: ClientTls | undefined;
  readonly log: Logger;
  readonly clock: Clock;
  readonly metrics?: Metrics;
  /** Called when a stream breaks, which means that recently sent messages are probably lost. */
  readonly onUnreachable: (id: string) => void;
  /** Called when another member reports that this member was removed from the cluster. */
  readonly onRemoved: () => void;
  readonly incarnations: Incarnations;
  /** This member's current URLs, which the other members need in order to respond. */
  readonly selfUrls: () => readonly string[];
  /**
   * Called when a peer reports that this member has lost data. The peer detects this because it knows an
   * earlier incarnation of this member.
   */
  readonly onDataLossDetected: () => void;
}

export type SnapshotStream = CallStream<Init<SnapshotChunk>, object>;

/** The HTTP path and the protocol name for streams of Raft messages. */
export const RAFT_PATH = '/raft/stream';
export const RAFT_PROTOCOL = 'kubelab-raft';

const ROUND_TRIPS = histogram(
  'etcd_network_peer_round_trip_time_seconds',
  'Round-trip time of pings to a member.',
  ['To'],
  exponentialBuckets(0.0001, 2, 16),
);

export const KEEPALIVE_TIME_MS = 3000;
const RECONNECT_MIN_MS = 50;
const RECONNECT_MAX_MS = 500;
/**
 * If more than this is buffered, the other member is too slow. Further messages are dropped, and Raft resends
 * what is still needed.
 */
const BUFFERED_BYTES_MAX = 16 * 1024 * 1024;

/**
 * The outgoing message stream to one peer. If the stream breaks, it is reopened at the peer's next URL
 * (etcd's `urlPicker`). A working stream stays open even if the peer's URLs change.
 */
export class PeerLink {
  readonly #to: string;
  readonly #options: PeerLinkOptions;
  #urls: readonly string[];
  #url: string;
  /** The channel for calls outside of the stream. */
  #channel: Channel | undefined;
  #stream: MessageStream | undefined;
  #retryTimer: Timer | undefined;
  #failureCount = 0;
  #isClosed = false;
  #activeSinceMs: number | undefined;
  /** Bytes sent on streams that have ended. */
  #sentBytes = 0;
  /** Number of batches that were dropped. */
  sendFailures = 0;

  /** `urls` are the peer URLs of member `to`, with the most likely to work first. */
  constructor(to: string, urls: readonly string[], options: PeerLinkOptions) {
    this.#to = to;
    this.#options = options;
    this.#urls = urls;
    this.#url = nextOf(urls, '');
    this.#open();
  }

  /**
   * The monotonic time in ms at which the other member last became reachable; undefined while it is not
   * accepting messages.
   */
  get activeSinceMs(): number | undefined {
    return this.#activeSinceMs;
  }

  get sentBytes(): number {
    return this.#sentBytes + (this.#stream?.sentBytes ?? 0);
  }

  /** Returns the headers that identify this member and the intended recipient. */
  get #metadata(): Readonly<Record<string, string>> {
    const { self, clusterId, incarnations, selfUrls } = this.#options;
    const ids = { 'raft-id': self, 'cluster-id': clusterId, 'raft-id-to': this.#to };
    return {
      ...ids,
      'raft-urls': selfUrls().join(),
      'raft-life': incarnations.own,
      'raft-life-to': incarnations.of(this.#to),
    };
  }

  send(messages: readonly Init<WireMessage>[]): void {
    const stream = this.#stream;
    if (stream !== undefined && stream.bufferedBytes <= BUFFERED_BYTES_MAX) {
      return stream.write(raftMessagesCodec.encodeFrame({ messages }));
    }
    this.sendFailures++;
    this.#options.onUnreachable(this.#to);
  }

  async ask<T>(question: PeerQuestion, request: object, timeoutMs: number): Promise<T> {
    return (await this.#currentChannel()).unary<T>(peerService, question, request, {
      metadata: this.#metadata,
      timeoutMs,
    });
  }

  /** Opens a separate stream for one snapshot. */
  async snapshotStream(): Promise<SnapshotStream> {
    return (await this.#currentChannel()).bidi(peerService, 'Snapshot', { metadata: this.#metadata });
  }

  /** Sets the URLs at which the other member may be reached from now on. */
  setUrls(urls: readonly string[]): void {
    this.#urls = urls;
    if (this.#activeSinceMs !== undefined || urls.includes(this.#url)) return;
    this.#retryTimer?.cancel();
    this.#stream?.cancel();
    this.#sentBytes = this.sentBytes;
    this.#url = nextOf(urls, '');
    this.#open();
  }

  close(): void {
    this.#isClosed = true;
    this.#options.metrics?.remove(ROUND_TRIPS, { To: this.#to });
    this.#retryTimer?.cancel();
    this.#stream?.cancel();
    this.#channel?.close();
  }

  async #currentChannel(): Promise<Channel> {
    const client = await import('@kubelab/rpc/client');
    if (this.#isClosed) throw new Error('the link has been closed');
    if (this.#channel?.url === this.#url) return this.#channel;
    this.#channel?.close();
    // Enable keepalive pings. Without them, TCP can take a long time to recover after a network partition
    // ends.
    const pings = { keepaliveTimeMs: KEEPALIVE_TIME_MS, keepaliveTimeoutMs: KEEPALIVE_TIME_MS };
    this.#channel = new client.Channel(this.#url, { tls: this.#options.tls, ...pings });
    return this.#channel;
  }

  #open(): void {
    this.#stream = new MessageStream({
      url: this.#url,
      tls: this.#options.tls,
      path: RAFT_PATH,
      protocol: RAFT_PROTOCOL,
      headers: this.#metadata,
      keepaliveTimeMs: KEEPALIVE_TIME_MS,
      onOpen: () => {
        if (this.#failureCount > 0) this.#options.log.info('peer connected', { peer: this.#to });
        this.#failureCount = 0;
        this.#activeSinceMs ??= this.#options.clock.monotonic();
      },
      onRoundTrip: (ms) => this.#options.metrics?.observe(ROUND_TRIPS, { To: this.#to }, ms / 1000),
      onEnd: (err) => this.#broken(err),
    });
  }

  #broken(err: unknown): void {
    if (this.#isClosed) return;
    this.#sentBytes = this.sentBytes;
    this.#stream = undefined;
    this.#activeSinceMs = undefined;
    if (says(err, REMOVED_TEXT)) this.#options.onRemoved();
    if (says(err, DATA_LOST_TEXT)) this.#options.onDataLossDetected();
    if (this.#failureCount === 0) this.#options.log.info('peer connection lost', { peer: this.#to, err });
    this.#options.onUnreachable(this.#to);
    this.#url = nextOf(this.#urls, this.#url);
    const pauseMs = Math.min(RECONNECT_MAX_MS, RECONNECT_MIN_MS * 2 ** Math.min(10, this.#failureCount++));
    this.#retryTimer = this.#options.clock.setTimer(pauseMs, () => this.#open());
  }
}

/** Returns the URL that follows `url`, wrapping around to the first. */
function nextOf(urls: readonly string[], url: string): string {
  return urls[(urls.indexOf(url) + 1) % urls.length] ?? '';
}

function says(err: unknown, text: string): boolean {
  return err instanceof Error && err.message.includes(text);
}
