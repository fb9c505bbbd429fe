/** Short, stable hashes of pod templates, as in `pod-template-hash`, and the alphabet of generated names. */

/**
 * The characters of generated names (`k8s.io/apimachinery/pkg/util/rand`). Excludes vowels and easily
 * confused characters, so that names do not spell words by accident.
 */
export const SAFE_ALPHABET = 'bcdfghjklmnpqrstvwxz2456789';

const FNV_OFFSET = 0x811c9dc5;
const FNV_PRIME = 0x01000193;
const utf8 = new TextEncoder();

export function fnv1a32(bytes: Uint8Array, seed = FNV_OFFSET): number {
  let hash = seed;
  for (const byte of bytes) hash = Math.imul(hash ^ byte, FNV_PRIME) >>> 0;
  return hash;
}

/**
 * Hashes a JSON value, ignoring the order of keys. A Deployment increments `collisionCount` to get a
 * different hash for the same template when the ReplicaSet name is taken. A count of 0 is the same as no
 * count.
 */
export function hashOf(template: unknown, collisionCount = 0): string {
  const salt = collisionCount === 0 ? '' : `#${collisionCount}`;
  const hash = fnv1a32(utf8.encode(canonicalJson(template) + salt));
  return safeEncode(String(hash));
}

/** Maps each byte to a character of `SAFE_ALPHABET`, like `rand.SafeEncodeString`. */
export function safeEncode(text: string): string {
  return [...utf8.encode(text)].map((byte) => SAFE_ALPHABET[byte % SAFE_ALPHABET.length]).join('');
}

/** Formats JSON with sorted keys and without undefined values. */
export function canonicalJson(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(canonicalJson).join(',')}]`;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value) ?? 'null';
  const entries = Object.entries(value).filter(([, field]) => field !== undefined);
  entries.sort(([a], [b]) => (a < b ? -1 : 1));
  return `{${entries.map(([key, field]) => `${JSON.stringify(key)}:${canonicalJson(field)}`).join(',')}}`;
}
