import { createHmac, hkdfSync, randomBytes, timingSafeEqual } from 'node:crypto';

/** The lifetime of an access key. The key is part of the URL that `kubelab open` prints. */
export const KEY_VALID_MS = 24 * 3_600_000;

/**
 * Derives the secret for access keys from the dashboard's private key. That key is in the lab's folder, so
 * the CLI can derive the same secret.
 */
export function visitSecret(identityKey: string): Buffer {
  return Buffer.from(hkdfSync('sha256', identityKey.trim(), '', 'kubelab dashboard', 32));
}

/** Creates an access key for `?key=`, in the form `<expiry time>-<random part>.<signature>`. */
export function makeKey(secret: Uint8Array, nowMs: number): string {
  const id = `${Math.round(nowMs + KEY_VALID_MS).toString(36)}-${randomBytes(3).toString('hex')}`;
  return `${id}.${seal(secret, id)}`;
}

/** Returns the signed part of a key, which is not secret. */
export const idOfKey = (key: string) => key.split('.')[0] ?? '';

export const expiryOf = (id: string) => Number.parseInt(id, 36);

export type KeyVerdict = 'valid' | 'expired' | 'wrong';

export function checkKey(secret: Uint8Array, key: string, nowMs: number): KeyVerdict {
  const [id = '', given = ''] = key.split('.');
  const expected = Buffer.from(seal(secret, id));
  const actual = Buffer.from(given);
  if (actual.length !== expected.length || !timingSafeEqual(actual, expected)) return 'wrong';
  return expiryOf(id) > nowMs ? 'valid' : 'expired';
}

function seal(secret: Uint8Array, text: string): string {
  return createHmac('sha256', secret).update(`key ${text}`).digest('base64url');
}
