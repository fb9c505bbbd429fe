/**
 * The client of an external signer, which keeps the private keys of service account tokens. The server calls
 * it for each new token, and verifies tokens itself with the signer's public keys.
 *
 * In Kubernetes: pkg/serviceaccount/externaljwt/plugin.
 */
import { createPublicKey } from 'node:crypto';
import { checkTokenKey, tokenAlgorithm } from '@kubelab/api/x509';
import { attempt, errorMessage, harmless } from '@kubelab/component-base';
import { loadProto } from '@kubelab/rpc';
import { Channel } from '@kubelab/rpc/client';
import type { Context } from '../../context.ts';
import type { TokenKeys, VerificationKey } from '../../contracts/token-keys.ts';

type Deps = Pick<Context<unknown>, 'clock' | 'features' | 'log' | 'signal'>;

interface KeysReply {
  readonly keys: readonly { keyId: string; key: Uint8Array; excludeFromOidcDiscovery: boolean }[];
  readonly refreshHintSeconds: number;
}

const TIMEOUT_MS = 10_000;
const RETRY_MS = 10_000;
const KEY_ID_LENGTH_MAX = 1024;
/** The API lets clients ask for tokens that are this short-lived. */
const TOKEN_SECONDS_MIN = 600;

export class ExternalSigner implements TokenKeys {
  current: readonly VerificationKey[] = [];
  secondsMax = 0;
  readonly #channel: Channel;
  readonly #deps: Deps;
  #refreshAtMs = 0;
  #refreshing: Promise<void> | undefined;

  /** `socket` is a path, or `@name` for Linux's abstract namespace. Throws if the signer does not work. */
  static async connect(socket: string, deps: Deps): Promise<ExternalSigner> {
    const signer = new ExternalSigner(socket, deps);
    try {
      await signer.#fetchKeys();
      const metadata = await signer.#call<{ maxTokenExpirationSeconds: number }>('Metadata', {});
      signer.secondsMax = Number(metadata.maxTokenExpirationSeconds);
      if (signer.secondsMax < TOKEN_SECONDS_MIN)
        throw new Error(
          `its tokens last ${signer.secondsMax}s, but must last at least ${TOKEN_SECONDS_MIN}s`,
        );
    } catch (error) {
      signer.#channel.close();
      throw new Error(`cannot use the token signer at ${socket}: ${errorMessage(error)}`, { cause: error });
    }
    deps.signal.addEventListener('abort', () => signer.#channel.close());
    signer.#follow().catch(harmless('the loop only rejects when the server stops'));
    return signer;
  }

  private constructor(socket: string, deps: Deps) {
    this.#channel = new Channel(`unix:${socket.replace(/^@/, '///@')}`, { keepaliveTimeMs: 0 });
    this.#deps = deps;
  }

  get cacheSeconds(): number {
    return Math.max(0, Math.floor((this.#refreshAtMs - this.#deps.clock.monotonic()) / 1000));
  }

  async sign(payload: Record<string, unknown>): Promise<string> {
    const claims = Buffer.from(JSON.stringify(payload)).toString('base64url');
    const { header, signature } = await this.#call<{ header: string; signature: string }>('Sign', { claims });
    if (signature === '') throw new Error('the token signer returned an empty signature');

    const text = Buffer.from(header, 'base64url').toString();
    const { alg, kid = '', typ, ...others } = attempt(() => JSON.parse(text) as Record<string, string>) ?? {};
    await this.lookFor(kid);
    const known = this.current.find(({ id, algorithm }) => id === kid && algorithm === alg);
    if (known === undefined || typ !== 'JWT' || Object.keys(others).length > 0)
      throw new Error(
        `the token signer's header must have only typ JWT, and the alg and kid of a key: ${text}`,
      );
    if (known.isHidden === true)
      throw new Error(`key used for signing JWT (kid: ${kid}) is excluded from OIDC discovery docs`);
    checkTokenKey(known.key, this.#deps.features);

    return `${header}.${claims}.${signature}`;
  }

  async lookFor(keyId: string): Promise<void> {
    if (!this.current.some(({ id }) => id === keyId)) await this.#refresh();
  }

  async #follow(): Promise<void> {
    const { clock, signal } = this.#deps;
    for (;;) {
      await clock.sleep(Math.max(0, this.#refreshAtMs - clock.monotonic()), signal);
      await this.#refresh();
    }
  }

  /** Concurrent callers share one call. If it fails, the old keys stay in use. */
  #refresh(): Promise<void> {
    return (this.#refreshing ??= this.#fetchKeys()
      .catch((err: unknown) => {
        this.#refreshAtMs = this.#deps.clock.monotonic() + RETRY_MS;
        this.#deps.log.warn("failed to refresh the token signer's keys", { err });
      })
      .finally(() => (this.#refreshing = undefined)));
  }

  async #fetchKeys(): Promise<void> {
    const { keys, refreshHintSeconds } = await this.#call<KeysReply>('FetchKeys', {});
    if (refreshHintSeconds <= 0) throw new Error(`found invalid refresh hint (${refreshHintSeconds}s)`);
    if (keys.length === 0) throw new Error('found no keys');

    this.current = keys.map(({ keyId: id, key: der, excludeFromOidcDiscovery: isHidden }) => {
      if (id === '' || id.length > KEY_ID_LENGTH_MAX) throw new Error(`found invalid public key id "${id}"`);
      const key = createPublicKey({ key: Buffer.from(der), format: 'der', type: 'spki' });
      return { id, key, algorithm: tokenAlgorithm(key), isHidden };
    });
    this.#refreshAtMs = this.#deps.clock.monotonic() + Number(refreshHintSeconds) * 1000;
  }

  #call<T>(rpc: string, request: object): Promise<T> {
    const service = loadProto('external-jwt').service('v1.ExternalJWTSigner');
    return this.#channel.unary<T>(service, rpc, request, { timeoutMs: TIMEOUT_MS });
  }
}
