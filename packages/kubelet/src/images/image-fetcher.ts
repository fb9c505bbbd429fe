import { aggregateMessages } from '@kubelab/api';
import { namesRegistry } from '@kubelab/api/image-name';
import { classifyPullError, isRejection } from '@kubelab/api/pull-error';
import { errorMessage } from '@kubelab/component-base';
import type { KubeletContext } from '../context.ts';
import { NODE_UID, type PullSecret } from '../core/credentials.ts';
import { registryOf } from '../core/image-names.ts';
import {
  type CacheAnswer,
  type ImageCopy,
  type ImageScope,
  type ImageSource,
  importsZstd,
} from '../core/image-source.ts';
import { ARCH, type ImageInfo, type OnPullProgress, PULL_SILENCE_MS } from '../core/runtime.ts';
import type { KubeletFlags } from '../flags.ts';
import { type CachedPull, CachedPulls, type Skip } from './cached-pull.ts';
import { ANY_ID } from './image-sources.ts';
import type { PullQueue } from './pull-queue.ts';
import type { PullRecords } from './pull-records.ts';

/** The values of `--host-images`. */
export const HOST_IMAGES = ['registry', 'shared', 'fallback', 'pulled'] as const;

export interface ImageFetcherOptions extends Pick<KubeletContext, 'runtime' | 'clock' | 'log'> {
  readonly sources: readonly ImageSource[];
  /** Undefined if every pod may use every image that is on the node. */
  readonly records?: PullRecords | undefined;
  readonly hostImages?: (typeof HOST_IMAGES)[number];
  readonly flags: Partial<Pick<KubeletFlags, 'image-pull-progress-deadline'>>;
}

export interface WantedImage {
  readonly image: string;
  readonly policy: string;
  readonly secrets: Promise<PullSecret[]>;
  /** Called when a download has reached the front of the queue. */
  readonly onStart?: () => void;
  readonly onSkip?: (skip: Skip) => void;
}

interface UsableImage extends WantedImage {
  /** Reports whether the pod may use an image that is already on the node. */
  readonly mayUse: (info: ImageInfo) => Promise<boolean>;
}

/** The copy of an image in the first source that has one. */
export interface Offer extends ImageCopy {
  readonly source: string;
  /**
   * True if the copy is only a fallback, because the registry may reject the pull, or have a newer or a
   * native image.
   */
  readonly isRegistryFirst: boolean;
}

/** After a registry has timed out, images that have a fallback do not wait for it again for this long. */
const UNREACHABLE_MS = 5 * 60_000;
const SILENCE_MS_MAX = 24 * 3_600_000;

/**
 * Chooses between the image sources, the image cache and the registry, and puts the image into the container
 * runtime.
 */
export class ImageFetcher {
  readonly #options: ImageFetcherOptions;
  /**
   * For each fetched image name, the image's id in its source and in the runtime. The ids differ if the two
   * use different image stores, or if the registry had a newer image.
   */
  readonly #fetched = new Map<
    string,
    { readonly sourceId: string; readonly id: string; readonly isPulled?: true }
  >();
  readonly #unreachableUntilMs = new Map<string, number>();
  /** For each image, how many pulls have stalled since the last successful one. */
  readonly #stalls = new Map<string, number>();
  readonly #queue: PullQueue;
  readonly #cache: CachedPulls | undefined;

  constructor(options: ImageFetcherOptions, queue: PullQueue) {
    this.#options = options;
    this.#queue = queue;
    const cache = options.sources.find((source) => source.cache !== undefined)?.cache;
    this.#cache = cache && new CachedPulls(options, cache);
  }

  async offer(wanted: WantedImage): Promise<Offer | undefined> {
    const { image } = wanted;
    for (const source of this.#options.sources) {
      try {
        const copy = await this.#copyIn(source, image, 'all');
        if (copy === undefined) continue;
        const isRegistryFirst = await this.#isRegistryFirst(wanted, copy, source);
        return { ...copy, source: describe(copy, source), isRegistryFirst };
      } catch (err) {
        this.#options.log.warn('image source failed', { source: source.name, image, err });
      }
    }
    return undefined;
  }

  /**
   * A copy that came from a registry only saves the download. With `Always`, so does any copy whose name has
   * a registry.
   */
  async #isRegistryFirst(
    { image, policy }: WantedImage,
    copy: ImageCopy,
    source: ImageSource,
  ): Promise<boolean> {
    if (copy.id === ANY_ID) return false;
    if (policy === 'Always' && namesRegistry(image)) return true;
    const isNodesOwn = this.#options.hostImages === 'shared' && policy !== 'Always' && !isForeign(copy);
    return !isNodesOwn && (await source.isFromRegistry?.(image)) === true;
  }

  /**
   * Returns the source's copy, and the scope in which it is found. With `pulled`, the host's own builds do
   * not count.
   */
  async #copyIn(
    source: ImageSource,
    image: string,
    scope: ImageScope,
  ): Promise<(ImageCopy & { scope: ImageScope }) | undefined> {
    const copy = await lookUp(source, image, scope);
    const mayBeBuild =
      this.#options.hostImages === 'pulled' && scope === 'all' && copy?.contents !== undefined;
    if (mayBeBuild && (await source.isFromRegistry?.(image)) !== true)
      return this.#copyIn(source, image, 'loaded');
    return copy && { ...copy, scope };
  }

  /** Reports whether the runtime's image is to be kept, although a source offers one. */
  async isKept(image: string, present: ImageInfo, offer: Offer): Promise<boolean> {
    if (this.isCurrent(image, present, offer)) return true;
    const { hostImages, records } = this.#options;
    if (hostImages !== 'fallback') return false;
    return (await records?.isPreloaded(present.id)) ?? this.#fetched.get(image)?.id !== present.id;
  }

  /** Reports whether the host's engine has another image of this name, which the node has not seen yet. */
  async differsFromHost(image: string, present: ImageInfo): Promise<boolean> {
    const [source] = this.#options.sources;
    const copy = source && (await lookUp(source, image));
    if (copy?.contents === undefined || isForeign(copy) || this.isCurrent(image, present, copy)) return false;
    const own = await this.#options.runtime.imageContents?.(present.id);
    return own !== undefined && own !== copy.contents;
  }

  /** Reports whether the runtime's image is at least as new as the source's. */
  isCurrent(image: string, present: ImageInfo, { id }: ImageCopy): boolean {
    const fetched = this.#fetched.get(image);
    return id === ANY_ID || id === present.id || (fetched?.sourceId === id && fetched.id === present.id);
  }

  /** Fetches the image, and returns where it came from. */
  async fetch(
    wanted: WantedImage,
    offer: Offer | undefined,
    mayUse: (info: ImageInfo) => Promise<boolean>,
  ): Promise<string> {
    const { image } = wanted;
    const failures: string[] = [];
    const load = () => this.#queue.copy(() => this.load(image, 'all', failures));
    // Do not go back to the source's copy if an earlier pull brought a newer image.
    const keepOrLoad = async () => {
      const present = await this.#options.runtime.imageStatus(image);
      const isKept =
        offer && present && (await this.isKept(image, present, offer)) && (await mayUse(present));
      return isKept ? "the node's existing copy" : load();
    };

    try {
      const usable = { ...wanted, mayUse };
      if (offer?.isRegistryFirst) return await this.#pullInsteadOf(offer, usable, keepOrLoad);
      return (await load()) ?? (await this.#pull(usable, await this.#cache?.resolve(image)));
    } catch (error) {
      const why = errorMessage(error);
      const kind = classifyPullError(image, why);
      // If the registry has no image for this platform, the copy may still run with emulation.
      if (offer?.isRegistryFirst && (!isRejection(kind) || (kind === 'platform' && isForeign(offer)))) {
        const source = await keepOrLoad();
        if (source !== undefined) return `${source}, because the pull from the registry failed: ${why}`;
      }
      const isLimited = kind === 'rate-limit' && this.#options.sources.length > 0;
      const wayOut =
        `nodes pull without the host's credentials: run "docker login" and "docker pull ${image}" on the host, ` +
        'or "kubelab load" with an archive, and all nodes will get the image from there';
      throw new Error([...failures, why, ...(isLimited ? [wayOut] : [])].join('; '), { cause: error });
    }
  }

  /**
   * Loads the image from the first source that has it, and returns where it came from. Appends to `failures`.
   */
  async load(image: string, scope: ImageScope, failures: string[] = []): Promise<string | undefined> {
    const { runtime, sources, records, log } = this.#options;
    for (const source of sources) {
      let copy;
      try {
        copy = await this.#copyIn(source, image, scope);
        if (copy === undefined) continue;
        const accept = importsZstd(await runtime.version()) ? 'zstd' : undefined;
        await runtime.loadImage(await source.archive(image, copy.scope, accept), image);
        const info = await runtime.imageStatus(image);
        if (info === undefined) throw new Error('the loaded archive does not contain the image');
        await records?.recordLoaded(info.id);
        this.#fetched.set(image, { sourceId: copy.id, id: info.id });
        log.info('image loaded', { image, source: source.name });
        return describe(copy, source);
      } catch (err) {
        failures.push(`${copy === undefined ? source.name : describe(copy, source)}: ${errorMessage(err)}`);
        log.warn('image source failed', { source: source.name, image, err });
      }
    }
    return undefined;
  }

  /** Pulls the image, unless the registry has the same version as the source. Then it calls `keepOrLoad`. */
  async #pullInsteadOf(
    offer: Offer,
    wanted: UsableImage,
    keepOrLoad: () => Promise<string | undefined>,
  ): Promise<string> {
    const { image } = wanted;
    const skipReason = this.#recentTimeout(image);
    if (skipReason !== undefined) throw new Error(skipReason);

    const answer = await this.#cache?.resolve(image);
    // The cache asks without credentials, but the registry may reject those of the pod.
    const hasSecret = (await wanted.secrets).some(({ uid }) => uid !== NODE_UID);
    if (!isForeign(offer) && !hasSecret && hasDigest(offer, answer)) {
      // An earlier pull may have brought another version, which the tag no longer points to.
      if (this.#fetched.get(image)?.isPulled) this.#fetched.delete(image);
      const source = await keepOrLoad();
      if (source !== undefined) return source;
    }

    // An outdated version in the cache is no fallback, because the source's copy may be newer.
    const current = answer && {
      ...answer,
      cached: answer.cached === answer.digest ? answer.cached : undefined,
    };
    const source = await this.#pull(wanted, current);
    const info = await this.#options.runtime.imageStatus(image);
    if (info !== undefined) this.#fetched.set(image, { sourceId: offer.id, id: info.id, isPulled: true });
    return source;
  }

  /** Returns a message if a pull from the image's registry has timed out recently. */
  #recentTimeout(image: string): string | undefined {
    const registry = registryOf(image);
    const isRecent = this.#options.clock.monotonic() < (this.#unreachableUntilMs.get(registry) ?? 0);
    return isRecent ? `${registry} timed out in the last ${UNREACHABLE_MS / 60_000} minutes` : undefined;
  }

  /**
   * Pulls the image. After a stall, the next attempt waits twice as long, and every other one avoids the
   * cache.
   */
  async #pull(wanted: UsableImage, answer: CacheAnswer | undefined): Promise<string> {
    const { image } = wanted;
    const stalls = this.#stalls.get(image) ?? 0;
    const deadlineMs = this.#options.flags['image-pull-progress-deadline'] ?? PULL_SILENCE_MS;
    const silenceMs = Math.min(deadlineMs * 2 ** stalls || SILENCE_MS_MAX, SILENCE_MS_MAX);
    const { digest, ...rest } = answer ?? {};
    const avoidsCache = stalls % 2 === 1 && digest !== undefined && digest !== answer?.cached;

    try {
      const source = await this.#pullOnce(
        wanted,
        avoidsCache ? { ...rest, problem: 'the previous attempt stalled' } : answer,
        silenceMs,
      );
      this.#stalls.delete(image);
      return source;
    } catch (error) {
      if (classifyPullError(image, errorMessage(error)) === 'stalled') this.#stalls.set(image, stalls + 1);
      throw error;
    }
  }

  /** Pulls the image, through the cache if there is an `answer`. */
  async #pullOnce(wanted: UsableImage, answer: CacheAnswer | undefined, silenceMs: number): Promise<string> {
    const { image, onStart, onSkip = () => undefined, mayUse } = wanted;
    const enqueue: CachedPull['enqueue'] = (isDownload, work) => {
      if (!isDownload) return this.#queue.copy(() => work(() => undefined));
      return this.#queue.download(image, (onProgress) => {
        onStart?.();
        return work(onProgress);
      });
    };
    const pullDirectly = (onProgress: OnPullProgress) => this.#pullDirectly(wanted, onProgress, silenceMs);
    if (answer === undefined || this.#cache === undefined) return enqueue(true, pullDirectly);

    const present = await this.#options.runtime.imageStatus(image);
    const isStillUnreachable = answer.cached !== undefined && isTimeout(image, answer.problem ?? '');
    return this.#cache.pull({
      image,
      answer,
      isOnNode: hasDigest(present, answer),
      skipReason: isStillUnreachable ? this.#recentTimeout(image) : undefined,
      silenceMs,
      onSkip,
      canKeep: async () => present !== undefined && (await mayUse(present)),
      enqueue,
      pullDirectly,
    });
  }

  /**
   * Pulls the image, trying each matching image pull secret until one works. If none matches, pulls
   * anonymously.
   */
  async #pullDirectly(
    { image, secrets }: WantedImage,
    onProgress: OnPullProgress,
    silenceMs: number,
  ): Promise<string> {
    const { clock, runtime, records } = this.#options;
    const [first, ...others] = await secrets;
    const problems: string[] = [];
    for (const secret of [first, ...others]) {
      const pull = () => runtime.pullImage(image, secret?.credentials, onProgress, { silenceMs });
      try {
        await (records?.record(image, secret, pull) ?? pull());
        this.#unreachableUntilMs.delete(registryOf(image));
        return `the registry ${registryOf(image)}`;
      } catch (error) {
        problems.push(errorMessage(error));
      }
    }

    if (problems.some((problem) => isTimeout(image, problem)))
      this.#unreachableUntilMs.set(registryOf(image), clock.monotonic() + UNREACHABLE_MS);
    throw new Error(aggregateMessages(problems));
  }
}

async function lookUp(
  source: ImageSource,
  image: string,
  scope?: ImageScope,
): Promise<ImageCopy | undefined> {
  const found = await source.lookUp(image, scope);
  return typeof found === 'string' ? { id: found } : found;
}

/** Reports whether the copy is the version that the registry has now. */
function hasDigest(copy: Pick<ImageCopy, 'digests'> | undefined, answer: CacheAnswer | undefined): boolean {
  return (
    answer?.digest !== undefined && copy?.digests?.some((name) => name.endsWith(`@${answer.digest}`)) === true
  );
}

function isTimeout(image: string, message: string): boolean {
  const kind = classifyPullError(image, message);
  return kind === 'timeout' || kind === 'dns-timeout';
}

function isForeign({ architecture }: ImageCopy): boolean {
  return Boolean(architecture) && architecture !== ARCH;
}

function describe(copy: ImageCopy, { name }: ImageSource): string {
  return (
    (copy.source ?? name) +
    (isForeign(copy) ? ` (built for ${copy.architecture}, but the node is ${ARCH})` : '')
  );
}
