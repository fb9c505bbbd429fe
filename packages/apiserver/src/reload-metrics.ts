import { hostname } from 'node:os';
import type { Metric } from '@kubelab/component-base';
import type { Context } from './context.ts';
import { hashOf, serverIdHash } from './core/server-id.ts';

export interface ReloadFamilies {
  readonly reloads: Metric<'counter', 'apiserver_id_hash' | 'status'>;
  readonly last: Metric<'gauge', 'apiserver_id_hash' | 'status'>;
  readonly info: Metric<'gauge', 'apiserver_id_hash' | 'hash'>;
}

/**
 * Counts the reloads of a configuration file. The labels let one check that all servers use the same content.
 */
export class ReloadMetrics {
  readonly #families: ReloadFamilies;
  readonly #context: Context<unknown>;
  readonly #id = { apiserver_id_hash: serverIdHash(hostname()) };
  #hash: string;

  constructor(families: ReloadFamilies, text: string, context: Context<unknown>) {
    this.#families = families;
    this.#context = context;
    this.#hash = hashOf(text);
    context.metrics.onScrape((scrape) => scrape.set(families.info, { ...this.#id, hash: this.#hash }, 1));
  }

  reloaded(text: string): void {
    this.#hash = hashOf(text);
    this.#count('success');
  }

  async countingFailure<T>(step: () => T | Promise<T>): Promise<T> {
    try {
      return await step();
    } catch (error) {
      this.#count('failure');
      throw error;
    }
  }

  #count(status: 'success' | 'failure'): void {
    const { metrics, clock } = this.#context;
    metrics.add(this.#families.reloads, { ...this.#id, status });
    metrics.set(this.#families.last, { ...this.#id, status }, clock.now() / 1000);
  }
}
