/** `--encryption-provider-config`: which resources are encrypted in the store, and with which keys. */
import { parseConfig } from '@kubelab/api/config-file';
import { parseDuration } from '@kubelab/component-base';
import { CIPHERS } from './ciphers.ts';
import type { KmsSettings } from './kms.ts';

export interface EncryptionRule {
  /**
   * Resource names or wildcards, such as `secrets`, `deployments.apps`, `*.apps`, `*.` (the core group) or
   * `*.*`.
   */
  readonly resources: readonly string[];
  /** The first provider is used for encryption. All of them can be used for decryption. */
  readonly providers: readonly Provider[];
}

export type Provider =
  | { readonly type: 'identity' }
  | { readonly type: 'kms'; readonly kms: KmsSettings }
  | {
      readonly type: string;
      readonly keys: readonly { readonly name: string; readonly secret: Uint8Array }[];
    };

/**
 * Parses an EncryptionConfiguration into rules. For each resource, the first matching rule applies. Throws a
 * TypeError that identifies the invalid field.
 */
export function parseEncryptionConfig(text: string): EncryptionRule[] {
  const config = recordAt(parseConfig(text), 'the file');
  const { kind, apiVersion, resources, ...unknown } = config;
  // Upstream still accepts the name and version that the file had before Kubernetes 1.13.
  const isOldForm = kind === 'EncryptionConfig' && apiVersion === 'v1';
  if (!isOldForm && (kind !== 'EncryptionConfiguration' || apiVersion !== 'apiserver.config.k8s.io/v1'))
    throw new TypeError('expected kind EncryptionConfiguration and apiVersion apiserver.config.k8s.io/v1');
  refuseUnknown(unknown, '');
  return listAt(resources, 'resources').map((rule, index) => ruleOf(rule, `resources[${index}]`));
}

function ruleOf(value: unknown, path: string): EncryptionRule {
  const { resources, providers, ...unknown } = recordAt(value, path);
  refuseUnknown(unknown, `${path}.`);
  const names = listAt(resources, `${path}.resources`).map((name, index) => {
    if (typeof name === 'string' && /^(\*|[a-z]+)(\.([a-z0-9.-]+|\*)?)?$/.test(name) && name !== '*')
      return name;
    throw new TypeError(`${path}.resources[${index}]: ${JSON.stringify(name)} is not a valid resource name`);
  });
  const found = listAt(providers, `${path}.providers`).map((provider, index) =>
    providerOf(provider, `${path}.providers[${index}]`),
  );
  return { resources: names, providers: found };
}

function providerOf(value: unknown, path: string): Provider {
  const [[type, settings] = ['', undefined], ...more] = Object.entries(recordAt(value, path));
  if (more.length > 0) throw new TypeError(`${path}: more than one provider specified in a single element`);
  if (type === 'identity') return { type };
  if (type === 'kms') return { type, kms: kmsOf(settings, `${path}.kms`) };
  const cipher = Object.hasOwn(CIPHERS, type) ? CIPHERS[type] : undefined;
  if (cipher === undefined) {
    const known = ['identity', 'kms', ...Object.keys(CIPHERS)].join(', ');
    throw new TypeError(
      `${path}: unknown provider ${JSON.stringify(type)}; supported providers are ${known}`,
    );
  }
  const { keys, ...unknown } = recordAt(settings, `${path}.${type}`);
  refuseUnknown(unknown, `${path}.${type}.`);
  const names = new Set<string>();
  return {
    type,
    keys: listAt(keys, `${path}.${type}.keys`).map((key, index) => {
      const at = `${path}.${type}.keys[${index}]`;
      const { name, secret } = recordAt(key, at);
      if (typeof name !== 'string' || name === '' || name.includes(':'))
        throw new TypeError(`${at}.name: must be a string without ":"`);
      if (names.has(name)) throw new TypeError(`${at}.name: duplicate name ${name}`);
      names.add(name);
      return { name, secret: secretOf(secret, cipher.keyLengths, `${at}.secret`) };
    }),
  };
}

const KMS_TIMEOUT_MS = 3000;

function kmsOf(value: unknown, path: string): KmsSettings {
  const { apiVersion, name, endpoint, timeout, ...unknown } = recordAt(value, path);
  refuseUnknown(unknown, `${path}.`);
  if (apiVersion !== 'v2')
    throw new TypeError(
      `${path}.apiVersion: unsupported value ${JSON.stringify(apiVersion ?? 'v1')}; only v2 is supported`,
    );
  if (typeof name !== 'string' || name === '' || name.includes(':'))
    throw new TypeError(`${path}.name: must be a string without ":"`);
  if (typeof endpoint !== 'string' || !/^unix:\/\/\/?[^/]/.test(endpoint))
    throw new TypeError(`${path}.endpoint: must be the path of a Unix socket, such as unix:///run/kms.sock`);
  const timeoutMs =
    timeout === undefined ? KMS_TIMEOUT_MS : parseDuration(typeof timeout === 'string' ? timeout : '');
  if (timeoutMs === undefined || timeoutMs <= 0)
    throw new TypeError(`${path}.timeout: should be a positive value`);
  return { name, endpoint, timeoutMs };
}

/** Decodes a base64 key and checks its length. Error messages never contain the key itself. */
function secretOf(value: unknown, lengths: readonly number[], path: string): Uint8Array {
  const isBase64 = typeof value === 'string' && /^[A-Za-z0-9+/\s]+={0,2}\s*$/.test(value);
  const secret = isBase64 ? Buffer.from(value, 'base64') : undefined;
  if (secret === undefined) throw new TypeError(`${path}: must be a base64-encoded key`);
  if (!lengths.includes(secret.length))
    throw new TypeError(`${path}: has ${secret.length} bytes; must have ${lengths.join(', ')}`);
  return secret;
}

function recordAt(value: unknown, path: string): Record<string, unknown> {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw new TypeError(`${path}: must be an object`);
  return value as Record<string, unknown>;
}

function listAt(value: unknown, path: string): unknown[] {
  if (!Array.isArray(value) || value.length === 0) throw new TypeError(`${path}: at least one is required`);
  return value as unknown[];
}

function refuseUnknown(unknown: object, path: string): void {
  const [name] = Object.keys(unknown);
  if (name !== undefined) throw new TypeError(`unknown field ${path}${name}`);
}
