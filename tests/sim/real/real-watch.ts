import type { Clock, Random, Timer } from '@kubelab/component-base';
import type { Init } from '@kubelab/rpc';
import { Channel } from '@kubelab/rpc/client';
import { bytesOf, etcdServices, type WatchRequest, type WatchResponse } from '@kubelab/rpc/etcd';
import type { WatchCheckOptions } from '../checks/watch-check.ts';
import { nextAfter, type Received, receivedFrom } from '../clients/received.ts';

export interface WatchedRange extends Pick<WatchCheckOptions, 'name' | 'start' | 'end' | 'hasPrevKv'> {
  /** The revision at which the watch starts. */
  readonly from: number;
}

export interface RealWatchOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** The URLs of the members that the watch may connect to. */
  readonly urls: readonly string[];
  /** All ranges are watched on one stream. */
  readonly ranges: readonly WatchedRange[];
  readonly onReceived?: (range: WatchedRange, received: Received) => void;
}

interface Watch {
  readonly range: WatchedRange;
  next: number;
  readonly log: Received[];
}

const REOPEN_MS = 50;
/** How long to wait for a member to create a watch before trying another member. */
const CREATE_MS = 2000;
/** etcd's watch id for "all watches of this stream". */
const ALL_WATCHES = -1;

/**
 * A set of watches that share one stream. If the stream is interrupted, they resume on a new stream, possibly
 * on another member, and request exactly the revisions that they missed. Every response is recorded
 * unchanged, so that duplicate and late events can be detected.
 */
export class RealWatch {
  readonly #options: RealWatchOptions;
  readonly #watches: Watch[];
  readonly #channels: Channel[];
  #stream: ReturnType<typeof openStream> | undefined;
  #createdCount = 0;
  #timer: Timer | undefined;
  #isClosed = false;

  constructor(options: RealWatchOptions) {
    this.#options = options;
    this.#watches = options.ranges.map((range) => ({ range, next: range.from, log: [] }));
    this.#channels = options.urls.map((url) => new Channel(url));
    this.#open();
  }

  /** The responses to each watch, in order. */
  get logs(): readonly { readonly range: WatchedRange; readonly log: readonly Received[] }[] {
    return this.#watches;
  }

  /** Whether every watch has received everything up to the last revision that concerns it. */
  isCurrent(lastOf: (range: WatchedRange) => number): boolean {
    return this.#watches.every(({ range, next }) => next > lastOf(range));
  }

  get isOpen(): boolean {
    return this.#createdCount === this.#watches.length;
  }

  requestProgress(): void {
    if (this.isOpen) this.#stream?.write({ progressRequest: {} });
  }

  /** Reconnects to another member. */
  switch(): void {
    if (this.#stream !== undefined) this.#lost(this.#stream);
  }

  /** Stops reading for a while, so that responses pile up. */
  pauseReading(forMs: number): void {
    const stream = this.#stream;
    stream?.pause();
    this.#options.clock.setTimer(forMs, () => stream?.resume());
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#stream?.cancel();
    for (const channel of this.#channels) channel.close();
  }

  #open(): void {
    if (this.#isClosed) return;
    const { random, clock } = this.#options;
    const channel = this.#channels[random.int(this.#channels.length)];
    if (channel === undefined) return;
    const stream = openStream(channel);
    this.#stream = stream;
    this.#createdCount = 0;
    this.#timer = clock.setTimer(CREATE_MS, () => this.#lost(stream));
    stream.on('data', (response: WatchResponse) => {
      if (stream === this.#stream) this.#take(stream, response);
    });
    for (const event of ['error', 'end']) stream.on(event, () => this.#lost(stream));
    for (const [i, { range, next }] of this.#watches.entries()) {
      stream.write({
        createRequest: {
          key: bytesOf(range.start),
          rangeEnd: bytesOf(range.end ?? ''),
          startRevision: next,
          progressNotify: true,
          prevKv: range.hasPrevKv,
          watchId: i + 1,
        },
      });
    }
  }

  #take(stream: object, response: WatchResponse): void {
    const received = receivedFrom(response);
    const { watchId } = response;
    const reported = watchId === ALL_WATCHES ? this.#watches : this.#watches.slice(watchId - 1, watchId);
    for (const watch of reported) {
      watch.log.push(received);
      watch.next = nextAfter(watch.next, received);
      this.#options.onReceived?.(watch.range, received);
    }
    if (received.type === 'created' && ++this.#createdCount === this.#watches.length) this.#timer?.cancel();
    if (received.type === 'compacted' || received.type === 'cancelled') this.#lost(stream);
  }

  #lost(stream: object): void {
    if (this.#isClosed || stream !== this.#stream) return;
    this.#timer?.cancel();
    this.#stream?.cancel();
    this.#stream = undefined;
    this.#createdCount = 0;
    const { clock, random } = this.#options;
    this.#timer = clock.setTimer(REOPEN_MS * random.float(), () => this.#open());
  }
}

function openStream(channel: Channel) {
  return channel.bidi<Init<WatchRequest>, WatchResponse>(etcdServices.Watch, 'Watch');
}
