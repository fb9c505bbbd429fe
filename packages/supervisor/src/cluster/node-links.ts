import { type Clock, errorMessage, type Logger, type Timer } from '@kubelab/component-base';
import { ApiClient } from '@kubelab/lab/api';
import { JOIN_LINKS, type NodeLink, parseLinks } from '@kubelab/lab/plan';

const LINKS = '/api/v1/namespaces/kube-system/configmaps';
const OURS = `fieldSelector=${encodeURIComponent(`metadata.name=${JOIN_LINKS}`)}`;
const RETRY_MS_MIN = 500;
const RETRY_MS_MAX = 30_000;

export interface NodeLinksOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly pki: string;
  /** The API's URL, `https://host:port`. */
  readonly server: string;
  /** Makes the lab's ends of exactly these links. */
  apply(links: readonly NodeLink[]): Promise<void>;
}

interface ConfigMaps {
  readonly metadata: { readonly resourceVersion: string };
  readonly items: readonly { readonly data?: Readonly<Record<string, string>> }[];
}

/** Connects the lab's network with nodes on other machines. They write their ends of the links into a ConfigMap, which is followed here. */
export class NodeLinks {
  readonly #options: NodeLinksOptions;
  readonly #api: ApiClient;
  #timer: Timer | undefined;
  #retryMs = RETRY_MS_MIN;
  #isStopped = false;

  constructor(options: NodeLinksOptions) {
    this.#options = options;
    this.#api = new ApiClient(options.pki, 'members');
  }

  start(): void {
    this.#readAfter(0);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#api.close();
  }

  #readAfter(delayMs: number): void {
    this.#timer?.cancel();
    if (!this.#isStopped) this.#timer = this.#options.clock.setTimer(delayMs, () => void this.#read());
  }

  async #read(): Promise<void> {
    const { server, log } = this.#options;
    try {
      const found = (await this.#api.ask('GET', `${server}${LINKS}?${OURS}`)) as ConfigMaps;
      await this.#options.apply(parseLinks(found.items[0]?.data));
      this.#retryMs = RETRY_MS_MIN;
      const since = `watch=true&resourceVersion=${found.metadata.resourceVersion}`;
      if (this.#isStopped) return;
      // Any event ends the watch, and its end causes a new comparison.
      const watch = this.#api.watch(`${server}${LINKS}?${OURS}&${since}`, {
        event: () => watch.destroy(),
        close: () => this.#readAfter(this.#retryMs),
      });
    } catch (error) {
      log.debug('links to other machines are not known yet', { err: errorMessage(error) });
      this.#retryMs = Math.min(this.#retryMs * 2, RETRY_MS_MAX);
      this.#readAfter(this.#retryMs);
    }
  }
}
