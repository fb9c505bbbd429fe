import { hostname } from 'node:os';
import type { Labels, Metric } from '@kubelab/component-base';
import type { Context } from './context.ts';
import { hashOf, serverIdHash } from './core/server-id.ts';

export interface ReloadFamilies {
  readonly reloads: Metric<'counter'>;
  readonly last: Metric<'gauge'>;
  readonly info: Metric<'gauge'>;
}

/**
 * Counts the reloads of a configuration file. The labels let one check that all servers use the same content.
 */
export class ReloadMetrics {
  readonly #families: ReloadFamilies;
  readonly #context: Context<unknown>;
  readonly #id: Labels;
  #hash: string;

  constructor(families: ReloadFamilies, text: string, context: Context<unknown>, labels: Labels = {}) {
    this.#id = { ...labels, apiserver_id_hash: serverIdHash(hostname()) };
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
