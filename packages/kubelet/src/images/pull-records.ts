import { hash } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import type { KubeletContext } from '../context.ts';
import { NODE_UID, type PullSecret } from '../core/credentials.ts';
import { repositoryOf } from '../core/image-names.ts';
import { readState, writeState } from '../files.ts';
import { choiceOf } from '../flags.ts';
import { onceWithRetry } from '../loops.ts';
import { PAUSE_IMAGE } from '../runtime/pause-archive.ts';

type Options = Pick<KubeletContext, 'runtime' | 'flags' | 'log'>;

interface Stored {
  /**
   * For each image ID, the keys that give access to it. A key may start with the repository it is limited to.
   */
  readonly images: Readonly<Record<string, readonly string[]>>;
  readonly pulling: readonly string[];
}

const POLICIES = [
  'NeverVerify',
  'NeverVerifyPreloadedImages',
  'NeverVerifyAllowlistedImages',
  'AlwaysVerify',
] as const;
/** The key of an image that was obtained without credentials. */
const EVERYONE = '*';
const KEYS_MAX = 200;

/**
 * Returns the node's pull records, or undefined if it does not verify pull credentials. Throws if the policy
 * is invalid.
 */
export function pullRecords(options: Options): PullRecords | undefined {
  const isOn = new FeatureGates(options.flags['feature-gates']).enabled('KubeletEnsureSecretPulledImages');
  return isOn && !options.runtime.isHollow ? new PullRecords(options) : undefined;
}

/**
 * Remembers the credentials with which each image was pulled, and decides which pods may use it without
 * pulling it again. An image without a record was preloaded.
 * Invariants
 *   IMAGE-2  an image that is pulled with credentials never counts as preloaded, even during the pull or
 *            after a crash
 */
export class PullRecords {
  readonly #options: Options;
  readonly #policy: (typeof POLICIES)[number];
  readonly #file: string;
  readonly #keys = new Map<string, readonly string[]>();
  /** The names of the images that are being pulled with credentials. */
  readonly #pulling: string[] = [];

  constructor(options: Options) {
    this.#options = options;
    this.#policy = choiceOf(options.flags, 'image-pull-credentials-verification-policy', POLICIES);
    this.#file = join(options.flags['root-dir'], 'image-pulls.json');
  }

  /**
   * Reports whether a pod may use an image that is on the node. The pod's secrets are fetched only if they
   * matter.
   */
  async allows(image: string, id: string, secrets: () => Promise<readonly PullSecret[]>): Promise<boolean> {
    await this.#load();
    const isGranted = (key: string) =>
      [key, limitTo(image, key)].some((each) => this.#keys.get(id)?.includes(each));
    if (this.#isExempt(image, id) || isGranted(EVERYONE)) return true;
    const match = (await secrets()).find((secret) => keysOf(secret).some(isGranted));
    // Record both keys, so that access continues when a copy of the Secret gets a new password.
    if (match !== undefined)
      await this.#grant(
        id,
        keysOf(match).map((key) => limitTo(image, key)),
      );
    return match !== undefined;
  }

  #isExempt(image: string, id: string): boolean {
    if (this.#policy === 'NeverVerify' || image === PAUSE_IMAGE) return true;
    const repository = repositoryOf(image);
    if (this.#policy === 'NeverVerifyPreloadedImages')
      return !this.#keys.has(id) && !this.#pulling.some((name) => repositoryOf(name) === repository);
    const isListed = (pattern: string) =>
      pattern.endsWith('/*') ? repository.startsWith(pattern.slice(0, -1)) : repository === pattern;
    const listed = this.#options.flags['preloaded-images-verification-allowlist'];
    return this.#policy === 'NeverVerifyAllowlistedImages' && listed.some(isListed);
  }

  /** Reports whether the image got onto the node without the kubelet, for example by a build. */
  async isPreloaded(id: string): Promise<boolean> {
    await this.#load();
    return !this.#keys.has(id);
  }

  /** Records that an image came from an archive, so that every pod may use it under any name. */
  async recordLoaded(id: string): Promise<void> {
    await this.#load();
    await this.#grant(id, [EVERYONE]);
  }

  /**
   * Runs `fetch`, which pulls an image, and records the result. Unless a pod's Secret was needed, every pod
   * may then use the image.
   */
  async record(image: string, secret: PullSecret | undefined, fetch: () => Promise<void>): Promise<void> {
    await this.#load();
    if (secret !== undefined) this.#pulling.push(image);
    try {
      if (secret !== undefined) await this.#save(); // IMAGE-2
      await fetch();
      const info = await this.#options.runtime.imageStatus(image);
      const isShared = secret === undefined || secret.uid === NODE_UID;
      const keys = (isShared ? [EVERYONE] : keysOf(secret)).map((key) => limitTo(image, key));
      if (info !== undefined) await this.#grant(info.id, keys);
    } finally {
      if (secret !== undefined) {
        this.#pulling.splice(this.#pulling.indexOf(image), 1);
        await this.#save();
      }
    }
  }

  async #grant(id: string, keys: readonly string[]): Promise<void> {
    const before = this.#keys.get(id) ?? [];
    const added = keys.filter((key) => !before.includes(key));
    if (added.length === 0) return;
    this.#keys.set(id, [...before, ...added].slice(-KEYS_MAX));
    await this.#save();
  }

  /** Reads the records, and drops those of images that have been removed. */
  readonly #load = onceWithRetry(async () => {
    const { runtime, log } = this.#options;
    const text = await readState(this.#file);
    if (text === undefined) return;
    const present = (await runtime.listImages()).map(({ id }) => id);
    const stored = parseRecords(text);
    if (stored === undefined)
      log.warn('the pull records are damaged, so all images must be verified again', { file: this.#file });
    // IMAGE-2: an interrupted pull may have left its image behind.
    const interrupted = await Promise.all((stored?.pulling ?? []).map((name) => runtime.imageStatus(name)));
    for (const id of present) {
      const isSuspect = stored === undefined || interrupted.some((info) => info?.id === id);
      const keys = stored?.images[id] ?? (isSuspect ? [] : undefined);
      if (keys !== undefined) this.#keys.set(id, keys);
    }
  });

  async #save(): Promise<void> {
    await mkdir(dirname(this.#file), { recursive: true });
    const stored: Stored = { images: Object.fromEntries(this.#keys), pulling: this.#pulling };
    await writeState(this.#file, JSON.stringify(stored));
  }
}

/** A pull only proves access to one repository, even if others have the same image. */
function limitTo(image: string, key: string): string {
  return `${repositoryOf(image)} ${key}`;
}

/**
 * A pod has access through the same Secret, even with a new password, or through the same credentials in any
 * Secret.
 */
function keysOf({ uid, credentials: { username, password } }: PullSecret): string[] {
  return [`secret:${uid}`, `sha256:${hash('sha256', JSON.stringify([username, password]))}`];
}

function parseRecords(text: string): Stored | undefined {
  try {
    const stored = JSON.parse(text) as Stored;
    return [stored.pulling, ...Object.values(stored.images)].every(Array.isArray) ? stored : undefined;
  } catch {
    // The caller reports that the records are damaged.
    return undefined;
  }
}
