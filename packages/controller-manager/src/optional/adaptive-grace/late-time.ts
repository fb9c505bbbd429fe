/**
 * Adds up the time during which the heartbeats of most nodes were late. A node's silence at other times is
 * strong evidence that the node is dead, because the machine and the control plane were evidently working.
 *
 * Time is divided into rounds. A round ends when half of the nodes have sent a punctual heartbeat, and is
 * late if that takes longer than `punctualMs`.
 */
export class LateTime {
  readonly #punctualMs: number;
  readonly #heard = new Set<string>();
  #roundStartMs: number;
  #finishedMs = 0;

  constructor(punctualMs: number, nowMs: number) {
    this.#punctualMs = punctualMs;
    this.#roundStartMs = nowMs;
  }

  /** Records a heartbeat that came `pauseMs` after the node's previous one. */
  record(node: string, pauseMs: number, nodeCount: number, nowMs: number): void {
    if (pauseMs <= this.#punctualMs) this.#heard.add(node);
    if (this.#heard.size < nodeCount / 2) return;

    this.#finishedMs = this.totalMs(nowMs);
    this.#roundStartMs = nowMs;
    this.#heard.clear();
  }

  /** Leaves out a period for which the nodes' deadlines have already been extended. */
  skip(ms: number): void {
    this.#roundStartMs += ms;
  }

  totalMs(nowMs: number): number {
    return this.#finishedMs + this.currentMs(nowMs);
  }

  /** Returns the duration of the current round if it is late, and otherwise 0. */
  currentMs(nowMs: number): number {
    const roundMs = nowMs - this.#roundStartMs;
    return roundMs > this.#punctualMs ? roundMs : 0;
  }
}
