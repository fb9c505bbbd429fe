import { aggregateMessages } from '@kubelab/api';
import { errorMessage } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { Semaphore } from '@kubelab/component-base/semaphore';
import type { KubeletContext } from '../context.ts';
import { Backoff } from '../core/backoff.ts';
import { credentialsFor, parseDockerConfig, type PullSecret } from '../core/credentials.ts';
import { imageNameProblem, pullPolicyOf } from '../core/image-names.ts';
import type { ContainerSpec, PodObject } from '../core/types.ts';
import type { KubeletFlags } from '../flags.ts';
import type { ImageInfo } from '../runtime/types.ts';
import type { ObjectStore } from '../volumes/object-store.ts';
import { ANY_ID, type ImageScope, type ImageSource } from './image-sources.ts';
import type { PullRecords } from './pull-records.ts';

/** An image error whose `reason` is reported as the container's waiting reason. */
export class ImageError extends Error {
  readonly reason: 'ErrImagePull' | 'ImagePullBackOff' | 'ErrImageNeverPull' | 'InvalidImageName';
  readonly retryAfterMs: number | undefined;
  constructor(reason: ImageError['reason'], message: string, retryAfterMs?: number) {
    super(message);
    this.name = 'ImageError';
    this.reason = reason;
    this.retryAfterMs = retryAfterMs;
  }
}

export interface ImageManagerOptions extends Pick<KubeletContext, 'runtime' | 'clock' | 'log' | 'event'> {
  readonly sources: readonly ImageSource[];
  readonly objects: ObjectStore;
  /** Undefined if every pod may use every image that is on the node. */
  readonly records?: PullRecords | undefined;
  readonly flags: Pick<KubeletFlags, 'serialize-image-pulls'>;
}

const PARALLEL_PULLS = 3;
/**
 * The delay after a failed pull until the pod is synced again. That sync changes the container's waiting reason from ErrImagePull to
 * ImagePullBackOff.
 */
const BACK_OFF_SHOWS_AFTER_MS = 1_000;

/** The key that holds the credentials, by Secret type. Secrets of other types are ignored. */
const CREDENTIAL_KEYS = new Map([
  ['kubernetes.io/dockerconfigjson', '.dockerconfigjson'],
  ['kubernetes.io/dockercfg', '.dockercfg'],
]);

/** Matches the rate limit errors of registries. */
const RATE_LIMIT = /toomanyrequests|too many requests|rate limit/i;

/**
 * Provides images for containers according to their pull policy: from the container engine, from the image sources (tried in order),
 * or from a registry.
 * Invariants
 *   IMAGE-1  containers that wait for the same image with the same pull secrets share one fetch
 */
export class ImageManager {
  readonly #options: ImageManagerOptions;
  readonly #backoff = new Backoff();
  readonly #lastFailures = new Map<string, { readonly atMs: number; readonly message: string }>();
  readonly #fetching = new Map<string, Promise<unknown>>();
  /**
   * For each loaded image name, the image's id in its source and in the container engine. The ids differ if the source and the engine use
   * different image stores.
   */
  readonly #loadedFrom = new Map<string, { readonly sourceId: string; readonly id: string }>();
  readonly #slots: Semaphore;

  constructor(options: ImageManagerOptions) {
    this.#options = options;
    this.#slots = new Semaphore(options.flags['serialize-image-pulls'] ? 1 : PARALLEL_PULLS);
  }

  /** Makes sure that the engine has the image and returns it. Throws `ImageError`. */
  async ensure(pod: PodObject, container: ContainerSpec): Promise<ImageInfo> {
    const { runtime } = this.#options;
    const image = container.image ?? '';
    const event: ImageRequest['event'] = (...about) => this.#options.event(pod, ...about, container.name);
    const problem = imageNameProblem(image);
    if (problem !== undefined) {
      const quoted = JSON.stringify(image);
      const parsed = `couldn't parse image name ${quoted}: ${problem}`;
      const message = `Failed to apply default image tag ${quoted}: ${parsed}`;
      event('Warning', 'InspectFailed', message);
      throw new ImageError('InvalidImageName', message);
    }
    const policy = pullPolicyOf(container);
    // The Secrets are read even if the image is present, to warn about missing ones.
    const secrets = this.#secrets(pod, image);
    secrets.catch(harmless('only a pull needs the Secrets, and it reports the error'));
    const request = { pod, image, event, secrets, key: `${pod.metadata.uid}/${image}` };
    // Pods that start together share one request to the runtime.
    const known = await this.#once(`status ${image}`, () => runtime.imageStatus(image));
    // An image that the pod may not use is treated as missing, so the pod has to pull it with its own credentials.
    const isUsable =
      known !== undefined &&
      (policy === 'Always' ? await this.#isCurrent(image, known) : await this.#mayUse(request, known));
    const present = isUsable ? known : policy === 'Never' ? await this.#takeLoaded(request) : undefined;
    if (present !== undefined) {
      const message = `Container image "${image}" already present on machine and can be accessed by the pod`;
      event('Normal', 'Pulled', message);
      return present;
    }
    if (policy === 'Never') {
      const message = `Container image "${image}" is not present with pull policy of Never`;
      event('Warning', 'ErrImageNeverPull', message);
      throw new ImageError('ErrImageNeverPull', message);
    }
    this.#checkBackoff(request);
    return this.#fetch(request);
  }

  async #mayUse(request: ImageRequest, { id }: ImageInfo): Promise<boolean> {
    const secrets = async () =>
      (await request.secrets.catch(harmless('the pull that follows reports it'))) ?? [];
    return (await this.#options.records?.allows(request.image, id, secrets)) ?? true;
  }

  /** Fetches an image that was loaded into the lab while this node was stopped or did not exist yet. */
  async #takeLoaded(request: ImageRequest): Promise<ImageInfo | undefined> {
    const { image } = request;
    // This is not a pull, so it does not count towards the limit on parallel pulls.
    await this.#once(`loaded ${image}`, () => this.#load(image, 'loaded'));
    const info = await this.#options.runtime.imageStatus(image);
    return info !== undefined && (await this.#mayUse(request, info)) ? info : undefined;
  }

  /**
   * Reports whether the container engine's copy of the image is up to date, by comparing it with the first image source that has the image.
   * Used for `imagePullPolicy: Always`.
   */
  async #isCurrent(image: string, present: ImageInfo): Promise<boolean> {
    for (const source of this.#options.sources) {
      try {
        const id = await source.lookUp(image);
        if (id === undefined) continue;
        const loaded = this.#loadedFrom.get(image);
        const isSame = loaded?.sourceId === id && loaded.id === present.id;
        return id === ANY_ID || id === present.id || isSame;
      } catch (err) {
        this.#options.log.warn('image source failed', { source: source.name, image, err });
      }
    }
    return false;
  }

  #checkBackoff({ image, key, event }: ImageRequest): void {
    const failure = this.#lastFailures.get(key);
    if (failure === undefined) return;
    const now = this.#options.clock.now();
    const remaining = this.#backoff.remainingMs(key, failure.atMs, now);
    if (remaining > 0) {
      const message = `Back-off pulling image "${image}"`;
      event('Normal', 'BackOff', message);
      throw new ImageError('ImagePullBackOff', `${message}: ErrImagePull: ${failure.message}`, remaining);
    }
  }

  async #fetch(request: ImageRequest): Promise<ImageInfo> {
    const { pod, image, key, event } = request;
    const secrets = (pod.spec.imagePullSecrets ?? []).map(({ name }) => `${pod.metadata.namespace}/${name}`);
    const { clock, runtime } = this.#options;
    event('Normal', 'Pulling', `Pulling image "${image}"`);
    const queuedMs = clock.monotonic();
    let startMs = queuedMs;
    try {
      await this.#once(`pull ${image} ${secrets.join()}`, () =>
        this.#slots.run(() => {
          startMs = clock.monotonic();
          return this.#fetchFromAnywhere(request);
        }),
      );
      const info = await runtime.imageStatus(image);
      if (info === undefined) throw new Error('the loaded archive does not contain the image');
      this.#lastFailures.delete(key);
      this.#backoff.forget(key);
      const [took, total] = [startMs, queuedMs].map((ms) => pullDuration(clock.monotonic() - ms));
      const size = `Image size: ${info.sizeBytes} bytes.`;
      const message = `Successfully pulled image "${image}" in ${took} (${total} including waiting). ${size}`;
      event('Normal', 'Pulled', message);
      return info;
    } catch (error) {
      const now = clock.now();
      this.#backoff.next(key, this.#lastFailures.get(key)?.atMs ?? now, now);
      const message = errorMessage(error);
      this.#lastFailures.set(key, { atMs: now, message });
      event('Warning', 'Failed', `Failed to pull image "${image}": ${message}`);
      throw new ImageError('ErrImagePull', message, BACK_OFF_SHOWS_AFTER_MS);
    }
  }

  /** IMAGE-1 */
  #once<T>(key: string, work: () => Promise<T>): Promise<T> {
    const running = this.#fetching.get(key) ?? work().finally(() => this.#fetching.delete(key));
    this.#fetching.set(key, running);
    return running as Promise<T>;
  }

  async #fetchFromAnywhere(request: ImageRequest): Promise<void> {
    const { image } = request;
    const failures = await this.#load(image, 'all');
    if (failures === undefined) return;
    try {
      await this.#pull(request);
    } catch (error) {
      const isLimited = RATE_LIMIT.test(errorMessage(error)) && this.#options.sources.length > 0;
      const wayOut =
        `nodes pull without the host's credentials: run "docker pull ${image}" on the host, ` +
        'or "kubelab load" with an archive, and all nodes will get the image from there';
      throw new Error([...failures, errorMessage(error), ...(isLimited ? [wayOut] : [])].join('; '), {
        cause: error,
      });
    }
  }

  /** Loads the image from the first source that has it. Returns undefined on success, or the error messages on failure. */
  async #load(image: string, scope: ImageScope): Promise<string[] | undefined> {
    const { runtime, sources, log } = this.#options;
    const failures: string[] = [];
    for (const source of sources) {
      try {
        const sourceId = await source.lookUp(image, scope);
        if (sourceId === undefined) continue;
        await this.#record(image, undefined, async () =>
          runtime.loadImage(await source.archive(image, scope), image),
        );
        const info = await runtime.imageStatus(image);
        if (info === undefined) throw new Error('the loaded archive does not contain the image');
        this.#loadedFrom.set(image, { sourceId, id: info.id });
        log.info('image loaded', { image, source: source.name });
        return undefined;
      } catch (err) {
        failures.push(`${source.name}: ${errorMessage(err)}`);
        log.warn('image source failed', { source: source.name, image, err });
      }
    }
    return failures;
  }

  /** Pulls the image, trying each matching image pull secret until one works. If none matches, pulls anonymously. */
  async #pull(request: ImageRequest): Promise<void> {
    const { runtime } = this.#options;
    const [first, ...others] = await request.secrets;
    const problems: string[] = [];
    for (const secret of [first, ...others]) {
      try {
        await this.#record(request.image, secret, () =>
          runtime.pullImage(request.image, secret?.credentials),
        );
        return;
      } catch (error) {
        problems.push(errorMessage(error));
      }
    }
    throw new Error(aggregateMessages(problems));
  }

  #record(image: string, secret: PullSecret | undefined, fetch: () => Promise<void>): Promise<void> {
    return this.#options.records?.record(image, secret, fetch) ?? fetch();
  }

  /** Returns the pod's credentials for the image. */
  async #secrets(pod: PodObject, image: string): Promise<PullSecret[]> {
    const names = (pod.spec.imagePullSecrets ?? []).flatMap(({ name }) => name || []);
    const namespace = pod.metadata.namespace ?? '';
    const secrets = await Promise.all(names.map((name) => this.#options.objects.secret(namespace, name)));
    const missing = names.filter((_, index) => secrets[index] === undefined);
    if (missing.length > 0) {
      const message = `Unable to retrieve some image pull secrets (${missing.join(', ')}); attempting to pull the image may not succeed.`;
      this.#options.event(pod, 'Warning', 'FailedToRetrieveImagePullSecret', message);
    }
    const configs = secrets.flatMap((secret) => {
      const text = secret?.data?.[CREDENTIAL_KEYS.get(secret.type ?? '') ?? ''];
      if (secret === undefined || text === undefined) return [];
      return [
        { uid: secret.metadata.uid, auths: parseDockerConfig(Buffer.from(text, 'base64').toString('utf8')) },
      ];
    });
    return credentialsFor(image, configs);
  }

  forget(podUid: string): void {
    this.#backoff.forget(podUid);
    for (const key of this.#lastFailures.keys()) if (key.startsWith(podUid)) this.#lastFailures.delete(key);
  }
}

/** Formats a duration like Go, to the millisecond: `523ms`, `1.5s`, `2m3.04s`. */
function pullDuration(exactMs: number): string {
  const ms = Math.floor(exactMs);
  if (ms > 0 && ms < 1000) return `${ms}ms`;
  return `${ms < 60_000 ? '' : `${Math.floor(ms / 60_000)}m`}${(ms % 60_000) / 1000}s`;
}

/** One container's request for an image. */
interface ImageRequest {
  readonly pod: PodObject;
  readonly image: string;
  readonly secrets: Promise<PullSecret[]>;
  /** The key under which the image pull back-off is tracked. */
  readonly key: string;
  /** Records an event about the container. */
  readonly event: (type: 'Normal' | 'Warning', reason: string, message: string) => void;
}
