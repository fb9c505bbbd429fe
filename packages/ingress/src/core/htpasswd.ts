import { createHash, timingSafeEqual } from 'node:crypto';

/**
 * Whether the hash is bcrypt or SHA-crypt. Such hashes are slow, so `SlowChecks` checks them asynchronously.
 */
export function isSlow(hash: string): boolean {
  return /^\$(2[aby]|5|6)\$/.test(hash);
}

/** Whether the password matches the hash. A hash in an unknown format matches no password. */
export function isPassword(password: string, hash: string): boolean {
  const [, magic, salt] = /^(\$(?:apr1|1)\$)([^$]{1,8})\$/.exec(hash) ?? [];
  if (magic !== undefined && salt !== undefined) return isSame(md5Crypt(password, magic, salt), hash);
  const sha1 = (...parts: Part[]) => digestOf('sha1', parts);
  if (hash.startsWith('{SHA}')) return isSame(sha1(password).toString('base64'), hash.slice(5));
  if (hash.startsWith('{SSHA}')) {
    const bytes = Buffer.from(hash.slice(6), 'base64');
    return isSame(sha1(password, bytes.subarray(20)).toString('hex'), bytes.toString('hex', 0, 20));
  }
  return hash.startsWith('{PLAIN}') && isSame(password, hash.slice(7));
}

export function isSame(a: string, b: string): boolean {
  const digest = (text: string) => createHash('sha256').update(text).digest();
  return timingSafeEqual(digest(a), digest(b));
}

const ALPHABET = './0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz';
const ROUNDS = 1000;
/** The order in which the digest's bytes are written, three at a time. */
const ORDER = [
  [0, 6, 12],
  [1, 7, 13],
  [2, 8, 14],
  [3, 9, 15],
  [4, 10, 5],
] as const;

/** Computes MD5-crypt, the default hash of `htpasswd`, which uses 1,000 rounds of MD5. */
function md5Crypt(password: string, magic: string, salt: string): string {
  const key = Buffer.from(password);
  const md5 = (parts: readonly Part[]) => digestOf('md5', parts);
  const inner = md5([key, salt, key]);
  const parts: Part[] = [key, magic, salt];
  for (let left = key.length; left > 0; left -= 16) parts.push(inner.subarray(0, Math.min(16, left)));
  for (let bits = key.length; bits > 0; bits >>= 1)
    parts.push((bits & 1) === 1 ? Buffer.alloc(1) : key.subarray(0, 1));
  let digest = md5(parts);
  for (let round = 0; round < ROUNDS; round++) digest = md5(roundInput(round, digest, key, salt));
  const byte = (index: number) => digest[index] ?? 0;
  const text = ORDER.map(([a, b, c]) => write((byte(a) << 16) | (byte(b) << 8) | byte(c), 4)).join('');
  return `${magic}${salt}$${text}${write(byte(11), 2)}`;
}

/**
 * Computes SHA-crypt with the salt and rounds of `hash`. It pauses regularly, so that the caller can do other
 * work.
 */
export function* shaCrypt(password: string, hash: string): Generator<undefined, string> {
  const [setting = '', type, rounds = '5000', text = ''] =
    /^\$([56])\$(?:rounds=(\d{4,9})\$)?([^$]{0,16})\$/.exec(hash) ?? [];
  const sha = (parts: readonly Part[]) => digestOf(type === '5' ? 'sha256' : 'sha512', parts);
  const [key, salt] = [Buffer.from(password), Buffer.from(text)];
  const inner = sha([key, salt, key]);
  const parts: Part[] = [key, salt, Buffer.alloc(key.length, inner)];
  for (let bits = key.length; bits > 0; bits >>= 1) parts.push((bits & 1) === 1 ? inner : key);

  let digest = sha(parts);
  const stretched = (part: Buffer, length: number) =>
    Buffer.alloc(part.length, sha(Array.from({ length }, () => part)));
  const [ofKey, ofSalt] = [stretched(key, key.length), stretched(salt, 16 + digest.readUInt8())];
  for (let round = 0; round < Number(rounds); round++) {
    digest = sha(roundInput(round, digest, ofKey, ofSalt));
    if (round % ROUNDS === 0) yield;
  }

  // Each group has one byte from each third of the digest. Their order rotates from group to group.
  const third = Math.floor(digest.length / 3);
  const groups = Array.from({ length: third }, (_, group) => {
    const first = type === '5' ? 2 * group : group;
    const bytes = [0, 1, 2].map((place) => digest.readUInt8(group + third * ((first + place) % 3)));
    return write(Buffer.from(bytes).readUIntBE(0, 3), 4);
  });
  const rest = digest.length - 3 * third;
  return setting + groups.join('') + write(digest.readUIntLE(3 * third, rest), rest + 1);
}

type Part = string | Buffer;

function digestOf(algorithm: string, parts: readonly Part[]): Buffer {
  return parts.reduce((digest, part) => digest.update(part), createHash(algorithm)).digest();
}

function roundInput(round: number, digest: Buffer, key: Buffer, salt: Part): Part[] {
  const [first, last] = round % 2 === 1 ? [key, digest] : [digest, key];
  return [first, round % 3 === 0 ? '' : salt, round % 7 === 0 ? '' : key, last];
}

function write(value: number, length: number): string {
  return Array.from({ length }, (_, index) => ALPHABET[(value >> (6 * index)) & 63]).join('');
}
