/** Runs a helper, such as DNS, until the signal is aborted. Resolves when the helper has stopped. */
export type RunHelper = (signal: AbortSignal) => Promise<void>;

/**
 * Runs a helper, such as the DNS server, for as long as this node has a pod that represents it. The helper
 * restarts when a new such pod appears, and stops when the last one is removed. All of these pods share one
 * helper, because it listens on the node's address.
 */
export class PodBoundHelper {
  readonly #run: RunHelper;
  #uids: ReadonlySet<string> = new Set();
  #current: AbortController | undefined;
  #stopped = Promise.resolve();

  constructor(run: RunHelper) {
    this.#run = run;
  }

  /**
   * Keeps the helper in step with the Pod objects that stand for it on this node, whose UIDs are in `uids`. A
   * new pod starts or restarts the helper, and an empty list stops it.
   */
  follow(uids: readonly string[]): void {
    const hasNewPod = uids.some((uid) => !this.#uids.has(uid));
    this.#uids = new Set(uids);
    if (hasNewPod || uids.length === 0) this.#current?.abort();
    if (!hasNewPod) return;
    const { signal } = (this.#current = new AbortController());
    // Start the new run only after the previous one has stopped and released its ports.
    this.#stopped = this.#stopped.then(() => (signal.aborted ? undefined : this.#run(signal)));
  }

  stop(): Promise<void> {
    this.follow([]);
    return this.#stopped;
  }
}
