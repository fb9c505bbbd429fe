/**
 * Caches upstream answers for the TTL of their records. The original bytes are stored, because decoding would not preserve every
 * record type. Pure: the time is passed in.
 */
const HEADER_BYTES = 12;
const OPT = 41;
const SOA = 6;
const NXDOMAIN = 3;
const TRUNCATED = 0x02;
/** The default cache size of CoreDNS. */
const ANSWERS_MAX = 9984;

interface Kept {
  readonly message: Uint8Array;
  readonly ttls: readonly TtlField[];
  readonly atMs: number;
  readonly untilMs: number;
}

interface TtlField {
  readonly offset: number;
  readonly seconds: number;
}

export class AnswerCache {
  readonly #answers = new Map<string, Kept>();

  /** Returns the cached answer, with the new query's ID and letter case and with the remaining TTL. */
  get(key: string, query: Uint8Array, nowMs: number): Uint8Array | undefined {
    const kept = this.#answers.get(key);
    if (kept === undefined) return undefined;
    if (kept.untilMs <= nowMs) {
      this.#answers.delete(key);
      return undefined;
    }
    const message = answerFor(query, kept.message);
    const bytes = new DataView(message.buffer);
    const ageSeconds = Math.floor((nowMs - kept.atMs) / 1000);
    for (const { offset, seconds } of kept.ttls) bytes.setUint32(offset, Math.max(0, seconds - ageSeconds));
    return message;
  }

  /** Caches an answer if it has a TTL. */
  set(key: string, message: Uint8Array, nowMs: number, secondsMax: number): void {
    const found = readTtls(message);
    if (found === undefined) return;
    const seconds = Math.min(found.seconds, secondsMax);
    if (seconds <= 0) return;
    this.#answers.delete(key);
    // Evict the oldest entry.
    if (this.#answers.size >= ANSWERS_MAX) this.#answers.delete(this.#answers.keys().next().value ?? '');
    this.#answers.set(key, { message, ttls: found.ttls, atMs: nowMs, untilMs: nowMs + seconds * 1000 });
  }

  get size(): number {
    return this.#answers.size;
  }
}

/**
 * Returns a copy of the answer with the query's ID and question, because resolvers require both to match exactly, including letter case.
 */
export function answerFor(query: Uint8Array, answer: Uint8Array): Uint8Array {
  const copy = Uint8Array.from(answer);
  copy.set(query.subarray(0, 2));
  const end = skipName(query, HEADER_BYTES);
  if (end !== undefined && end <= copy.length) copy.set(query.subarray(HEADER_BYTES, end), HEADER_BYTES);
  return copy;
}

/** Returns the offsets of the records' TTL fields and the shortest TTL, or undefined if the answer must not be cached. */
function readTtls(
  message: Uint8Array,
): { readonly ttls: readonly TtlField[]; readonly seconds: number } | undefined {
  if (message.length < HEADER_BYTES) return undefined;
  const bytes = new DataView(message.buffer, message.byteOffset, message.byteLength);
  const code = bytes.getUint8(3) & 0x0f;
  if ((bytes.getUint8(2) & TRUNCATED) !== 0 || (code !== 0 && code !== NXDOMAIN)) return undefined;
  const answerCount = bytes.getUint16(6);
  const recordCount = answerCount + bytes.getUint16(8) + bytes.getUint16(10);
  let offset: number | undefined = HEADER_BYTES;
  for (let i = 0; i < bytes.getUint16(4); i++) {
    offset = skipName(message, offset);
    if (offset === undefined) return undefined;
    offset += 4;
  }
  const ttls: TtlField[] = [];
  let seconds = Infinity;
  let hasSoa = false;
  for (let i = 0; i < recordCount; i++) {
    offset = skipName(message, offset);
    if (offset === undefined || offset + 10 > message.length) return undefined;
    const type = bytes.getUint16(offset);
    const end = offset + 10 + bytes.getUint16(offset + 8);
    if (end > message.length) return undefined;
    if (type !== OPT) {
      const ttl = bytes.getUint32(offset + 4);
      ttls.push({ offset: offset + 4, seconds: ttl });
      seconds = Math.min(seconds, ttl);
    }
    if (type === SOA) {
      hasSoa = true;
      // The last field of an SOA record is the TTL for negative answers (RFC 2308 §5).
      if (answerCount === 0) seconds = Math.min(seconds, bytes.getUint32(end - 4));
    }
    offset = end;
  }
  // A negative answer without an SOA record has no TTL, so it is not cached.
  return answerCount === 0 && !hasSoa ? undefined : { ttls, seconds };
}

/** Returns the offset just past the name, or undefined if the name is truncated. */
function skipName(message: Uint8Array, start: number): number | undefined {
  for (let offset = start; offset < message.length; ) {
    const length = message[offset] ?? 0;
    if (length === 0) return offset + 1;
    if ((length & 0xc0) === 0xc0) return offset + 2;
    offset += length + 1;
  }
  return undefined;
}
