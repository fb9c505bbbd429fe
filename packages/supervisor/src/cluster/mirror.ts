import type { ClientRequest } from 'node:http';
import { attempt, errorMessage } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { keyOf, type Meta } from '@kubelab/inspect/objects';
import type { Connection } from './follow-list.ts';

const RETRY_MS = 200;
/**
 * A watch is reopened after this long without an event, because a watch on a frozen API server never ends.
 */
const SILENCE_MS = 3000;

/** A copy of a collection, which is listed once and then watched until `signal` is aborted. */
export class Mirror<T extends { readonly metadata: Meta }> {
  readonly #objects = new Map<string, T>();
  #items: readonly T[] | undefined;
  isLoaded = false;
  /** Why the last list request failed. */
  error: string | undefined;

  constructor(connection: Connection, path: string, signal: AbortSignal) {
    this.#follow(connection, `${connection.server}${path}`, signal).catch(harmless('the signal was aborted'));
  }

  get items(): readonly T[] {
    return (this.#items ??= [...this.#objects.values()]);
  }

  async #follow(connection: Connection, url: string, signal: AbortSignal): Promise<void> {
    let revision: string | undefined;
    for (; ; await connection.clock.sleep(RETRY_MS, signal)) {
      revision ??= await this.#list(connection, url);
      if (revision !== undefined && !signal.aborted)
        revision = await this.#watch(connection, url, revision, signal);
    }
  }

  /** Returns the list's revision, or undefined if the request has failed. */
  async #list({ api }: Connection, url: string): Promise<string | undefined> {
    try {
      const list = (await api.ask('GET', url)) as { metadata: Meta; items: T[] | null };
      this.#objects.clear();
      for (const item of list.items ?? []) this.#objects.set(keyOf(item), item);
      [this.#items, this.isLoaded, this.error] = [undefined, true, undefined];
      return list.metadata.resourceVersion;
    } catch (error) {
      this.error = errorMessage(error);
      return undefined;
    }
  }

  /** Returns the revision at which to continue, or undefined if a new list is needed. */
  async #watch(
    { api }: Connection,
    url: string,
    from: string,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    let revision: string | undefined = from;
    const closed = Promise.withResolvers<void>();
    const event = (json: string) => {
      // The last line is incomplete if the connection breaks.
      const found = attempt(() => JSON.parse(json) as { type?: string; object: T });
      if (found === undefined || revision === undefined) return;
      if (found.type === undefined || found.type === 'ERROR') {
        revision = undefined;
        return end();
      }

      if (found.type === 'DELETED') this.#objects.delete(keyOf(found.object));
      else this.#objects.set(keyOf(found.object), found.object);
      [this.#items, revision] = [undefined, found.object.metadata.resourceVersion];
    };

    const query = `${url.includes('?') ? '&' : '?'}watch=true&resourceVersion=${from}`;
    const watch: ClientRequest = api.watch(url + query, { event, close: closed.resolve });
    const end = () => void watch.destroy();
    watch.setTimeout(SILENCE_MS, end);
    signal.addEventListener('abort', end);
    await closed.promise;
    signal.removeEventListener('abort', end);
    return revision;
  }
}
