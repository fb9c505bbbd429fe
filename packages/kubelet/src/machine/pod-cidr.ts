import { mkdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { parseNetwork, splitList } from '@kubelab/component-base/ip';
import { pathExists } from '@kubelab/component-base/path-exists';
import { writeState } from '../files.ts';

/**
 * Stores the node's pod CIDR in a file, so that the engine can start with it before the API server is
 * available.
 */
export class PodCidrFile {
  readonly #path: string | undefined;
  #cidr: string | undefined;
  readonly #stored = new AbortController();
  /** Aborted when a new value is stored. On a new node, the container engine starts at that point. */
  readonly stored = this.#stored.signal;

  constructor(path: string | undefined) {
    this.#path = path;
    this.#cidr = path === undefined ? undefined : readCidr(path);
  }

  get cidr(): string | undefined {
    return this.#cidr;
  }

  /**
   * Stores the value from the API. Returns true if it has changed. The write is atomic, so readers never get
   * an incomplete file.
   */
  async set(cidr: string): Promise<boolean> {
    if (cidr === this.#cidr || !areNetworks(cidr)) return false;
    if (this.#path !== undefined) {
      mkdirSync(dirname(this.#path), { recursive: true });
      await writeState(this.#path, `${cidr}\n`, 0o644);
    }
    this.#cidr = cidr;
    this.#stored.abort();
    return true;
  }
}

function areNetworks(text: string): boolean {
  const list = splitList(text);
  return list.length > 0 && list.every((cidr) => parseNetwork(cidr) !== undefined);
}

function readCidr(path: string): string | undefined {
  const text = pathExists(path) ? readFileSync(path, 'utf8').trim() : '';
  return areNetworks(text) ? text : undefined;
}
