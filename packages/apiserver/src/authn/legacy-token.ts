import { createPublicKey } from 'node:crypto';
import { type KubeObject, objectKey, Secret, ServiceAccount } from '@kubelab/api';
import { type Clock, rfc3339 } from '@kubelab/component-base';
import type { FoundToken, TokenAuthenticator } from '../contracts/authenticator.ts';
import { serviceAccountGroups, serviceAccountUserName } from '../core/user.ts';
import { type Lookup, served } from '../objects/lookup.ts';
import type { Objects } from '../objects/objects.ts';
import { type VerificationKey, verificationKey, verifyToken } from './token-keys.ts';

const ISSUER = 'kubernetes/serviceaccount';
const CLAIM = 'kubernetes.io/serviceaccount/';
const TOKEN_KEY = 'token';
const LAST_USED = 'kubernetes.io/legacy-token-last-used';
const INVALID_SINCE = 'kubernetes.io/legacy-token-invalid-since';
const AUTO_GENERATED =
  'Use tokens from the TokenRequest API or manually created secret-based tokens instead of auto-generated secret-based tokens.';

export interface LegacyTokensOptions {
  /** Public keys (PEM) to verify tokens. */
  readonly publicKeys: readonly (string | Buffer)[];
  /** The API server's own audiences. Legacy tokens contain no audiences, and are valid for these. */
  readonly audiences: readonly string[];
  readonly lookup: Lookup;
  readonly objects: Objects;
  readonly clock: Clock;
}

/**
 * Authenticates legacy service account tokens. These do not expire, are signed by the controller manager, and are stored in Secrets of type
 * `kubernetes.io/service-account-token`.
 *
 * S3: a token is valid as long as its Secret and its service account exist. The Secret must contain the token and the account's uid must
 * match; a matching name is not enough.
 */
export class LegacyServiceAccountTokens implements TokenAuthenticator {
  readonly #options: LegacyTokensOptions;
  readonly #keys: readonly VerificationKey[];

  constructor(options: LegacyTokensOptions) {
    this.#options = options;
    this.#keys = options.publicKeys.map((pem) => verificationKey(createPublicKey(pem)));
  }

  async authenticate(token: string, audiences: readonly string[]): Promise<FoundToken | undefined> {
    const { lookup, clock } = this.#options;
    const good = audiences.filter((audience) => this.#options.audiences.includes(audience));
    if (good.length === 0) return undefined;
    const payload = await verifyToken(this.#keys, token, {
      issuer: ISSUER,
      requiredClaims: ['sub'],
      nowMs: clock.now(),
    });
    const claim = (name: string) => {
      const value = payload?.[`${CLAIM}${name}`];
      return typeof value === 'string' ? value : '';
    };
    const namespace = claim('namespace');
    const name = claim('service-account.name');
    const uid = claim('service-account.uid');
    const user = serviceAccountUserName(namespace, name);
    if (payload?.sub !== user) return undefined;
    const secret = await lookup.fresh(
      Secret,
      `${namespace}/${claim('secret.name')}`,
      ({ data, metadata }) => {
        const held = Buffer.from(data?.[TOKEN_KEY] ?? '', 'base64').toString();
        return held === token && metadata.deletionTimestamp === undefined;
      },
    );
    const account = await lookup.fresh(
      ServiceAccount,
      `${namespace}/${name}`,
      ({ metadata }) => metadata.uid === uid && metadata.deletionTimestamp === undefined,
    );
    if (secret === undefined || account === undefined) return undefined;
    await this.#recordUse(secret);
    if (secret.metadata.labels?.[INVALID_SINCE]) return undefined;
    const groups = serviceAccountGroups(namespace);
    const isGenerated = account.secrets?.some((listed) => listed.name === secret.metadata.name) === true;
    const warning = isGenerated ? AUTO_GENERATED : undefined;
    return { user: { name: user, uid, groups, extra: {} }, audiences: good, warning };
  }

  /** Labels the Secret with today's date, so that administrators can find the tokens that are no longer used. */
  async #recordUse(secret: Secret): Promise<void> {
    const { objects, clock } = this.#options;
    const today = rfc3339(clock.now()).slice(0, 10);
    const isRecorded = ({ metadata }: KubeObject) => (metadata.labels?.[LAST_USED] ?? '') >= today;
    if (isRecorded(secret)) return;
    const updating = objects.update(served(Secret), objectKey(secret), (current) => {
      if (current === undefined || isRecorded(current.object)) return { type: 'none' };
      const object = current.copy();
      object.metadata.labels = { ...object.metadata.labels, [LAST_USED]: today };
      return { type: 'put', object };
    });
    // The token is valid even if the label cannot be written.
    await updating.catch((err: unknown) => objects.log.warn('cannot record the use of a token', { err }));
  }
}
