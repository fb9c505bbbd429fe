import { Node, Pod, Secret, ServiceAccount, type KubeObject, type ResourceType } from '@kubelab/api';
import { isObject } from '@kubelab/api/server';
import { type Clock, counter, type Metrics, type Random } from '@kubelab/component-base';
import type { FoundToken, TokenAuthenticator } from '../contracts/authenticator.ts';
import type { TokenKeys, VerificationKey } from '../contracts/token-keys.ts';
import { serviceAccountGroups, serviceAccountUserName, type User } from '../core/user.ts';
import type { Lookup } from '../objects/lookup.ts';
import { verifyToken } from './token-keys.ts';

/** The private claims of a bound token. */
export interface KubernetesClaims {
  readonly namespace: string;
  readonly serviceaccount: Named;
  readonly pod?: Named | undefined;
  readonly node?: Named | undefined;
  readonly secret?: Named | undefined;
  /** The time by which the client should have replaced this token, in seconds since 1970. */
  readonly warnafter?: number | undefined;
}

export interface Named {
  readonly name: string;
  /** Empty for the node of a pod if that node did not exist when the token was issued. */
  readonly uid: string;
}

export interface ServiceAccountTokensOptions {
  /** New tokens name the first issuer. Tokens of all of them are accepted. */
  readonly issuers: readonly string[];
  readonly tokenKeys: TokenKeys;
  readonly lookup: Lookup;
  readonly clock: Clock;
  readonly random: Random;
  readonly metrics?: Metrics;
}

/** The contents of a token whose signature is valid. The objects that it is bound to may no longer exist. */
interface Verified {
  readonly claims: KubernetesClaims;
  readonly audiences: readonly string[];
  readonly subject: string;
  readonly id: string | undefined;
  readonly expiresMs: number;
  /** The server's keys at that time. If they change, the token is verified again. */
  readonly keys: readonly VerificationKey[];
}

const STALE = counter('serviceaccount_stale_tokens_total', 'Uses of tokens that the kubelet has replaced.');
const VERIFIED_TOKENS_MAX = 2048;
/** How long a deleted pod's token stays valid, so that the pod can finish its work. */
const DELETION_LEEWAY_MS = 60_000;
/** The audit annotation for a pod that still uses a token that the kubelet has replaced. */
const STALE_TOKEN = 'authentication.k8s.io/stale-token';

/**
 * Tokens of service accounts, signed by the API server and bound to existing objects.
 * Invariants
 *   TOKEN-1  a token becomes invalid when its service account or the pod to which it is bound is deleted,
 *            even if that object is recreated with the same name
 *   TOKEN-2  the algorithm is determined by the key, never by the token
 */
export class ServiceAccountTokens implements TokenAuthenticator {
  readonly #options: ServiceAccountTokensOptions;
  readonly keys: TokenKeys;
  readonly #verified = new Map<string, Verified>();

  constructor(options: ServiceAccountTokensOptions) {
    this.#options = options;
    this.keys = options.tokenKeys;
  }

  /**
   * Issues a token that is valid for `seconds`. `warnAfterSeconds` is the age by which the client should have
   * renewed the token. Callers pass it only if it is less than `seconds`.
   */
  async issue(
    claims: KubernetesClaims,
    audiences: readonly string[],
    seconds: number,
    warnAfterSeconds?: number,
  ): Promise<{ token: string; expiresMs: number; credentialId: string }> {
    const nowSeconds = Math.floor(this.#options.clock.now() / 1000);
    const expires = nowSeconds + seconds;
    const { namespace, serviceaccount } = claims;
    const warnafter = warnAfterSeconds === undefined ? undefined : nowSeconds + warnAfterSeconds;
    const id = this.#options.random.uuid();
    const token = await this.keys.sign({
      'kubernetes.io': { ...claims, warnafter },
      iss: this.issuer,
      sub: serviceAccountUserName(namespace, serviceaccount.name),
      aud: audiences,
      iat: nowSeconds,
      nbf: nowSeconds,
      exp: expires,
      jti: id,
    });
    return { token, expiresMs: expires * 1000, credentialId: `JTI=${id}` };
  }

  async authenticate(token: string, audiences: readonly string[]): Promise<FoundToken | undefined> {
    const verified = await this.#verify(token);
    if (verified === undefined) return undefined;
    const good = audiences.filter((audience) => verified.audiences.includes(audience));
    if (good.length === 0) return undefined;
    const { claims } = verified;
    if (verified.subject !== serviceAccountUserName(claims.namespace, claims.serviceaccount.name))
      return undefined;
    if (!(await this.#isAlive(claims))) return undefined;
    const lateSeconds = Math.floor(this.#options.clock.now() / 1000) - (claims.warnafter || Infinity);
    this.#options.metrics?.add(STALE, {}, Number(lateSeconds > 0));
    const annotations =
      lateSeconds > 0
        ? { [STALE_TOKEN]: `subject: ${verified.subject}, seconds after warning threshold: ${lateSeconds}` }
        : undefined;
    return { user: userOf(claims, verified.id), audiences: good, annotations };
  }

  /** Returns the JSON Web Key Set that is served at `/openid/v1/jwks`. */
  async jwks(): Promise<object> {
    const { exportJWK } = await import('jose');
    const keys = await Promise.all(
      this.#published.map(async ({ id, key, algorithm }) => ({
        use: 'sig',
        ...(await exportJWK(key)),
        kid: id,
        alg: algorithm,
      })),
    );
    return { keys };
  }

  get issuer(): string {
    return this.#options.issuers[0] ?? '';
  }

  get algorithms(): string[] {
    return [...new Set(this.#published.map(({ algorithm }) => algorithm))];
  }

  get #published(): VerificationKey[] {
    return this.keys.current.filter(({ isHidden }) => isHidden !== true);
  }

  /** Verifies a token's signature once, because each controller sends its token with every request. */
  async #verify(token: string): Promise<Verified | undefined> {
    const known = this.#verified.get(token);
    const keys = this.keys.current;
    if (known?.keys === keys && this.#options.clock.now() < known.expiresMs) return known;
    const payload = await verifyToken(this.keys, token, {
      issuer: [...this.#options.issuers],
      requiredClaims: ['exp', 'aud', 'sub'],
      nowMs: this.#options.clock.now(),
    });
    const claims = kubernetesClaims(payload?.['kubernetes.io']);
    if (payload === undefined || claims === undefined) return undefined;
    const audiences = typeof payload.aud === 'string' ? [payload.aud] : (payload.aud ?? []);
    const expiresMs = (payload.exp ?? 0) * 1000;
    const verified = { claims, audiences, subject: payload.sub ?? '', id: payload.jti, expiresMs, keys };
    if (this.#verified.size >= VERIFIED_TOKENS_MAX) this.#verified.clear();
    this.#verified.set(token, verified);
    return verified;
  }

  async #isAlive({ namespace, serviceaccount, pod, secret, node }: KubernetesClaims): Promise<boolean> {
    return (
      (await this.#exists(ServiceAccount, `${namespace}/${serviceaccount.name}`, serviceaccount)) &&
      (pod === undefined || (await this.#exists(Pod, `${namespace}/${pod.name}`, pod))) &&
      (secret === undefined || (await this.#exists(Secret, `${namespace}/${secret.name}`, secret))) &&
      // If the token is bound to a pod, the node claim is only informational.
      (node === undefined || pod !== undefined || (await this.#exists(Node, node.name, node)))
    );
  }

  async #exists<T extends KubeObject>(type: ResourceType<T>, key: string, { uid }: Named): Promise<boolean> {
    const nowMs = this.#options.clock.now();
    const isAlive = ({ metadata }: T) =>
      metadata.uid === uid &&
      (metadata.deletionTimestamp === undefined ||
        nowMs < Date.parse(metadata.deletionTimestamp) + DELETION_LEEWAY_MS);
    return (await this.#options.lookup.fresh(type, key, isAlive)) !== undefined;
  }
}

function kubernetesClaims(value: unknown): KubernetesClaims | undefined {
  if (!isObject(value)) return undefined;
  const { namespace, serviceaccount, pod, node, secret } = value;
  const warnafter = typeof value['warnafter'] === 'number' ? value['warnafter'] : undefined;
  if (typeof namespace !== 'string' || !isNamed(serviceaccount)) return undefined;
  for (const bound of [pod, node, secret]) if (bound !== undefined && !isNamed(bound)) return undefined;
  return { namespace, serviceaccount, pod, node, secret, warnafter } as KubernetesClaims;
}

function isNamed(value: unknown): value is Named {
  return isObject(value) && typeof value['name'] === 'string' && typeof value['uid'] === 'string';
}

function userOf({ namespace, serviceaccount, pod, node }: KubernetesClaims, id: string | undefined): User {
  const extra: Record<string, string[]> = {};
  if (id !== undefined) extra['authentication.kubernetes.io/credential-id'] = [`JTI=${id}`];
  if (pod !== undefined) {
    extra['authentication.kubernetes.io/pod-name'] = [pod.name];
    extra['authentication.kubernetes.io/pod-uid'] = [pod.uid];
  }
  if (node !== undefined) {
    extra['authentication.kubernetes.io/node-name'] = [node.name];
    if (node.uid !== '') extra['authentication.kubernetes.io/node-uid'] = [node.uid];
  }
  return {
    name: serviceAccountUserName(namespace, serviceaccount.name),
    uid: serviceaccount.uid,
    groups: serviceAccountGroups(namespace),
    extra,
  };
}
