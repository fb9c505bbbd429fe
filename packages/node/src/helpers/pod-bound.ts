/** Starts a helper, and resolves when it has stopped after the signal was aborted. */
export type RunHelper = (signal: AbortSignal) => Promise<void>;

/**
 * Runs a helper for as long as the node has a pod that represents it. A new pod restarts the helper, and the removal of the last pod stops
 * it. Several pods on one node share the helper, because it listens on the node's address.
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
