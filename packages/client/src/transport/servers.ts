import { type Clock, must, type Random } from '@kubelab/component-base';

const BACKOFF_FIRST_MS = 100;
const BACKOFF_MAX_MS = 2_000;

/**
 * The reason with which watches are aborted when the client switches from a healthy API server to another
 * one.
 */
export const MOVED = new Error('the client has moved to another server');

/** An API server in the client's list, and its health state. */
export interface Server {
  readonly url: string;
  /** Number of consecutive failures. */
  failureCount: number;
  /** The server is not used before this time (monotonic ms). */
  retryAtMs: number;
  /** The time of the server's last response (monotonic ms). */
  heardAtMs: number;
  /**
   * Aborted when the server is considered down, or when the client switches to another server. The watches on
   * this server then end, and are restarted on another one.
   */
  lost: AbortController;
}

/**
 * Chooses which server to use. It keeps the current server while that works, and then moves to the next in
 * the list. A failed server is skipped for a backoff period that doubles with each failure.
 */
export class Servers {
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #all: readonly Server[];
  #currentIndex = 0;

  constructor(urls: readonly string[], clock: Clock, random: Random) {
    this.#clock = clock;
    this.#random = random;
    this.#all = urls.map((url) => ({
      url,
      failureCount: 0,
      retryAtMs: 0,
      heardAtMs: -1,
      lost: new AbortController(),
    }));
  }
  get count(): number {
    return this.#all.length;
  }

  /**
   * Returns the server to use and how long to wait before using it. The wait is 0 unless every server is in
   * backoff.
   */
  pick(): { readonly server: Server; readonly waitMs: number } {
    const nowMs = this.#clock.monotonic();
    let soonest: Server | undefined;
    for (let step = 0; step < this.#all.length; step++) {
      const index = (this.#currentIndex + step) % this.#all.length;
      const server = must(this.#all[index], 'a server');
      if (server.retryAtMs <= nowMs) {
        this.#currentIndex = index;
        return { server, waitMs: 0 };
      }
      if (soonest === undefined || server.retryAtMs < soonest.retryAtMs) soonest = server;
    }
    const server = must(soonest, 'at least one server');
    return { server, waitMs: server.retryAtMs - nowMs };
  }

  /** Returns a randomly chosen server. */
  any(): Server {
    return must(this.#all[this.#random.int(this.#all.length)], 'a server');
  }

  isCurrent(server: Server): boolean {
    return this.#all[this.#currentIndex] === server;
  }

  /**
   * Switches to a server that has just responded. Watches are moved too, because a watch cannot detect on its
   * own that its server is hanging.
   */
  moveTo(server: Server): void {
    this.heard(server);
    this.#currentIndex = this.#all.indexOf(server);
    this.moveWatchesTo(server);
  }

  moveWatchesTo(server: Server): void {
    for (const other of this.#all) if (other !== server) endWatches(other, MOVED);
  }

  heard(server: Server): void {
    server.failureCount = 0;
    server.retryAtMs = 0;
    server.heardAtMs = this.#clock.monotonic();
  }

  /**
   * Puts the server into backoff and ends its watches. Requests that fail together count as one failure.
   *
   * `since` is the server's `lost` signal from when the request started. If it is already aborted, this call
   * does nothing.
   */
  failed(server: Server, why: Error, since: AbortSignal): void {
    if (since.aborted) return;
    const delayMs = Math.min(BACKOFF_FIRST_MS * 2 ** server.failureCount, BACKOFF_MAX_MS);
    server.failureCount++;
    server.retryAtMs = this.#clock.monotonic() + delayMs * (0.75 + this.#random.float() / 2);
    endWatches(server, why);
  }
}

function endWatches(server: Server, why: Error): void {
  const { lost } = server;
  server.lost = new AbortController();
  lost.abort(why);
}
