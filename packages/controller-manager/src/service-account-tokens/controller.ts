/**
 * Tokens controller — writes a signed token into each Secret of type kubernetes.io/service-account-token, and
 * deletes the Secret if its service account no longer exists. Pods do not need these Secrets, because the
 * kubelet gives them bound tokens.
 *
 * Reads: such secrets, serviceaccounts (cache; a missing account is confirmed with the API server).
 * Writes: secrets.
 */
import { Secret, ServiceAccount } from '@kubelab/api';
import { checkTokenKey, tokenAlgorithm } from '@kubelab/api/x509';
import { type ControllerDeps, type ControllerSpec, done } from '@kubelab/client';
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import type { Cached } from '../shared/objects.ts';
import { enqueueSelf, onAny } from '../shared/watching.ts';
import { deleteSeen, ifThere } from '../shared/writes.ts';
import { createHash, createPrivateKey, createPublicKey, type KeyObject, sign } from 'node:crypto';

const TYPE = 'kubernetes.io/service-account-token';
const ACCOUNT_NAME = 'kubernetes.io/service-account.name';
const ACCOUNT_UID = 'kubernetes.io/service-account.uid';

export function tokensController(
  { client, informers }: ControllerDeps,
  options: { readonly signer: TokenSigner; readonly rootCa?: string | undefined },
): ControllerSpec {
  const secrets = informers.filtered(Secret, { fieldSelector: `type=${TYPE}` });
  const accounts = informers.of(ServiceAccount);

  return {
    name: 'serviceaccount-token',
    workers: 2,
    watch(enqueue) {
      enqueueSelf(secrets, enqueue);
      onAny(accounts, ({ metadata: { namespace = '', name } }) => {
        for (const secret of secrets.byNamespace(namespace)) {
          if (secret.metadata.annotations?.[ACCOUNT_NAME] === name)
            enqueue(`${namespace}/${secret.metadata.name}`);
        }
      });
    },
    async reconcile(key) {
      const secret = secrets.get(key);
      const accountName = secret?.metadata.annotations?.[ACCOUNT_NAME];
      if (secret === undefined || accountName === undefined) return done;
      const account = await findAccount({ name: accountName, namespace: secret.metadata.namespace });
      const uid = secret.metadata.annotations?.[ACCOUNT_UID] ?? account?.metadata.uid;
      if (account === undefined || account.metadata.uid !== uid) await deleteSeen(client, Secret, secret);
      else await fill(secret, account);
      return done;
    },
  };

  async function findAccount(ref: { name: string; namespace: string | undefined }) {
    const cached = accounts.get(`${ref.namespace}/${ref.name}`);
    return cached ?? (await ifThere(() => client.get(ServiceAccount, ref)));
  }

  async function fill(secret: Cached<Secret>, account: Cached<ServiceAccount>): Promise<void> {
    const { namespace = '', name } = secret.metadata;
    const base64 = (text: string) => Buffer.from(text).toString('base64');
    const wanted: Record<string, string> = { namespace: base64(namespace) };
    if (options.rootCa !== undefined) wanted['ca.crt'] = base64(options.rootCa);
    const has = secret.data ?? {};
    const isFilled = Object.entries(wanted).every(([field, value]) => has[field] === value);
    if (isFilled && has['token'] !== undefined && secret.metadata.annotations?.[ACCOUNT_UID] !== undefined)
      return;
    const token = has['token'] ?? base64(options.signer.sign(account, name));
    const annotations = { ...secret.metadata.annotations, [ACCOUNT_UID]: account.metadata.uid };
    await client.update(Secret, {
      ...secret,
      metadata: { ...secret.metadata, annotations },
      data: { ...has, ...wanted, token },
    });
  }
}

/**
 * Signs tokens with the cluster's service-account key (RSA, ECDSA or ML-DSA, PEM). Throws if the text is not
 * such a key.
 */
export class TokenSigner {
  readonly #key: KeyObject;
  readonly #hash: string | null;
  readonly #header: string;

  constructor(pem: string, features = new FeatureGates([])) {
    this.#key = createPrivateKey(pem);
    checkTokenKey(this.#key, features);
    const der = createPublicKey(this.#key).export({ type: 'spki', format: 'der' });
    const kid = createHash('sha256').update(der).digest('base64url');
    const alg = tokenAlgorithm(this.#key);
    this.#hash = alg.startsWith('ML-DSA') ? null : `sha${alg.slice(2)}`;
    this.#header = encode({ alg, kid });
  }

  /** Signs a legacy token. It does not expire, and is valid as long as its Secret exists. */
  sign(account: Cached<ServiceAccount>, secret: string): string {
    const { namespace = '', name, uid } = account.metadata;
    const claims = {
      iss: 'kubernetes/serviceaccount',
      'kubernetes.io/serviceaccount/namespace': namespace,
      'kubernetes.io/serviceaccount/secret.name': secret,
      'kubernetes.io/serviceaccount/service-account.name': name,
      'kubernetes.io/serviceaccount/service-account.uid': uid,
      sub: `system:serviceaccount:${namespace}:${name}`,
    };
    const text = `${this.#header}.${encode(claims)}`;
    const key = { key: this.#key, dsaEncoding: 'ieee-p1363' as const };
    return `${text}.${sign(this.#hash, Buffer.from(text), key).toString('base64url')}`;
  }
}

function encode(part: object): string {
  return Buffer.from(JSON.stringify(part)).toString('base64url');
}
