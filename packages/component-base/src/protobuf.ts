/**
 * Writes numbers and bytes in protobuf's wire format directly into the caller's buffer. A `tag` is the first
 * byte of a field.
 *
 * These functions are used by the API codec and to encode the most frequent etcd messages. A general-purpose
 * codec would allocate an object and copy the data for each message.
 */

type Int64 = number | bigint;

export function varintSize(value: Int64): number {
  if (typeof value === 'bigint' || value < 0) return bigVarint(value).length;
  let size = 1;
  for (let rest = value; rest >= 128; rest = Math.floor(rest / 128)) size++;
  return size;
}

/** Returns the position after the varint. */
export function writeVarint(target: Uint8Array, offset: number, value: Int64): number {
  let at = offset;
  if (typeof value === 'bigint' || value < 0) {
    for (const byte of bigVarint(value)) target[at++] = byte;
    return at;
  }
  let rest = value;
  // Bitwise operators work on only 32 bits, so use division instead of a shift for larger numbers.
  for (; rest > 0x7fffffff; rest = Math.floor(rest / 128)) target[at++] = (rest % 128) | 0x80;
  for (; rest >= 128; rest >>>= 7) target[at++] = (rest & 0x7f) | 0x80;
  target[at++] = rest;
  return at;
}

/** Returns the encoded size of a varint field. Fields with the value zero are omitted. */
export function numberFieldSize(value: Int64): number {
  return value === 0 ? 0 : 1 + varintSize(value);
}

export function writeNumberField(target: Uint8Array, at: number, tag: number, value: Int64): number {
  if (value === 0) return at;
  target[at] = tag;
  return writeVarint(target, at + 1, value);
}

/** Returns the encoded size of a bytes field. Empty fields are omitted. */
export function bytesFieldSize(length: number): number {
  return length === 0 ? 0 : 1 + varintSize(length) + length;
}

export function writeBytesField(target: Uint8Array, at: number, tag: number, bytes: Uint8Array): number {
  if (bytes.length === 0) return at;
  const start = writeFieldHead(target, at, tag, bytes.length);
  target.set(bytes, start);
  return start + bytes.length;
}

/** Writes the tag and the length of a field; the caller writes its bytes. */
export function writeFieldHead(target: Uint8Array, at: number, tag: number, length: number): number {
  target[at] = tag;
  return writeVarint(target, at + 1, length);
}

/** protobuf encodes negative numbers as unsigned 64-bit integers. */
function bigVarint(value: Int64): number[] {
  const bytes: number[] = [];
  let rest = BigInt.asUintN(64, BigInt(value));
  for (; rest >= 128n; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80);
  bytes.push(Number(rest));
  return bytes;
}
