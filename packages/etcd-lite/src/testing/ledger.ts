import assert from 'node:assert/strict';
import { eventually } from '@kubelab/component-base/testing';
import type { GrowingCluster } from './growing-cluster.ts';

/**
 * Writes keys sequentially and records which writes were acknowledged, so that a test can check that no
 * acknowledged write is lost.
 */
export class Ledger {
  readonly #over = new AbortController();
  readonly #acknowledged: string[] = [];
  readonly #done: Promise<void>;
  readonly #cluster: GrowingCluster;

  /** Starts writing immediately. */
  constructor(cluster: GrowingCluster, ...at: string[]) {
    this.#cluster = cluster;
    this.#done = this.#write(at);
  }

  get count(): number {
    return this.#acknowledged.length;
  }

  /** Resolves when more than 20 further writes have been acknowledged. */
  async waitForWrites(): Promise<void> {
    const before = this.count;
    await eventually('writes continue', () => this.count > before + 20, 20_000);
  }

  async stop(): Promise<void> {
    this.#over.abort();
    await this.#done;
  }

  /** Checks with a linearizable read from this member that every acknowledged write is present. */
  async requireAll(at: string): Promise<void> {
    const text = await this.#cluster.etcdctl(at, 'get', '--keys-only', '--prefix', 'w');
    const found = new Set(text.split(/\n+/));
    const missing = this.#acknowledged.filter((key) => !found.has(key));
    assert.deepEqual(missing, [], `acknowledged writes are missing at ${at}`);
  }

  async #write(at: readonly string[]): Promise<void> {
    const client = this.#cluster.client(...at);
    for (let i = 0; !this.#over.signal.aborted; i++) {
      const key = `w${String(i).padStart(6, '0')}`;
      try {
        await client.put({ key: Buffer.from(key), value: Buffer.from('v') }, { timeoutMs: 2000 });
        this.#acknowledged.push(key);
      } catch {
        // The write was not acknowledged, so the key may exist or not.
      }
    }
    client.close();
  }
}
