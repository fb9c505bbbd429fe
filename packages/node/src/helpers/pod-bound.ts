/** Starts a helper, and resolves when it has stopped after the signal was aborted. */
export type RunHelper = (signal: AbortSignal) => Promise<void>;

/**
 * Ties a helper, such as DNS, to its stand-in pods on this node. The helper restarts when a new pod appears, and stops when the last pod is
 * removed. All of these pods share one helper, because it listens on the node's address.
 */
export class PodBoundHelper {
  readonly #run: RunHelper;
  #uids: ReadonlySet<string> = new Set();
  #current: AbortController | undefined;
  #stopped = Promise.resolve();

  constructor(run: RunHelper) {
    this.#run = run;
  }

  /** Starts, restarts or stops the helper as needed. `uids` lists all pods on this node that represent the helper. */
  follow(uids: readonly string[]): void {
    const hasNewPod = uids.some((uid) => !this.#uids.has(uid));
    this.#uids = new Set(uids);
    if (hasNewPod || uids.length === 0) this.#current?.abort();
    if (!hasNewPod) return;
    const { signal } = (this.#current = new AbortController());
    // The previous run has to release its ports first.
    this.#stopped = this.#stopped.then(() => (signal.aborted ? undefined : this.#run(signal)));
  }

  stop(): Promise<void> {
    this.follow([]);
    return this.#stopped;
  }
}
