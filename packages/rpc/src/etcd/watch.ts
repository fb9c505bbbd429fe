import { type Clock, errorMessage, type Logger, type Timer } from '@kubelab/component-base';
import type { CallStream, Channel, Metadata } from '../channel.ts';
import { RpcError, rpcErrorFrom, StatusCode } from '../status.ts';
import type { Init } from '../wire.ts';
import { type Endpoints, REQUIRE_LEADER } from './endpoints.ts';
import { EtcdText } from './errors.ts';
import type * as pb from './messages.ts';
import { etcdServices } from './services.ts';

export interface WatchOptions {
  readonly key: Uint8Array;
  /** If empty or absent, only `key` is watched. */
  readonly rangeEnd?: Uint8Array;
  /** The first revision to deliver. If 0 or absent, the watch starts with the changes after its creation. */
  readonly startRevision?: number;
  readonly prevKv?: boolean;
  /** If true, the server sends periodic progress notifications. */
  readonly progressNotify?: boolean;
  readonly filters?: readonly number[];
}

/**
 * The callbacks of a watch, which are called in order. No event is duplicated or lost across reconnects. If a
 * needed revision was compacted, `onEnd` is called and no further callbacks follow.
 */
export interface WatchHandlers {
  /**
   * Called with all events of one or more complete revisions. `revision` is the store's revision at that
   * time.
   */
  onEvents(events: readonly pb.Event[], revision: number): void;
  /** Called when all events up to `revision` have been delivered. */
  onProgress?(revision: number): void;
  /**
   * Called when the server has created the watch, initially or after a reconnect. `revision` is the store's
   * revision at that time.
   */
  onCreated?(revision: number): void;
  /**
   * Called once when the watch ends: because the revision was compacted (`isCompacted`), the server rejected
   * the request, or the caller closed the watch (`error` is undefined).
   */
  onEnd(error: RpcError | undefined): void;
}

const BACKOFF_MIN_MS = 20;
const BACKOFF_MAX_MS = 500;
/** If a member has not confirmed the watch within this time, the watch is retried on another member. */
const CREATE_TIMEOUT_MS = 4000;

/** One watch, which resumes across reconnects. */
export class WatchStream {
  readonly #endpoints: Endpoints;
  readonly #options: WatchOptions;
  readonly #handlers: WatchHandlers;
  readonly #log: Logger;
  readonly #clock: Clock;
  #nextRevision: number;
  #stream: CallStream<Init<pb.WatchRequest>, pb.WatchResponse> | undefined;
  #channel: Channel;
  #isCreated = false;
  #isProgressWanted = false;
  #failureCount = 0;
  #timer: Timer | undefined;
  #isEnded = false;
  readonly #unsubscribe: readonly (() => void)[];

  constructor(
    endpoints: Endpoints,
    options: WatchOptions,
    handlers: WatchHandlers,
    { log, clock }: { log: Logger; clock: Clock },
  ) {
    this.#endpoints = endpoints;
    this.#options = options;
    this.#handlers = handlers;
    this.#log = log;
    this.#clock = clock;
    this.#nextRevision = options.startRevision ?? 0;
    this.#channel = endpoints.current;
    const stopSuspecting = endpoints.onSuspect((channel) => {
      if (channel === this.#channel && this.#stream !== undefined) {
        this.#retry(this.#stream, new RpcError(StatusCode.UNAVAILABLE, 'the endpoint is not responding'));
      }
    });
    this.#unsubscribe = [stopSuspecting, endpoints.onClose(() => this.close())];
    this.#connect();
  }

  /**
   * Requests a progress notification. `onProgress` is called with a revision once all events up to that
   * revision have been delivered.
   */
  requestProgress(): void {
    this.#isProgressWanted = !this.#isCreated;
    if (this.#isCreated) this.#stream?.write({ progressRequest: {} });
  }

  close(): void {
    this.#end(undefined);
  }

  #connect(): void {
    this.#isCreated = false;
    this.#channel = this.#endpoints.current;
    const { login } = this.#endpoints;
    if (login === undefined) return this.#open(REQUIRE_LEADER);
    login.addTo(REQUIRE_LEADER, this.#channel).then(
      (metadata) => this.#open(metadata),
      (error: unknown) => this.#retry(undefined, rpcErrorFrom(error)),
    );
  }

  #open(metadata: Metadata): void {
    if (this.#isEnded) return;
    const stream = this.#channel.bidi<Init<pb.WatchRequest>, pb.WatchResponse>(etcdServices.Watch, 'Watch', {
      metadata,
    });
    this.#stream = stream;
    this.#timer = this.#clock.setTimer(CREATE_TIMEOUT_MS, () => stream.cancel());
    stream.on('data', (response: pb.WatchResponse) => {
      if (stream === this.#stream) this.#take(response);
    });
    stream.on('error', (error) => this.#retry(stream, rpcErrorFrom(error)));
    stream.on('end', () => this.#retry(stream, new RpcError(StatusCode.UNAVAILABLE, 'watch stream ended')));
    stream.write({ createRequest: { ...this.#options, startRevision: this.#nextRevision } });
  }

  #take(response: pb.WatchResponse): void {
    const { revision } = response.header;
    if (response.canceled) {
      this.#canceled(response);
    } else if (response.created) {
      this.#timer?.cancel();
      this.#isCreated = true;
      this.#failureCount = 0;
      // Record the start revision now, so that no event is missed if the connection breaks before the first
      // event arrives.
      if (this.#nextRevision === 0) this.#nextRevision = revision + 1;
      this.#handlers.onCreated?.(revision);
      if (this.#isProgressWanted) this.requestProgress();
    } else if (response.events.length > 0) {
      this.#deliver(response.events, revision);
    } else {
      // A response without events is a progress notification: the watch is synced up to the header's
      // revision.
      this.#nextRevision = Math.max(this.#nextRevision, revision + 1);
      this.#handlers.onProgress?.(revision);
    }
  }

  #deliver(events: readonly pb.Event[], revision: number): void {
    const fresh = events.filter((event) => event.kv.modRevision >= this.#nextRevision);
    const last = events.at(-1);
    if (last !== undefined) this.#nextRevision = Math.max(this.#nextRevision, last.kv.modRevision + 1);
    if (fresh.length > 0) this.#handlers.onEvents(fresh, revision);
  }

  #canceled({ compactRevision, cancelReason }: pb.WatchResponse): void {
    if (compactRevision > 0) {
      this.#end(new RpcError(StatusCode.OUT_OF_RANGE, EtcdText.compacted));
    } else if (
      this.#endpoints.login?.forgetAfter(cancelReason) === true ||
      cancelReason === EtcdText.noLeader
    ) {
      this.#retry(this.#stream, new RpcError(StatusCode.UNAVAILABLE, cancelReason));
    } else {
      this.#end(new RpcError(StatusCode.CANCELLED, cancelReason || 'etcdserver: watch canceled'));
    }
  }

  #retry(stream: object | undefined, error: RpcError): void {
    if (this.#isEnded || stream !== this.#stream) return;
    this.#drop();
    if (FINAL_CODES.has(error.code)) {
      this.#end(error);
      return;
    }
    this.#log.debug('watch interrupted', {
      endpoint: this.#channel.url,
      err: error,
      next: this.#nextRevision,
    });
    this.#endpoints.moveOnFrom(this.#channel, errorMessage(error));
    const pauseMs = Math.min(BACKOFF_MAX_MS, BACKOFF_MIN_MS * 2 ** this.#failureCount++);
    this.#timer = this.#clock.setTimer(pauseMs, () => this.#connect());
  }

  #end(error: RpcError | undefined): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    for (const stop of this.#unsubscribe) stop();
    this.#drop();
    this.#handlers.onEnd(error);
  }

  #drop(): void {
    this.#timer?.cancel();
    const stream = this.#stream;
    this.#stream = undefined;
    this.#isCreated = false;
    stream?.cancel();
  }
}

/** Status codes that are not retried, because every other endpoint would return the same error. */
const FINAL_CODES = new Set<number>([
  StatusCode.UNAUTHENTICATED,
  StatusCode.PERMISSION_DENIED,
  StatusCode.INVALID_ARGUMENT,
  StatusCode.UNIMPLEMENTED,
]);
