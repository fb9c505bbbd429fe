/** How many pings may arrive before the minimum ping interval has passed. */
const STRIKES_MAX = 2;
/** The minimum ping interval that gRPC allows for a client with no active calls. */
const IDLE_PING_MIN_MS = 2 * 60 * 60 * 1000;

/**
 * Detects clients that ping too often, following gRPC's rules: each early ping is a strike, and the count
 * resets whenever the server sends a message.
 */
export class PingGuard {
  readonly #minMs: number;
  #lastMs = Number.NEGATIVE_INFINITY;
  #strikes = 0;
  #isForgiven = false;

  /** A `minMs` of 0 disables the check. */
  constructor(minMs: number) {
    this.#minMs = minMs;
  }

  /** Called when the server sends a message. */
  sent(): void {
    this.#isForgiven = true;
  }

  /** Records a ping, and returns true if the client has pinged too often. */
  pinged(nowMs: number, hasCalls: boolean): boolean {
    const minMs = hasCalls ? this.#minMs : IDLE_PING_MIN_MS;
    const isEarly = !this.#isForgiven && nowMs < this.#lastMs + minMs;
    if (this.#isForgiven) this.#strikes = 0;
    else if (isEarly) this.#strikes++;
    this.#isForgiven = false;
    this.#lastMs = nowMs;
    return this.#minMs > 0 && this.#strikes > STRIKES_MAX;
  }
}
