import { createHash, timingSafeEqual } from 'node:crypto';

/** Parses an `htpasswd` file into a map from user names to password hashes. */
export function readHtpasswd(text: string): ReadonlyMap<string, string> {
  const entries = text
    .split(/\r?\n/)
    .map((line) => line.trim())
    .filter((line) => line !== '' && !line.startsWith('#'))
    .map((line) => [line.slice(0, line.indexOf(':')), line.slice(line.indexOf(':') + 1)] as const);
  return new Map(entries.filter(([name]) => name !== ''));
}

/** Whether the hash is from `htpasswd -B`. Such hashes are slow, so `BcryptChecks` checks them asynchronously. */
export function isBcrypt(hash: string): boolean {
  return /^\$2[aby]\$/.test(hash);
}

/** Whether the password matches the hash. A hash in an unknown format matches no password. */
export function isPassword(password: string, hash: string): boolean {
  const [, magic, salt] = /^(\$(?:apr1|1)\$)([^$]{1,8})\$/.exec(hash) ?? [];
  if (magic !== undefined && salt !== undefined) return isSame(md5Crypt(password, magic, salt), hash);
  const sha1 = (...parts: (string | Buffer)[]) =>
    parts.reduce((digest, part) => digest.update(part), createHash('sha1')).digest();
  if (hash.startsWith('{SHA}')) return isSame(sha1(password).toString('base64'), hash.slice(5));
  if (hash.startsWith('{SSHA}')) {
    const bytes = Buffer.from(hash.slice(6), 'base64');
    return isSame(sha1(password, bytes.subarray(20)).toString('hex'), bytes.toString('hex', 0, 20));
  }
  return hash.startsWith('{PLAIN}') && isSame(password, hash.slice(7));
}

function isSame(a: string, b: string): boolean {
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
  const md5 = (parts: readonly (string | Buffer)[]) =>
    parts.reduce((digest, part) => digest.update(part), createHash('md5')).digest();
  const inner = md5([key, salt, key]);
  const parts: (string | Buffer)[] = [key, magic, salt];
  for (let left = key.length; left > 0; left -= 16) parts.push(inner.subarray(0, Math.min(16, left)));
  for (let bits = key.length; bits > 0; bits >>= 1)
    parts.push((bits & 1) === 1 ? Buffer.alloc(1) : key.subarray(0, 1));
  let digest = md5(parts);
  for (let round = 0; round < ROUNDS; round++) {
    const isOdd = round % 2 === 1;
    digest = md5([
      isOdd ? key : digest,
      ...(round % 3 === 0 ? [] : [salt]),
      ...(round % 7 === 0 ? [] : [key]),
      isOdd ? digest : key,
    ]);
  }
  const byte = (index: number) => digest[index] ?? 0;
  const write = (value: number, length: number) =>
    Array.from({ length }, (_, index) => ALPHABET[(value >> (6 * index)) & 63]).join('');
  const text = ORDER.map(([a, b, c]) => write((byte(a) << 16) | (byte(b) << 8) | byte(c), 4)).join('');
  return `${magic}${salt}$${text}${write(byte(11), 2)}`;
}
