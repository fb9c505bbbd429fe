/**
 * Finds the resources that the API serves, so that the garbage collector can watch new ones. It does not read
 * the API groups again that have not changed.
 *
 * In Kubernetes: `Sync` and `GetDeletableResources` in pkg/controller/garbagecollector/garbagecollector.go.
 */
import type { KubeClient } from '@kubelab/client';
import { discover, type Discovery } from '../shared/discovery.ts';

export class DiscoveryCache {
  readonly #client: Pick<KubeClient, 'raw'>;
  /** The responses by path, for each API group. */
  readonly #groups = new Map<string, Map<string, unknown>>();

  constructor(client: Pick<KubeClient, 'raw'>) {
    this.#client = client;
  }

  /** Makes the next discovery read this group again, or all groups. */
  forget(group?: string): void {
    if (group === undefined) this.#groups.clear();
    else this.#groups.delete(group);
  }

  discover(): Promise<Required<Discovery>> {
    return discover({ raw: <R>(_verb: string, path: string) => this.#read(path) as Promise<R> });
  }

  async #read(path: string): Promise<unknown> {
    const group = /^\/apis\/([^/]+)\//.exec(path)?.[1];
    if (group === undefined) return this.#client.raw('get', path);
    // If the group is forgotten during the request, the response goes to a map that is no longer used.
    const responses = this.#groups.getOrInsertComputed(group, () => new Map<string, unknown>());
    if (!responses.has(path)) responses.set(path, await this.#client.raw('get', path));
    return responses.get(path);
  }
}
