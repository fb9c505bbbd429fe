/**
 * Pulls an image with the help of the machine's image cache. The runtime first pulls the image from the cache,
 * under an alias. It then pulls the real name from the registry, and finds that it has nothing to download.
 * Invariants
 *   IMAGE-3  while the registry responds, the runtime's own pull decides the result, as it does without a cache
 */
import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { classifyPullError, isRejection } from '@kubelab/api/pull-error';
import { errorMessage, must } from '@kubelab/component-base';
import { freeChunks } from '@kubelab/component-base/free-chunks';
import { http } from '@kubelab/component-base/http';
import type { KubeletContext } from '../context.ts';
import { registryOf, repositoryOf, withTag } from '../core/image-names.ts';
import { type CacheAnswer, type ImageCache, StalledDownload } from '../core/image-source.ts';
import type { ImageTags, OnPullProgress } from '../core/runtime.ts';
import { digestName } from '../runtime/by-digest.ts';
import { cacheAliasOf } from '../runtime/image-alias.ts';
import type { PullRecords } from './pull-records.ts';

interface Options extends Pick<KubeletContext, 'runtime' | 'log'> {
  readonly records?: PullRecords | undefined;
}

export interface CachedPull {
  readonly image: string;
  readonly answer: CacheAnswer;
  /** True if the runtime already has the version that the registry has. */
  readonly isOnNode: boolean;
  /** If set, the registry is not contacted, for this reason. */
  readonly skipReason?: string | undefined;
  /** Reports whether the node has some version of the image, and the pod may use it. */
  readonly canKeep: () => Promise<boolean>;
  /** Runs `work` in the node's queue of downloads, or in its queue of local copies. */
  readonly enqueue: <T>(isDownload: boolean, work: (onProgress: OnPullProgress) => Promise<T>) => Promise<T>;
  /** Makes the runtime pull the image from its registry, and returns the source. */
  readonly pullDirectly: (onProgress: OnPullProgress) => Promise<string>;
}

export class CachedPulls {
  readonly #options: Options;
  readonly #cache: ImageCache;

  constructor(options: Options, cache: ImageCache) {
    this.#options = options;
    this.#cache = cache;
  }

  /** Returns undefined if the image must be pulled directly. */
  async resolve(image: string): Promise<CacheAnswer | undefined> {
    if ((await this.#options.runtime.imageTags?.()) === undefined) return undefined;
    return this.#cache.resolve(image).catch((err: unknown) => this.#warn(image, err));
  }

  /** Pulls the image, and returns where it came from. */
  async pull(pull: CachedPull): Promise<string> {
    const { image, answer, isOnNode, skipReason, canKeep, enqueue, pullDirectly } = pull;
    const { digest, cached } = answer;
    const copy = (version: string) =>
      enqueue(version !== cached, (onProgress) => this.#copy(image, version, onProgress));

    let alias: string | undefined;
    try {
      if (skipReason !== undefined) throw new Error(skipReason);
      if (digest !== undefined && !isOnNode) alias = await copy(digest);
      const source = await enqueue(alias === undefined && !isOnNode, pullDirectly); // IMAGE-3
      return alias !== undefined && cached === digest
        ? `the image cache, after a check with ${source}`
        : source;
    } catch (error) {
      const why = errorMessage(error);
      if (isRejection(classifyPullError(image, why))) throw error;
      const reason = `because the pull from the registry ${registryOf(image)} failed: ${why}`;

      if (alias === undefined && cached !== undefined) {
        // The node's version may be newer than the cached one.
        if (await canKeep()) return `the node's existing copy, ${reason}`;
        alias = await copy(cached);
      }
      if (alias === undefined) throw error;
      await this.#rename(alias, image);
      return `the image cache, ${reason}`;
    } finally {
      if (alias !== undefined)
        await (await this.#tags()).remove(alias).catch((err: unknown) => this.#warn(image, err));
    }
  }

  /** Copies one version of the image into the runtime, and returns its alias. Returns undefined on failure. */
  async #copy(image: string, digest: string, onProgress: OnPullProgress): Promise<string | undefined> {
    // A read-only registry on loopback, which runtimes use without TLS. Its port makes the alias unique.
    const server = http.createServer(({ method, url = '' }, response) => {
      this.#forward(method, url, response).catch((err: unknown) => {
        this.#options.log.debug('could not forward a request to the image cache', { url, err });
        // After a 404, a runtime gives up at once. It would retry other errors for a minute.
        if (response.headersSent) response.destroy();
        else response.writeHead(404).end();
      });
    });

    try {
      await this.#cache.download(image, digest, onProgress);
      await once(server.listen(0, '127.0.0.1'), 'listening');
      server.on('error', (err) => this.#warn(image, err));
      const alias = cacheAliasOf(image, digest, (server.address() as AddressInfo).port);
      await this.#options.runtime.pullImage(alias, undefined);
      return alias;
    } catch (err) {
      // A direct pull would stall too, and containerd 1.6 would never give up.
      if (err instanceof StalledDownload) throw err;
      return this.#warn(image, err);
    } finally {
      server.close().closeAllConnections();
    }
  }

  async #forward(method: string | undefined, url: string, response: ServerResponse): Promise<void> {
    const [, kind, digest] = /^\/v2\/.+\/(manifests|blobs)\/(sha256:[0-9a-f]{64})(\?|$)/.exec(url) ?? [];
    if (kind === undefined || digest === undefined)
      return void response.writeHead(url === '/v2/' ? 200 : 404).end();

    const { code, headers, body } = await this.#cache.open(kind, digest);
    response.writeHead(code === 200 ? 200 : 404, headers);
    if (method !== 'HEAD') return pipeline(body, freeChunks, response);
    body.destroy();
    response.end();
  }

  async #rename(alias: string, image: string): Promise<void> {
    const name = digestName(image) ?? repositoryOf(image) + withTag(image).replace(/^.*:/, ':');
    const add = async () => (await this.#tags()).add(alias, name);
    await (this.#options.records?.record(image, undefined, add) ?? add());
  }

  async #tags(): Promise<ImageTags> {
    return must(await this.#options.runtime.imageTags?.());
  }

  #warn(image: string, err: unknown): undefined {
    this.#options.log.warn('could not use the image cache', { image, err });
  }
}
