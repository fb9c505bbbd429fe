/**
 * The `kms` provider (version 2). A plugin on a Unix socket encrypts a seed, and a separate key is derived
 * from the seed for each value. The plugin is only called when the server starts, when the plugin's key
 * changes, and to decrypt seeds that this server has not seen yet.
 */
import { createHmac, randomBytes } from 'node:crypto';
import { errorMessage } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { goStatusText, isRpcError, loadProto } from '@kubelab/rpc';
import { Channel } from '@kubelab/rpc/client';
import type { Context } from '../../context.ts';
import { StoreError } from '../../store/store.ts';
import { aesGcm, type Cipher } from './ciphers.ts';

export interface KmsSettings {
  readonly name: string;
  /** `unix:///run/kms.sock`. */
  readonly endpoint: string;
  readonly timeoutMs: number;
}

type KmsDeps = Pick<Context<unknown>, 'clock' | 'random' | 'log'>;

interface EncryptedObject {
  readonly encryptedData: Uint8Array;
  readonly keyId: string;
  readonly encryptedDekSource: Uint8Array;
  readonly annotations: Readonly<Record<string, Uint8Array>>;
  readonly encryptedDekSourceType: number;
}

/** An encrypted seed, as stored with each value, and the cipher derived from it. */
interface Source {
  readonly keyId: string;
  readonly encrypted: Uint8Array;
  readonly annotations: Readonly<Record<string, Uint8Array>>;
  readonly cipher: Cipher;
}

const SEED_BYTES = 32;
const INFO_BYTES = 32;
const IS_SEED = 1;
/** Upstream's limits. */
const KEY_ID_BYTES_MAX = 1024;
const SOURCE_BYTES_MAX = 1024;
const SOURCES_MAX = 1000;
const STATUS_EVERY_MS = 60_000;
const RETRY_EVERY_MS = 2_000;
/** How long health checks reuse a result instead of calling the plugin. */
const HEALTHY_FOR_MS = 20_000;
const UNHEALTHY_FOR_MS = 3_000;

export class KmsProvider implements Cipher {
  readonly name: string;
  readonly #settings: KmsSettings;
  readonly #deps: KmsDeps;
  readonly #channel: Channel;
  readonly #stopper = new AbortController();
  /** A cache of decrypted seeds, keyed by their encrypted form. The oldest is evicted first. */
  readonly #sources = new Map<string, Cipher>();
  #current: Source | undefined;
  #failure = 'the plugin has not responded yet';
  #nextCheckMs = 0;

  constructor(settings: KmsSettings, deps: KmsDeps) {
    this.name = settings.name;
    this.#settings = settings;
    this.#deps = deps;
    this.#channel = new Channel(settings.endpoint, { keepaliveTimeMs: 0 });
  }

  /**
   * Resolves after the first attempt to reach the plugin. If the plugin is unavailable, the server still
   * starts, but it is not ready and cannot write values that need the plugin.
   */
  async start(): Promise<void> {
    await this.#refresh();
    this.#follow().catch(harmless('the loop only rejects when the provider is closed'));
  }

  close(): void {
    this.#stopper.abort();
    this.#channel.close();
  }

  /** Returns the reason why the plugin is unavailable, or undefined if it is available. */
  get failure(): string | undefined {
    return this.#failure === '' ? undefined : this.#failure;
  }

  /** Like `failure`, but calls the plugin unless a recent health check has done so. */
  async check(): Promise<string | undefined> {
    const { clock } = this.#deps;
    if (clock.monotonic() < this.#nextCheckMs) return this.failure;
    this.#nextCheckMs = Infinity;
    await this.#refresh();
    const { failure, name } = this;
    this.#nextCheckMs = clock.monotonic() + (failure === undefined ? HEALTHY_FOR_MS : UNHEALTHY_FOR_MS);
    return (
      failure &&
      `failed to perform status section of the healthz check for KMS Provider ${name}, error: ${failure}`
    );
  }

  encrypt(value: Uint8Array, context: string): Uint8Array {
    const source = this.#current;
    if (source === undefined) throw this.#unavailable(this.#failure);
    const stored: EncryptedObject = {
      encryptedData: source.cipher.encrypt(value, context),
      keyId: source.keyId,
      encryptedDekSource: source.encrypted,
      annotations: source.annotations,
      encryptedDekSourceType: IS_SEED,
    };
    return encryptedObject().encode(stored);
  }

  /** Decrypts a value. `prepare` must have been called for the value first. */
  decrypt(value: Uint8Array, context: string): Uint8Array {
    const stored = encryptedObject().decode(Buffer.from(value));
    const cipher = this.#sources.get(idOf(stored));
    if (cipher === undefined) throw new Error("the value's encryption key has not been decrypted");
    return cipher.decrypt(stored.encryptedData, context);
  }

  /** Reports whether the value was encrypted with a key that the plugin has since rotated. */
  isOutdated(value: Uint8Array): boolean {
    return encryptedObject().decode(Buffer.from(value)).keyId !== this.#current?.keyId;
  }

  /** Asks the plugin to decrypt a value's seed. Returns undefined if the seed is already cached. */
  prepare(value: Uint8Array): Promise<void> | undefined {
    const stored = encryptedObject().decode(Buffer.from(value));
    return this.#sources.has(idOf(stored)) ? undefined : this.#decryptSource(stored);
  }

  async #decryptSource(stored: EncryptedObject): Promise<void> {
    const { keyId, encryptedDekSource: ciphertext, annotations, encryptedDekSourceType } = stored;
    let plaintext: Uint8Array;
    try {
      ({ plaintext } = await this.#call<{ plaintext: Uint8Array }>('Decrypt', {
        ciphertext,
        keyId,
        annotations,
      }));
    } catch (error) {
      throw this.#unavailable(`failed to decrypt DEK, error: ${errorMessage(error)}`);
    }
    this.#remember(stored, encryptedDekSourceType === IS_SEED ? seededCipher(plaintext) : aesGcm(plaintext));
  }

  #remember(stored: Pick<EncryptedObject, 'keyId' | 'encryptedDekSource'>, cipher: Cipher): void {
    const oldest = this.#sources.keys().next().value;
    if (this.#sources.size >= SOURCES_MAX && oldest !== undefined) this.#sources.delete(oldest);
    this.#sources.set(idOf(stored), cipher);
  }

  async #follow(): Promise<void> {
    const { signal } = this.#stopper;
    for (;;) {
      await this.#deps.clock.sleep(this.#failure === '' ? STATUS_EVERY_MS : RETRY_EVERY_MS, signal);
      await this.#refresh();
    }
  }

  /**
   * Checks the plugin's status, and generates a new seed if its key has changed. If the plugin fails later,
   * the old seed stays in use.
   */
  async #refresh(): Promise<void> {
    const { log } = this.#deps;
    try {
      const status = await this.#call<{ version: string; healthz: string; keyId: string }>('Status', {});
      if (status.version !== 'v2' && status.version !== 'v2beta1')
        throw new Error(`expected KMSv2 API version v2, got ${status.version}`);
      if (status.healthz !== 'ok') throw new Error(`expected KMSv2 healthz status ok, got ${status.healthz}`);
      if (status.keyId === '') throw new Error('keyID is empty');
      if (status.keyId !== this.#current?.keyId) await this.#newSource();
      if (this.#failure !== '') log.info('the KMS plugin is ready', { provider: this.name });
      this.#failure = '';
    } catch (error) {
      const why = failureText(error);
      if (why !== this.#failure)
        log.error('the KMS plugin is unavailable', { provider: this.name, err: why });
      this.#failure = why;
    }
  }

  async #newSource(): Promise<void> {
    const seed = randomBytes(SEED_BYTES);
    const { ciphertext, keyId, annotations } = await this.#call<{
      ciphertext: Uint8Array;
      keyId: string;
      annotations: Record<string, Uint8Array>;
    }>('Encrypt', { plaintext: seed });
    if (keyId === '' || Buffer.byteLength(keyId) > KEY_ID_BYTES_MAX)
      throw new Error(`keyID has ${Buffer.byteLength(keyId)} bytes, but must have 1 to ${KEY_ID_BYTES_MAX}`);
    if (ciphertext.length === 0 || ciphertext.length > SOURCE_BYTES_MAX)
      throw new Error(
        `the encrypted DEK has ${ciphertext.length} bytes, but must have 1 to ${SOURCE_BYTES_MAX}`,
      );
    const cipher = seededCipher(seed);
    this.#remember({ keyId, encryptedDekSource: ciphertext }, cipher);
    this.#current = { keyId, encrypted: ciphertext, annotations, cipher };
  }

  #call<T>(rpc: string, request: object): Promise<T> {
    const service = loadProto('kms').service('v2.KeyManagementService');
    const named = rpc === 'Status' ? request : { ...request, uid: this.#deps.random.uuid() };
    return this.#channel.unary<T>(service, rpc, named, { timeoutMs: this.#settings.timeoutMs });
  }

  #unavailable(why: string): StoreError {
    return new StoreError('unavailable', `kms provider ${this.name}: ${why}`);
  }
}

/** Formats a plugin's error as Go's gRPC library does. */
function failureText(error: unknown): string {
  return isRpcError(error) ? goStatusText(error) : errorMessage(error);
}

const encryptedObject = () => loadProto('kms').message<EncryptedObject>('v2.EncryptedObject');

function idOf({ keyId, encryptedDekSource }: Pick<EncryptedObject, 'keyId' | 'encryptedDekSource'>): string {
  return `${keyId} ${Buffer.from(encryptedDekSource).toString('base64')}`;
}

/**
 * Returns a cipher that uses a different key for each value. The key is derived from the seed and some random
 * bytes with HKDF-Expand (SHA-256). The random bytes are stored before the ciphertext.
 */
function seededCipher(seed: Uint8Array): Cipher {
  const keyFor = (info: Uint8Array) => createHmac('sha256', seed).update(info).update(Buffer.of(1)).digest();
  return {
    encrypt(value, context) {
      const info = randomBytes(INFO_BYTES);
      return Buffer.concat([info, aesGcm(keyFor(info)).encrypt(value, context)]);
    },
    decrypt(value, context) {
      const info = value.subarray(0, INFO_BYTES);
      return aesGcm(keyFor(info)).decrypt(value.subarray(INFO_BYTES), context);
    },
  };
}
