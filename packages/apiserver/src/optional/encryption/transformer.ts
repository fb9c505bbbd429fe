import type { NamedResource } from '@kubelab/api';
import type { ServedResource } from '@kubelab/api/server';
import { attempt } from '@kubelab/component-base';
import { type Cipher, CIPHERS } from './ciphers.ts';
import type { EncryptionRule, Provider } from './config.ts';
import type { KmsProvider } from './kms.ts';

const ENCRYPTED = 'k8s:enc:';
const HEAD_BYTES_MAX = 512;

/** Thrown if none of the configured keys can decrypt a value. */
export class UnreadableValueError extends Error {}

interface Key {
  /** The prefix of encrypted values, such as `k8s:enc:aescbc:v1:key1:`. Empty for the `identity` provider. */
  readonly prefix: string;
  readonly cipher: Cipher | undefined;
  /** The KMS plugin that must decrypt the value's key before the value can be decrypted. */
  readonly kms?: KmsProvider | undefined;
}

/** The providers of the type `kms`, by name. */
export type KmsProviders = ReadonlyMap<string, KmsProvider>;

/** Encrypts and decrypts values, selecting the encryption keys by each value's etcd key. */
export class ValueTransformer {
  /** Keyed by the storage prefix, which ends with a slash. */
  readonly #keys = new Map<string, readonly Key[]>();
  readonly #rules: readonly { readonly resources: readonly string[]; readonly keys: readonly Key[] }[];

  constructor(
    rules: readonly EncryptionRule[],
    resources: readonly ServedResource[],
    kms: KmsProviders = new Map(),
  ) {
    this.#rules = rules.map((rule) => ({
      resources: rule.resources,
      keys: rule.providers.flatMap((provider) => keysOf(provider, kms)),
    }));
    for (const resource of resources)
      if (resource.isStored) this.#keys.set(`${resource.storagePrefix}/`, this.#keysOf(resource));
  }

  encrypt(storeKey: string, value: Uint8Array): Uint8Array {
    const [key] = this.#keysFor(storeKey);
    if (key?.cipher === undefined) return value;
    return Buffer.concat([Buffer.from(key.prefix), key.cipher.encrypt(value, storeKey)]);
  }

  /**
   * Starts any KMS plugin calls that are needed before `decrypt` can handle these values. Returns a promise
   * for the calls, or undefined if none is needed.
   */
  prepare(
    items: readonly { readonly key: string; readonly value: Uint8Array }[],
  ): Promise<unknown> | undefined {
    const waiting: Promise<void>[] = [];
    for (const { key: storeKey, value } of items) {
      const key = this.#keysFor(storeKey).find(
        ({ kms, prefix }) => kms !== undefined && hasPrefix(value, prefix),
      );
      const prepared = key && attempt(() => key.kms?.prepare(value.subarray(key.prefix.length)));
      if (prepared !== undefined) waiting.push(prepared);
    }
    return waiting.length === 0 ? undefined : Promise.all(waiting);
  }

  /** Decrypts a stored value. Throws an UnreadableValueError that identifies the missing or wrong key. */
  decrypt(storeKey: string, value: Uint8Array): { readonly value: Uint8Array; readonly isOutdated: boolean } {
    const keys = this.#keysFor(storeKey);
    const head = Buffer.from(value.buffer, value.byteOffset, Math.min(value.length, HEAD_BYTES_MAX));
    const isEncrypted = head.toString('latin1', 0, ENCRYPTED.length) === ENCRYPTED;
    if (!isEncrypted) {
      if (keys.length === 0 || keys.some(({ cipher }) => cipher === undefined))
        return { value, isOutdated: keys[0]?.cipher !== undefined };
      throw unreadable(storeKey, 'it is not encrypted, and no identity provider is configured');
    }
    const text = head.toString('latin1');
    const key = keys.find(({ prefix }) => prefix !== '' && text.startsWith(prefix));
    const [provider = '', , name = ''] = text.slice(ENCRYPTED.length).split(':', 3);
    const keyName = `key "${name}" of provider ${provider}`;
    if (key?.cipher === undefined) throw unreadable(storeKey, `no ${keyName} is configured`);
    const plain = attempt(() => key.cipher?.decrypt(value.subarray(key.prefix.length), storeKey));
    // A cipher without an integrity check may not fail with a wrong key, so check that the result starts like
    // a JSON object.
    if (plain?.[0] !== OPENING_BRACE)
      throw unreadable(storeKey, `${keyName} is not the key that it was encrypted with`);
    const isReplaced = key.kms?.isOutdated(value.subarray(key.prefix.length)) === true;
    return { value: plain, isOutdated: key !== keys[0] || isReplaced };
  }

  /** Returns the encryption keys of the first rule that matches the resource. */
  #keysOf(resource: NamedResource): readonly Key[] {
    const rule = this.#rules.find((one) => one.resources.some((pattern) => covers(pattern, resource)));
    return rule?.keys ?? [];
  }

  #keysFor(storeKey: string): readonly Key[] {
    for (let end = storeKey.lastIndexOf('/'); end > 0; end = storeKey.lastIndexOf('/', end - 1)) {
      const keys = this.#keys.get(storeKey.slice(0, end + 1));
      if (keys !== undefined) return keys;
    }
    // Check for a custom resource's etcd key, such as `/registry/example.com/widgets/…`. Only these keys
    // contain an API group with a dot.
    const [, , group = '', resource = ''] = storeKey.split('/');
    if (!group.includes('.')) return [];
    const keys = this.#keysOf({ group, resource });
    this.#keys.set(`/registry/${group}/${resource}/`, keys);
    return keys;
  }
}

const OPENING_BRACE = 0x7b;

function unreadable(storeKey: string, why: string): UnreadableValueError {
  return new UnreadableValueError(`unable to transform key ${JSON.stringify(storeKey)}: ${why}`);
}

function hasPrefix(value: Uint8Array, prefix: string): boolean {
  return (
    Buffer.from(value.buffer, value.byteOffset, value.length).toString('latin1', 0, prefix.length) === prefix
  );
}

function keysOf(provider: Provider, providers: KmsProviders): Key[] {
  if ('kms' in provider) {
    const kms = providers.get(provider.kms.name);
    return [{ prefix: `${ENCRYPTED}kms:v2:${provider.kms.name}:`, cipher: kms, kms }];
  }
  if (!('keys' in provider)) return [{ prefix: '', cipher: undefined }];
  const { type, keys } = provider;
  return keys.map(({ name, secret }) => ({
    prefix: `${ENCRYPTED}${type}:v1:${name}:`,
    cipher: CIPHERS[type]?.create(secret),
  }));
}

function covers(pattern: string, { group, resource }: NamedResource): boolean {
  const dot = pattern.indexOf('.');
  const [name, inGroup] = dot < 0 ? [pattern, ''] : [pattern.slice(0, dot), pattern.slice(dot + 1)];
  return (name === '*' || name === resource) && (inGroup === '*' || inGroup === group);
}
