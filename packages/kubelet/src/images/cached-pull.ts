/**
 * Pulls an image with the help of the machine's image cache. The runtime first pulls the image from the
 * cache, under an alias. It then pulls the real name from the registry, and finds that it has nothing to
 * download.
 * Invariants
 *   IMAGE-3  while the registry responds, the runtime's own pull decides the result, as it does without a
 *            cache
 */
import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { classifyPullError, isRejection } from '@kubelab/api/pull-error';
import { errorMessage, harmless, must } from '@kubelab/component-base';
import { freeChunks } from '@kubelab/component-base/free-chunks';
import { http } from '@kubelab/component-base/http';
import type { KubeletContext } from '../context.ts';
import { registryOf, repositoryOf, withTag } from '../core/image-names.ts';
import {
  type CacheAnswer,
  type CacheDownload,
  type DownloadOptions,
  type ImageCache,
} from '../core/image-source.ts';
import type { ImageTags, OnPullProgress } from '../core/runtime.ts';
import { digestName } from '../runtime/by-digest.ts';
import { cacheAliasOf } from '../runtime/image-alias.ts';
import type { PullRecords } from './pull-records.ts';

interface Options extends Pick<KubeletContext, 'runtime' | 'log'> {
  readonly records?: PullRecords | undefined;
}

/** Something that a pull had to do without, as an event for its pods. */
export interface Skip {
  readonly type: 'Normal' | 'Warning';
  readonly reason: 'ImageCacheSkipped' | 'RegistryMirrorSkipped';
  readonly message: string;
}

/** These registries are on the node or in the lab, so nobody expects the cache to serve them. */
const OWN_REGISTRY = /^(localhost|127\.[\d.]+)(:|$)/;

export interface CachedPull {
  readonly image: string;
  readonly answer: CacheAnswer;
  /** True if the runtime already has the version that the registry has. */
  readonly isOnNode: boolean;
  /** If set, the registry is not contacted, for this reason. */
  readonly skipReason?: string | undefined;
  readonly silenceMs: number;
  readonly onSkip: (skip: Skip) => void;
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

  async resolve(image: string): Promise<CacheAnswer> {
    const { runtime } = this.#options;
    if ((await runtime.imageTags?.()) === undefined)
      return runtime.isHollow ? {} : { problem: 'it only works with containerd and Docker' };
    return this.#cache.resolve(image).catch((err: unknown) => ({ problem: this.#warn(image, err) }));
  }

  /** Pulls the image, and returns where it came from. */
  async pull(pull: CachedPull): Promise<string> {
    const { image, answer, isOnNode, skipReason, canKeep, enqueue, pullDirectly } = pull;
    const { digest, cached, cachedManifest, skippedMirrors = [] } = answer;
    const skips: Skip[] = skippedMirrors.map((message) => ({
      type: 'Warning',
      reason: 'RegistryMirrorSkipped',
      message,
    }));

    let { problem } = answer;
    const copy = (version: string, isOffline: boolean, root = version) =>
      enqueue(!isOffline && version !== cached, (onProgress) =>
        this.#copy(image, version, { isOffline, silenceMs: pull.silenceMs, onProgress }, root),
      ).catch((error: unknown) => {
        // A direct pull would probably stall too. The next attempt finds out.
        if (classifyPullError(image, errorMessage(error)) === 'stalled') throw error;
        problem = this.#warn(image, error);
        return undefined;
      });

    let alias: string | undefined;
    try {
      if (skipReason !== undefined) throw new Error(skipReason);
      if (digest !== undefined && !isOnNode) alias = await copy(digest, false);
      const source = await enqueue(alias === undefined && !isOnNode, pullDirectly); // IMAGE-3

      if (problem !== undefined && !OWN_REGISTRY.test(registryOf(image)))
        skips.push({
          type: 'Normal',
          reason: 'ImageCacheSkipped',
          message: `Skipped the image cache: ${problem}`,
        });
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
        alias = await copy(cached, true);
        // This runtime may want parts of the index that the one which filled the cache did not need.
        if (cachedManifest !== undefined) alias ??= await copy(cached, true, cachedManifest);
      }
      if (alias === undefined) throw error;
      await this.#rename(alias, image);
      return `the image cache, ${reason}`;
    } finally {
      for (const skip of skips) pull.onSkip(skip);
      void this.#cache
        .report?.(
          image,
          skips.map(({ message }) => message),
        )
        .catch(harmless('the events say the same'));
      if (alias !== undefined)
        await (await this.#tags()).remove(alias).catch((err: unknown) => this.#warn(image, err));
    }
  }

  /**
   * Makes the runtime pull one version of the image through the cache, from the manifest `root`. Returns its
   * alias.
   */
  async #copy(image: string, digest: string, options: DownloadOptions, root: string): Promise<string> {
    using download = await this.#cache.download(image, digest, options);
    const { failure } = download;

    // A read-only registry on loopback, which runtimes use without TLS. Its port makes the alias unique.
    const server = http.createServer(({ method, url = '' }, response) => {
      forward(download, method, url, response).catch((err: unknown) => {
        this.#options.log.debug('could not forward a request to the image cache', { url, err });
        // After a 404, a runtime gives up at once. It would retry other errors for a minute.
        if (response.headersSent) response.destroy();
        else response.writeHead(404).end();
      });
    });
    const close = () => server.close().closeAllConnections();

    try {
      await once(server.listen(0, '127.0.0.1'), 'listening');
      server.on('error', (err) => this.#warn(image, err));
      failure.throwIfAborted();
      failure.addEventListener('abort', close);

      const alias = cacheAliasOf(image, root, (server.address() as AddressInfo).port);
      await this.#options.runtime.pullImage(alias, undefined, undefined, {
        silenceMs: options.silenceMs,
        signal: failure,
      });
      return alias;
    } catch (error) {
      throw failure.reason ?? error;
    } finally {
      failure.removeEventListener('abort', close);
      close();
    }
  }

  async #rename(alias: string, image: string): Promise<void> {
    const name = digestName(image) ?? repositoryOf(image) + withTag(image).replace(/^.*:/, ':');
    const add = async () => (await this.#tags()).add(alias, name);
    await (this.#options.records?.record(image, undefined, add) ?? add());
  }

  async #tags(): Promise<ImageTags> {
    return must(await this.#options.runtime.imageTags?.());
  }

  /** Logs the error, and returns its message. */
  #warn(image: string, err: unknown): string {
    this.#options.log.warn('could not use the image cache', { image, err });
    return errorMessage(err);
  }
}

async function forward(
  download: CacheDownload,
  method: string | undefined,
  url: string,
  response: ServerResponse,
) {
  const [, kind, digest] = /^\/v2\/.+\/(manifests|blobs)\/(sha256:[0-9a-f]{64})(\?|$)/.exec(url) ?? [];
  if (kind === undefined || digest === undefined)
    return void response.writeHead(url === '/v2/' ? 200 : 404).end();

  const { code, headers, body } = await download.open(kind, digest);
  response.writeHead(code === 200 ? 200 : 404, headers).flushHeaders();
  if (method !== 'HEAD') return pipeline(body, freeChunks, response);
  body.destroy();
  response.end();
}
