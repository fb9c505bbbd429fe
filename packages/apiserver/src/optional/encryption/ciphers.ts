/**
 * The ciphers for stored values, in upstream's formats: `k8s:enc:<provider>:v1:<name of the key>:`, followed
 * by the encrypted value. A store can thus be moved between kubelab and Kubernetes together with its
 * encryption keys.
 */
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import { xsalsa20poly1305 } from '@noble/ciphers/salsa.js';

export interface Cipher {
  /**
   * `context` is the value's etcd key. Some ciphers use it as authenticated data, so that a value cannot be
   * moved to another etcd key.
   */
  encrypt(value: Uint8Array, context: string): Uint8Array;
  /** Throws if the encryption key is wrong or the value was changed. */
  decrypt(value: Uint8Array, context: string): Uint8Array;
}

export interface CipherKind {
  readonly keyLengths: readonly number[];
  create(secret: Uint8Array): Cipher;
}

const IV_BYTES = 16;
const GCM_NONCE_BYTES = 12;
const GCM_TAG_BYTES = 16;
const BOX_NONCE_BYTES = 24;

export const CIPHERS: Readonly<Record<string, CipherKind>> = {
  aescbc: { keyLengths: [16, 24, 32], create: aesCbc },
  aesgcm: { keyLengths: [16, 24, 32], create: aesGcm },
  secretbox: { keyLengths: [32], create: secretBox },
};

function aesCbc(secret: Uint8Array): Cipher {
  const algorithm = `aes-${secret.length * 8}-cbc`;
  return {
    encrypt(value) {
      const iv = randomBytes(IV_BYTES);
      const cipher = createCipheriv(algorithm, secret, iv);
      return Buffer.concat([iv, cipher.update(value), cipher.final()]);
    },
    decrypt(value) {
      const decipher = createDecipheriv(algorithm, secret, value.subarray(0, IV_BYTES));
      return Buffer.concat([decipher.update(value.subarray(IV_BYTES)), decipher.final()]);
    },
  };
}

export function aesGcm(secret: Uint8Array): Cipher {
  const algorithm = `aes-${secret.length * 8}-gcm` as 'aes-256-gcm';
  return {
    encrypt(value, context) {
      const nonce = randomBytes(GCM_NONCE_BYTES);
      const cipher = createCipheriv(algorithm, secret, nonce);
      cipher.setAAD(Buffer.from(context));
      return Buffer.concat([nonce, cipher.update(value), cipher.final(), cipher.getAuthTag()]);
    },
    decrypt(value, context) {
      const end = value.length - GCM_TAG_BYTES;
      const decipher = createDecipheriv(algorithm, secret, value.subarray(0, GCM_NONCE_BYTES));
      decipher.setAAD(Buffer.from(context));
      decipher.setAuthTag(value.subarray(end));
      return Buffer.concat([decipher.update(value.subarray(GCM_NONCE_BYTES, end)), decipher.final()]);
    },
  };
}

function secretBox(secret: Uint8Array): Cipher {
  return {
    encrypt(value) {
      const nonce = randomBytes(BOX_NONCE_BYTES);
      return Buffer.concat([nonce, xsalsa20poly1305(secret, nonce).encrypt(value)]);
    },
    decrypt(value) {
      const nonce = value.subarray(0, BOX_NONCE_BYTES);
      return xsalsa20poly1305(secret, nonce).decrypt(value.subarray(BOX_NONCE_BYTES));
    },
  };
}
