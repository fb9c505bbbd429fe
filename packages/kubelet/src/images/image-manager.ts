import { errorMessage } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import type { KubeletContext } from '../context.ts';
import { Backoff } from '../core/backoff.ts';
import { credentialsFor, type PullSecret, parseDockerConfig } from '../core/credentials.ts';
import { imageNameProblem, pullPolicyOf } from '../core/image-names.ts';
import type { ImageInfo } from '../core/runtime.ts';
import type { ContainerSpec, PodObject } from '../core/types.ts';
import type { KubeletFlags } from '../flags.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import { hollowPull } from '../runtime/hollow/hollow-run.ts';
import type { Skip } from './cached-pull.ts';
import type { CredentialProviders } from './credential-providers.ts';
import { ImageFetcher, type ImageFetcherOptions, type Offer, type WantedImage } from './image-fetcher.ts';
import { nodeCredentials } from './node-credentials.ts';
import { PullQueue } from './pull-queue.ts';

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

export interface ImageManagerOptions extends ImageFetcherOptions, Pick<KubeletContext, 'event'> {
  readonly objects: ObjectStore;
  readonly flags: Pick<KubeletFlags, 'serialize-image-pulls'> & ImageFetcherOptions['flags'];
  /** The folders that may hold the node's own registry credentials. */
  readonly credentialFolders?: readonly string[];
  readonly credentialProviders?: CredentialProviders | undefined;
}

/**
 * The delay after a failed pull until the pod is synced again. That sync changes the container's waiting
 * reason from ErrImagePull to ImagePullBackOff.
 */
const BACK_OFF_SHOWS_AFTER_MS = 1_000;

/** The key that holds the credentials, by Secret type. Secrets of other types are ignored. */
const CREDENTIAL_KEYS = new Map([
  ['kubernetes.io/dockerconfigjson', '.dockerconfigjson'],
  ['kubernetes.io/dockercfg', '.dockercfg'],
]);

/**
 * Provides images for containers according to their pull policy: from the container engine, from the image
 * sources (tried in order), or from a registry.
 * Invariants
 *   IMAGE-1  containers that wait for the same image with the same pull secrets share one fetch
 */
export class ImageManager {
  readonly #options: ImageManagerOptions;
  readonly #backoff = new Backoff();
  readonly #lastFailures = new Map<string, { readonly atMs: number; readonly message: string }>();
  readonly #fetching = new Map<string, Promise<unknown>>();
  readonly #fetcher: ImageFetcher;
  readonly queue: PullQueue;

  constructor(options: ImageManagerOptions) {
    this.#options = options;
    this.queue = new PullQueue(options.clock, options.flags['serialize-image-pulls']);
    this.#fetcher = new ImageFetcher(options, this.queue);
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
    const missingSecrets: string[] = [];
    const secrets = this.#secrets(pod, image, missingSecrets);
    secrets.catch(harmless('only a pull needs the Secrets, and it reports the error'));
    const request = {
      pod,
      image,
      policy,
      event,
      secrets,
      missingSecrets,
      key: `${pod.metadata.uid}/${image}`,
    };
    const simulated = runtime.isHollow ? hollowPull(pod, container.name, this.#options.clock) : undefined;
    if (simulated !== undefined && policy !== 'Never') return this.#fetch(request, undefined, simulated);
    if (this.#options.hostImages === 'shared' && policy !== 'Always') await this.#takeFromHost(request);
    const known = await this.#status(image);
    const alreadyPresent = `Container image "${image}" already present on machine and can be accessed by the pod`;
    // An image that the pod may not use is treated as missing, so the pod has to pull it with its own
    // credentials.
    const isUsable = known !== undefined && policy !== 'Always' && (await this.#mayUse(request, known));
    const present = isUsable ? known : policy === 'Never' ? await this.#takeLoaded(request) : undefined;
    if (present !== undefined) {
      event('Normal', 'Pulled', alreadyPresent);
      this.#compareWithHost(request, present);
      return present;
    }
    if (policy === 'Never') {
      const message = `Container image "${image}" is not present with pull policy of Never`;
      event('Warning', 'ErrImageNeverPull', message);
      throw new ImageError('ErrImageNeverPull', message);
    }
    const offer = policy === 'Always' && known ? await this.#offer(request) : undefined;
    const isKept =
      known && offer?.isRegistryFirst === false && (await this.#fetcher.isKept(image, known, offer));
    if (isKept && (await this.#mayUse(request, known))) {
      const isCurrent = this.#fetcher.isCurrent(image, known, offer);
      event(
        'Normal',
        'Pulled',
        `${alreadyPresent}. Source: ${isCurrent ? offer.source : "the node's existing copy"}.`,
      );
      if (!isCurrent) this.#compareWithHost(request, known);
      return known;
    }
    return this.#fetch(request, offer);
  }

  /** Pods that start together share one request to the runtime. */
  #status(image: string): Promise<ImageInfo | undefined> {
    return this.#once(`status ${image}`, () => this.#options.runtime.imageStatus(image));
  }

  /** Gives the node the host's current image, as if both used one engine. Like a load, this is not a pull. */
  async #takeFromHost(request: ImageRequest): Promise<void> {
    const { image } = request;
    const offer = await this.#offer(request);
    if (offer === undefined || offer.isRegistryFirst) return;

    await this.#once(`host ${image} ${offer.id}`, async () => {
      const known = await this.#options.runtime.imageStatus(image);
      if (known === undefined || !this.#fetcher.isCurrent(image, known, offer))
        await this.#fetcher.load(image, 'all');
    });
  }

  /**
   * Records an event if the host has another image under the pod's tag. The container does not wait for that.
   */
  #compareWithHost({ image, policy, event }: ImageRequest, present: ImageInfo): void {
    const { hostImages, log } = this.#options;
    if (image.includes('@')) return;

    // A node's own build is what the user of minikube expects, so it is no reason for a warning.
    const isExpected = hostImages === 'fallback';
    const message =
      `The host has a different image "${image}", but the container uses the node's copy (pull policy ${policy}). ` +
      `To use the host's, run "${isExpected ? 'minikube image' : 'kubelab'} load ${image}" and recreate the pod`;
    this.#once(`compare ${image} ${present.id}`, () => this.#fetcher.differsFromHost(image, present)).then(
      (differs) => differs && event(isExpected ? 'Normal' : 'Warning', 'HostImageDiffers', message),
      (err: unknown) => log.debug("could not compare an image with the host's", { image, err }),
    );
  }

  #offer(request: ImageRequest): Promise<Offer | undefined> {
    return this.#once(`offer ${request.image} ${request.policy}`, () => this.#fetcher.offer(request));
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
    await this.#once(`loaded ${image}`, () => this.#fetcher.load(image, 'loaded'));
    const info = await this.#options.runtime.imageStatus(image);
    return info !== undefined && (await this.#mayUse(request, info)) ? info : undefined;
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

  async #fetch(
    request: ImageRequest,
    knownOffer?: Offer,
    simulated?: () => Promise<void>,
  ): Promise<ImageInfo> {
    this.#checkBackoff(request);
    const { pod, image, key, event } = request;
    const secrets = (pod.spec.imagePullSecrets ?? []).map(({ name }) => `${pod.metadata.namespace}/${name}`);
    const { clock, credentialProviders, runtime } = this.#options;
    // Pods share a pull only if they have the same credentials, which may depend on the service account.
    if (credentialProviders !== undefined)
      secrets.push(`${pod.metadata.namespace}:${pod.spec.serviceAccountName}`);
    event('Normal', 'Pulling', `Pulling image "${image}"`);
    const queuedMs = clock.monotonic();
    let startMs = queuedMs;
    try {
      await simulated?.();
      const offer = knownOffer ?? (await this.#offer(request));
      const wanted = { ...request, onStart: () => (startMs = clock.monotonic()) };
      const { result, skips } = await this.#once(
        `pull ${image} ${offer?.isRegistryFirst} ${secrets.join()}`,
        () => this.#fetchShared(wanted, offer),
      );
      for (const { type, reason, message } of skips) event(type, reason, message);
      if (result.status === 'rejected') throw result.reason;

      const source = result.value;
      const info = await runtime.imageStatus(image);
      if (info === undefined) throw new Error('the loaded archive does not contain the image');
      this.#lastFailures.delete(key);
      this.#backoff.forget(key);
      const [took, total] = [startMs, queuedMs].map((ms) => pullDuration(clock.monotonic() - ms));
      const size = `Image size: ${info.sizeBytes} bytes.`;
      const message = `Successfully pulled image "${image}" in ${took} (${total} including waiting). ${size}`;
      event(
        'Normal',
        'Pulled',
        runtime.isHollow && offer === undefined ? message : `${message} Source: ${source}.`,
      );
      return info;
    } catch (error) {
      const now = clock.now();
      this.#backoff.next(key, this.#lastFailures.get(key)?.atMs ?? now, now);
      const message = errorMessage(error);
      this.#lastFailures.set(key, { atMs: now, message });
      event('Warning', 'Failed', `Failed to pull image "${image}": ${message}`);
      await this.#reportMissingSecrets(request);
      throw new ImageError('ErrImagePull', message, BACK_OFF_SHOWS_AFTER_MS);
    }
  }

  async #reportMissingSecrets({ pod, secrets, missingSecrets }: ImageRequest): Promise<void> {
    await secrets.catch(harmless('the failed pull is reported'));
    if (missingSecrets.length === 0) return;
    const names = missingSecrets.join(', ');
    const message = `Unable to retrieve some image pull secrets (${names}); attempting to pull the image may not succeed.`;
    this.#options.event(pod, 'Warning', 'FailedToRetrieveImagePullSecret', message);
  }

  /** Returns what was skipped even if the fetch fails, so that each waiting pod gets the events. */
  async #fetchShared(request: ImageRequest, offer: Offer | undefined) {
    const skips: Skip[] = [];
    const wanted = { ...request, onSkip: (skip: Skip) => skips.push(skip) };
    const [result] = await Promise.allSettled([
      this.#fetcher.fetch(wanted, offer, (info) => this.#mayUse(request, info)),
    ]);
    return { result, skips };
  }

  /** IMAGE-1 */
  #once<T>(key: string, work: () => Promise<T>): Promise<T> {
    const running = this.#fetching.get(key) ?? work().finally(() => this.#fetching.delete(key));
    this.#fetching.set(key, running);
    return running as Promise<T>;
  }

  /** Returns the pod's credentials for the image, followed by the node's. Adds to `missing`. */
  async #secrets(pod: PodObject, image: string, missing: string[]): Promise<PullSecret[]> {
    const names = (pod.spec.imagePullSecrets ?? []).flatMap(({ name }) => name || []);
    const namespace = pod.metadata.namespace ?? '';
    const secrets = await Promise.all(names.map((name) => this.#options.objects.secret(namespace, name)));
    missing.push(...names.filter((_, index) => secrets[index] === undefined));
    const configs = secrets.flatMap((secret) => {
      const text = secret?.data?.[CREDENTIAL_KEYS.get(secret.type ?? '') ?? ''];
      if (secret === undefined || text === undefined) return [];
      return [{ uid: secret.metadata.uid, auths: parseDockerConfig(Buffer.from(text, 'base64')) }];
    });
    const { credentialFolders = [], credentialProviders } = this.#options;
    const warn = (message: string) =>
      this.#options.event(pod, 'Warning', 'FailedToRetrieveImagePullSecret', message);
    return [
      ...credentialsFor(image, configs),
      ...(await nodeCredentials(image, credentialFolders, warn)),
      ...((await credentialProviders?.credentials(image, pod, warn)) ?? []),
    ];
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
interface ImageRequest extends WantedImage {
  readonly pod: PodObject;
  /** The key under which the image pull back-off is tracked. */
  readonly key: string;
  /** The pull Secrets that do not exist. It is complete once `secrets` has resolved. */
  readonly missingSecrets: readonly string[];
  /** Records an event about the container. */
  readonly event: (type: 'Normal' | 'Warning', reason: string, message: string) => void;
}
