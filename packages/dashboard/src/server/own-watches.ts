import type { IncomingMessage } from 'node:http';
import { attempt, type Clock, errorMessage, type Logger } from '@kubelab/component-base';
import { WatchHealth } from '@kubelab/component-base/watch-health';
import { parseApiPath } from '@kubelab/inspect/api-path';

/**
 * Reports the lists and watches that keep failing, of those that the dashboard makes for browsers with its
 * own identity.
 */
export class OwnWatches {
  readonly #deps: { readonly clock: Clock; readonly log: Logger };
  readonly #failing = new Map<string, WatchHealth>();

  constructor(deps: { readonly clock: Clock; readonly log: Logger }) {
    this.#deps = deps;
  }

  observe(
    asked: { readonly path: string; readonly signal?: AbortSignal | undefined },
    answer: Promise<IncomingMessage>,
  ): void {
    const [pathname = '', query] = asked.path.split('?');
    const { group, resource, name } = attempt(() => parseApiPath(pathname)) ?? {};
    if (resource === undefined || name !== undefined) return;
    const qualified = group ? `${resource}.${group}` : resource;
    // A list can succeed while the watch that follows it is rejected.
    const key = `${qualified} ${new URLSearchParams(query).has('watch')}`;

    const failed = (error: string) => {
      const health = this.#failing.get(key) ?? new WatchHealth(qualified, this.#deps);
      this.#failing.set(key, health);
      health.failed(error);
    };
    answer.then(
      ({ statusCode, statusMessage = '' }) => {
        // Other errors concern the resource, and the browser shows them.
        if (statusCode === 401 || statusCode === 403) return failed(statusMessage);
        this.#failing.get(key)?.clear();
        this.#failing.delete(key);
      },
      (error: unknown) => asked.signal?.aborted === true || failed(errorMessage(error)),
    );
  }
}
