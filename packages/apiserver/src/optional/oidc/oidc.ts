import { hostname } from 'node:os';
import { semanticEqual } from '@kubelab/api';
import { EvaluationError, fromJson, type Program, toJson } from '@kubelab/cel';
import { type Clock, errorMessage, gauge, type Logger, type Metrics } from '@kubelab/component-base';
import type { JSONWebKeySet, JWTPayload } from 'jose';
import type { Context } from '../../context.ts';
import { CREDENTIAL_ID, type FoundToken, type TokenAuthenticator } from '../../contracts/authenticator.ts';
import { hashOf, serverIdHash } from '../../core/server-id.ts';
import type { User } from '../../core/user.ts';
import { JsonClient } from '../../outbound/json-client.ts';
import { waitOutside } from '../../request/outside-waits.ts';
import type { ClaimOrExpression, JwtIssuer } from './jwt-issuer.ts';
import { CLAIMS, USER } from './jwt-problems.ts';

const TIMEOUT_MS = 10_000;
/** The minimum interval between fetches of the issuer's keys, even if tokens contain unknown key IDs. */
const REFETCH_PAUSE_MS = 10_000;
/** How far the issuer's clock may be ahead, as in upstream. */
const NOT_BEFORE_LEEWAY_SECONDS = 300;
export const ALGORITHMS = [
  'RS256',
  'RS384',
  'RS512',
  'ES256',
  'ES384',
  'ES512',
  'PS256',
  'PS384',
  'PS512',
  'EdDSA',
  'ML-DSA-44',
  'ML-DSA-65',
  'ML-DSA-87',
];

const LAST_FETCH = gauge(
  'apiserver_authentication_jwt_authenticator_jwks_fetch_last_timestamp_seconds',
  "When an issuer's keys were last fetched.",
  ['apiserver_id_hash', 'jwt_issuer_hash', 'result'],
);
const KEY_SET = gauge(
  'apiserver_authentication_jwt_authenticator_jwks_fetch_last_key_set_info',
  'The hash of the keys in use.',
  ['apiserver_id_hash', 'hash', 'jwt_issuer_hash'],
);

type OidcDeps = Pick<Context<unknown>, 'clock' | 'log'>;

/** Authenticates ID tokens from all configured issuers. The issuers may change while the server runs. */
export class OidcIssuers implements TokenAuthenticator {
  readonly #deps: OidcDeps;
  #issuers: readonly OidcTokens[] = [];

  constructor(deps: OidcDeps) {
    this.#deps = deps;
  }

  /**
   * Replaces the issuers. Throws an Error if an expression does not compile, in which case the previous
   * issuers stay in use.
   */
  use(issuers: readonly JwtIssuer[]): void {
    this.#issuers = issuers.map((issuer) => this.#inUse(issuer) ?? new OidcTokens(issuer, this.#deps));
  }

  /** Throws an Error if the discovery document of an issuer that is not in use yet cannot be read. */
  async discover(issuers: readonly JwtIssuer[]): Promise<void> {
    const isNew = ({ issuer }: JwtIssuer) =>
      !this.#issuers.some(({ config }) => semanticEqual(config.issuer, issuer));
    await Promise.all(issuers.filter(isNew).map((issuer) => new OidcTokens(issuer, this.#deps).keysUrl()));
  }

  collect(scrape: Metrics): void {
    for (const issuer of this.#issuers) issuer.collect(scrape);
  }

  #inUse(issuer: JwtIssuer): OidcTokens | undefined {
    return this.#issuers.find(({ config }) => semanticEqual(config, issuer));
  }

  async authenticate(token: string): Promise<FoundToken | undefined> {
    for (const issuer of this.#issuers) {
      const found = await issuer.authenticate(token);
      if (found !== undefined) return found;
    }
    return undefined;
  }
}

/**
 * ID tokens of an OpenID Connect issuer.
 * Invariants
 *   OIDC-1  only signatures by the issuer's published keys are accepted, and only with asymmetric algorithms
 */
export class OidcTokens implements TokenAuthenticator {
  readonly config: JwtIssuer;
  readonly #client: JsonClient;
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #mapping: Mapping;
  #keys: Promise<JSONWebKeySet> | undefined;
  #isFetching = false;
  #fetchedMs = Number.NEGATIVE_INFINITY;
  #keysHash: string | undefined;
  /** The times of the last successful and the last failed fetch of the keys, in seconds since 1970. */
  readonly #fetches = new Map<'success' | 'failure', number>();

  /** Throws an Error if an expression does not compile. */
  constructor(config: JwtIssuer, { clock, log }: OidcDeps) {
    this.config = config;
    this.#client = new JsonClient({ url: config.issuer.url, ca: config.issuer.certificateAuthority });
    this.#clock = clock;
    this.#log = log;
    this.#mapping = new Mapping(config);
  }

  async authenticate(token: string): Promise<FoundToken | undefined> {
    const { decodeJwt, errors } = await import('jose');
    try {
      // Ignore a token from another issuer. This check does not contact the configured issuer.
      if (decodeJwt(token).iss !== this.config.issuer.url) return undefined;
      const payload = await this.#verify(token);
      return { user: this.#mapping.userOf(payload), audiences: undefined };
    } catch (error) {
      if (
        !(
          error instanceof errors.JOSEError ||
          error instanceof EvaluationError ||
          error instanceof ClaimError
        )
      )
        throw error;
      this.#log.debug('rejected an ID token', {
        issuer: this.config.issuer.url,
        reason: errorMessage(error),
      });
      return undefined;
    }
  }

  async #verify(token: string): Promise<JWTPayload> {
    const { errors } = await import('jose');
    try {
      return await this.#verifyWithKeys(token);
    } catch (error) {
      const mayHaveRotated =
        error instanceof errors.JWKSNoMatchingKey || error instanceof errors.JWSSignatureVerificationFailed;
      if (!mayHaveRotated || this.#clock.monotonic() - this.#fetchedMs < REFETCH_PAUSE_MS) throw error;
      this.#keys = undefined;
      return this.#verifyWithKeys(token);
    }
  }

  async #verifyWithKeys(token: string): Promise<JWTPayload> {
    const { createLocalJWKSet, errors, jwtVerify } = await import('jose');
    const { url, audiences, algorithms = ALGORITHMS } = this.config.issuer;
    const demands = {
      issuer: url,
      audience: [...audiences],
      algorithms: [...algorithms],
      requiredClaims: ['exp'],
      currentDate: new Date(this.#clock.now()),
      clockTolerance: NOT_BEFORE_LEEWAY_SECONDS,
    };
    const { payload } = await jwtVerify(token, createLocalJWKSet(await this.#currentKeys()), demands).catch(
      async (error: unknown) => {
        if (!(error instanceof errors.JWKSMultipleMatchingKeys)) throw error;
        // The token has no key ID, so try each key.
        for await (const key of error) {
          try {
            return await jwtVerify(token, key, demands);
          } catch (refusal) {
            if (!(refusal instanceof errors.JWSSignatureVerificationFailed)) throw refusal;
          }
        }
        throw new errors.JWSSignatureVerificationFailed();
      },
    );
    // The JWT library accepts a token that expired within the allowed clock skew. Upstream does not, so check
    // `exp` again strictly.
    if ((payload.exp ?? 0) * 1000 <= this.#clock.now()) throw new ClaimError('the token has expired');
    return payload;
  }

  #currentKeys(): Promise<JSONWebKeySet> {
    if (this.#keys === undefined) {
      this.#fetchedMs = this.#clock.monotonic();
      this.#isFetching = true;
      this.#keys = this.#fetchKeys().finally(() => (this.#isFetching = false));
      this.#keys.catch(() => {
        // The caller gets the error, and the next call fetches the keys again.
        this.#keys = undefined;
      });
    }
    const keys = this.#keys;
    return this.#isFetching ? waitOutside(() => keys) : keys;
  }

  async #fetchKeys(): Promise<JSONWebKeySet> {
    try {
      const text = await this.#client.send(TIMEOUT_MS, undefined, await this.keysUrl());
      const keys = JSON.parse(text) as JSONWebKeySet;
      this.#keysHash = hashOf(text);
      this.#fetches.set('success', this.#clock.now() / 1000);
      return keys;
    } catch (error) {
      this.#fetches.set('failure', this.#clock.now() / 1000);
      this.#log.warn('failed to fetch the keys of the OIDC issuer', {
        issuer: this.config.issuer.url,
        err: error,
      });
      throw new ClaimError('the keys of the issuer are not available');
    }
  }

  /** Reads the URL of the issuer's keys from its discovery document. */
  async keysUrl(): Promise<string | undefined> {
    const { url, discoveryURL } = this.config.issuer;
    const at = discoveryURL ?? `${url.replace(/\/$/, '')}/.well-known/openid-configuration`;
    const found = (await this.#client.ask(TIMEOUT_MS, undefined, at)) as {
      issuer?: string;
      jwks_uri?: string;
    };
    if (found.issuer !== url)
      throw new Error(`the discovery document has the wrong issuer ${JSON.stringify(found.issuer)}`);
    return found.jwks_uri;
  }

  collect(scrape: Metrics): void {
    const who = {
      apiserver_id_hash: serverIdHash(hostname()),
      jwt_issuer_hash: hashOf(this.config.issuer.url),
    };
    for (const [result, seconds] of this.#fetches) scrape.set(LAST_FETCH, { ...who, result }, seconds);
    if (this.#keysHash !== undefined) scrape.set(KEY_SET, { ...who, hash: this.#keysHash }, 1);
  }
}

/** Thrown if a token is valid but its claims are not sufficient. */
class ClaimError extends Error {}

type Claims = Readonly<Record<string, unknown>>;

/** Derives a user from claims, according to the configuration. */
class Mapping {
  readonly #config: JwtIssuer;
  readonly #programs = new Map<string, Program>();

  constructor(config: JwtIssuer) {
    this.#config = config;
    const { username, groups, uid, extra = [] } = config.claimMappings;
    const ofClaims = [
      ...[username, groups, uid, ...(config.claimValidationRules ?? [])].map((one) => one?.expression),
      ...extra.map(({ valueExpression }) => valueExpression),
    ];
    for (const source of ofClaims) if (source) this.#programs.set(source, CLAIMS.compile(source));
    for (const { expression } of config.userValidationRules ?? [])
      this.#programs.set(`user ${expression}`, USER.compile(expression));
  }

  userOf(claims: Claims): User {
    const { claimValidationRules = [], claimMappings, userValidationRules = [] } = this.#config;
    for (const { claim, requiredValue, expression, message } of claimValidationRules) {
      const holds = expression
        ? this.#value(expression, claims) === true
        : claims[claim ?? ''] === (requiredValue ?? '');
      if (!holds) throw new ClaimError(message ?? `claim ${claim ?? expression} failed validation`);
    }
    const name = this.#text(claimMappings.username, claims);
    if (name === '' && claimMappings.username.expression) throw new ClaimError('the user name is empty');
    const isVerified = claims['email_verified'] ?? true;
    if (claimMappings.username.claim === 'email' && isVerified !== true)
      throw new ClaimError('the e-mail address is not verified');
    const { uid: ofUid } = claimMappings;
    const uid = ofUid?.claim || ofUid?.expression ? this.#text(ofUid, claims) : undefined;
    const groups = claimMappings.groups === undefined ? [] : this.#texts(claimMappings.groups, claims);
    const extra: Record<string, string[]> = {};
    if (typeof claims['jti'] === 'string' && claims['jti'] !== '')
      extra[CREDENTIAL_ID] = [`JTI=${claims['jti']}`];
    for (const { key, valueExpression } of claimMappings.extra ?? []) {
      const values = textsOf(this.#value(valueExpression, claims));
      if (values.length > 0) extra[key] = values;
    }
    const user: User = { name, uid, groups, ...(Object.keys(extra).length === 0 ? {} : { extra }) };
    const seen = { username: name, uid: uid ?? '', groups, extra };
    for (const { expression, message } of userValidationRules) {
      const value = this.#programs.get(`user ${expression}`)?.evaluate({ user: fromJson(seen) }).value;
      if (value !== true) throw new ClaimError(message ?? `the user does not satisfy ${expression}`);
    }
    return user;
  }

  /**
   * Returns the prefixed value of a claim or expression. Throws a ClaimError if the value is not a single
   * string.
   */
  #text({ claim, prefix = '', expression }: ClaimOrExpression, claims: Claims): string {
    const found = expression ? this.#value(expression, claims) : claims[claim ?? ''];
    if (typeof found !== 'string') throw new ClaimError(`${claim ?? expression} is not a string`);
    return prefix + found;
  }

  #texts({ claim, prefix = '', expression }: ClaimOrExpression, claims: Claims): string[] {
    if (expression) return textsOf(this.#value(expression, claims));
    return textsOf(claims[claim ?? '']).map((text) => prefix + text);
  }

  #value(expression: string, claims: Claims): unknown {
    const found = this.#programs.get(expression)?.evaluate({ claims: fromJson(claims) }).value;
    return found === undefined ? undefined : toJson(found);
  }
}

function textsOf(value: unknown): string[] {
  if (typeof value === 'string') return value === '' ? [] : [value];
  return Array.isArray(value) ? value.filter((one) => typeof one === 'string' && one !== '') : [];
}
