import { buffer } from 'node:stream/consumers';
import type { Clock } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { Semaphore } from '@kubelab/component-base/semaphore';
import type { KubeletClient } from '../kubelet/client.ts';
import { type KubeletAddress, kubeletOf } from '../kubelet/locate.ts';
import type { Lookup } from '../objects/lookup.ts';

/** The part of a kubelet's `/stats/summary` that contains the usage. */
export interface Summary {
  readonly node: Usage;
  readonly pods?: readonly {
    readonly podRef: { readonly name: string; readonly namespace: string; readonly uid: string };
    readonly containers?: readonly (Usage & { readonly name: string })[];
  }[];
}

export interface Usage {
  readonly cpu?: { readonly time: string; readonly usageNanoCores?: number };
  readonly memory?: { readonly workingSetBytes?: number };
}

/** How long a kubelet's summary is cached. Requests within this time share the result. */
const KEPT_MS = 1_000;
const TIMEOUT_MS = 4_000;
/** `docker stats` takes two seconds to sample the lab's containers, and longer on a busy machine. */
const MEMBERS_TIMEOUT_MS = 20_000;
/** Limits concurrency. If a thousand kubelets were queried at once, most would time out. */
const ASKED_MAX = 32;

/** Reads the usage of nodes and their pods from the kubelets. */
export class UsageReader {
  readonly #deps: { readonly kubelets: KubeletClient; readonly lookup: Lookup; readonly clock: Clock };
  readonly #kept = new Map<
    string,
    { readonly atMs: number; readonly summary: Promise<Summary | undefined> }
  >();

  readonly #turns = new Semaphore(ASKED_MAX);

  constructor(deps: { readonly kubelets: KubeletClient; readonly lookup: Lookup; readonly clock: Clock }) {
    this.#deps = deps;
  }

  /**
   * Returns the resource usage of the lab's own processes, which appear as pods. Returns undefined if the
   * service at `kubelets.members` does not respond.
   */
  ofMembers(): Promise<Summary | undefined> {
    return this.#shared('', () => this.#deps.kubelets.members, MEMBERS_TIMEOUT_MS);
  }

  /** Returns the node's usage summary, or undefined if its kubelet does not respond. */
  of(nodeName: string): Promise<Summary | undefined> {
    return this.#shared(nodeName, () => kubeletOf(nodeName, this.#deps.lookup), TIMEOUT_MS);
  }

  #shared(
    key: string,
    find: () => KubeletAddress | undefined,
    timeoutMs: number,
  ): Promise<Summary | undefined> {
    const now = this.#deps.clock.monotonic();
    for (const [name, { atMs }] of this.#kept) if (now - atMs > KEPT_MS) this.#kept.delete(name);
    const kept = this.#kept.get(key);
    if (kept !== undefined) return kept.summary;
    const summary = this.#turns
      .run(() => this.#read(find, timeoutMs))
      .catch(harmless('a node that does not answer has no metrics, as in metrics-server'));
    this.#kept.set(key, { atMs: now, summary });
    return summary;
  }

  async #read(find: () => KubeletAddress | undefined, timeoutMs: number): Promise<Summary | undefined> {
    const address = find();
    if (address === undefined) return undefined;
    const response = await this.#deps.kubelets.get(address, '/stats/summary', AbortSignal.timeout(timeoutMs));
    return JSON.parse((await buffer(response)).toString()) as Summary;
  }
}
