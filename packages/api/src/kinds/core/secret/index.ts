import { createPrivateKey, X509Certificate } from 'node:crypto';
import { attempt } from '@kubelab/component-base';
import { invalid, ratcheted, required, tooLong } from '../../../field-errors.ts';
import type { Secret } from '../../../generated/types.ts';
import type { KindRules } from '../../../kind-rules.ts';
import { configMapKeyErrors } from '../../../names.ts';
import { because, type Errors, unchanged } from '../../shared/checks.ts';
import { byPlainName } from '../../shared/quota.ts';
import { withNameAndAge } from '../../shared/table.ts';
import { BYTES_MAX, validateFrozen } from '../config-map.ts';
import { secretFields } from './fields.ts';

export const secretRules: KindRules<Secret> = {
  applyDefaults: defaultSecret,
  validate: validateSecret,
  warnings: secretWarnings,
  fields: secretFields,
  quota: byPlainName,
  printer: withNameAndAge(['Name', 'Type', 'Data', 'Age'], ({ type, data }) => [
    type ?? '',
    Object.keys(data ?? {}).length,
  ]),
};

/** Sets a Secret's defaults, and merges the write-only field `stringData` into `data`. */
function defaultSecret(secret: Secret): void {
  secret.type ||= 'Opaque';
  for (const [key, text] of Object.entries(secret.stringData ?? {})) {
    secret.data ??= {};
    secret.data[key] = Buffer.from(text, 'utf8').toString('base64');
  }
  delete secret.stringData;
}

function* validateSecret(secret: Secret, old?: Secret): Errors {
  if (old !== undefined) yield* unchanged('type', secret.type, old.type);
  yield* validateFrozen(secret, old, ['data']);
  let bytes = 0;
  for (const [key, value] of Object.entries(secret.data ?? {})) {
    yield* because(`data[${key}]`, key, configMapKeyErrors(key));
    bytes += Buffer.byteLength(value, 'base64');
  }
  if (bytes > BYTES_MAX) yield tooLong('data', BYTES_MAX);
  yield* validateSecretType(secret);
}

const ACCOUNT_NAME = 'kubernetes.io/service-account.name';

/**
 * The keys that each built-in Secret type requires. This is a Map, because in a plain object a Secret type
 * named `constructor` would match an inherited property.
 */
const REQUIRED_KEYS: ReadonlyMap<string, readonly string[]> = new Map([
  ['kubernetes.io/dockercfg', ['.dockercfg']],
  ['kubernetes.io/dockerconfigjson', ['.dockerconfigjson']],
  ['kubernetes.io/ssh-auth', ['ssh-privatekey']],
  ['kubernetes.io/tls', ['tls.crt', 'tls.key']],
]);

function* validateSecretType({ type = '', data = {}, metadata }: Secret): Errors {
  for (const key of REQUIRED_KEYS.get(type) ?? []) {
    if (data[key] === undefined) yield required(`data[${key}]`);
    else if (key === 'ssh-privatekey' && data[key] === '') yield* ratcheted([required(`data[${key}]`)]);
    else if (type.startsWith('kubernetes.io/docker') && !isJsonObject(data[key])) {
      yield* ratcheted([
        invalid(`data[${key}]`, '<secret contents redacted>', 'must be a valid JSON object'),
      ]);
    }
  }
  if (type === 'kubernetes.io/service-account-token' && !metadata.annotations?.[ACCOUNT_NAME]) {
    yield required(`metadata.annotations[${ACCOUNT_NAME}]`);
  }
  if (type === 'kubernetes.io/basic-auth' && data.username === undefined && data.password === undefined) {
    yield required('data[username]');
    yield required('data[password]');
  }
}

function isJsonObject(base64: string): boolean {
  const value = attempt<unknown>(() => JSON.parse(Buffer.from(base64, 'base64').toString('utf8')));
  return typeof value === 'object' && !Array.isArray(value);
}

/** Warns about a TLS Secret whose contents a server could not use. The Secret is still stored. */
function* secretWarnings({ type, data }: Secret): Iterable<string> {
  if (type !== 'kubernetes.io/tls') return;
  const textOf = (name: string) => Buffer.from(data?.[name] ?? '', 'base64').toString();
  const problem = pairProblem(textOf('tls.crt'), textOf('tls.key'));
  if (problem !== undefined) yield `tls: ${problem}`;
}

function pairProblem(certificatePem: string, keyPem: string): string | undefined {
  if (!certificatePem.includes('-----BEGIN ')) return 'failed to find any PEM data in certificate input';
  if (!keyPem.includes('-----BEGIN ')) return 'failed to find any PEM data in key input';
  const certificate = attempt(() => new X509Certificate(certificatePem));
  if (certificate === undefined) return 'failed to parse certificate';
  // Pass an empty passphrase, because OpenSSL would otherwise prompt for one at the terminal.
  const key = attempt(() => createPrivateKey({ key: keyPem, passphrase: '' }));
  if (key === undefined) return 'failed to parse private key';
  return certificate.checkPrivateKey(key) ? undefined : 'private key does not match public key';
}
