import { varintSize, writeVarint } from '@kubelab/component-base/protobuf';

/**
 * Writes the Protocol Buffers wire format backwards, from the last byte to the first. Each message is thus
 * written before its length prefix, so the length is already known when it is needed.
 */
export class ProtobufWriter {
  #buffer: Buffer;
  /**
   * The index at which the written data starts. It decreases with each write, because the buffer is filled
   * from the end.
   */
  #at: number;

  constructor(capacityBytes = 16 * 1024) {
    this.#buffer = Buffer.allocUnsafeSlow(capacityBytes);
    this.#at = capacityBytes;
  }

  /** Number of bytes written since `reset`. */
  get length(): number {
    return this.#buffer.length - this.#at;
  }

  reset(): void {
    this.#at = this.#buffer.length;
  }

  /**
   * Returns a copy of the written bytes. It does not use Node's buffer pool, because a cached slice would
   * keep the whole pool alive.
   */
  bytes(): Buffer {
    const copy = Buffer.allocUnsafeSlow(this.length);
    this.#buffer.copy(copy, 0, this.#at);
    return copy;
  }

  /**
   * Writes a varint. Negative numbers take ten bytes, because they are encoded as 64-bit two's complement.
   */
  varint(value: number): void {
    const exact = Number.isSafeInteger(value) ? value : printedInt64(value);
    this.#reserve(varintSize(exact));
    writeVarint(this.#buffer, this.#at, exact);
  }

  double(value: number): void {
    this.#reserve(8);
    this.#buffer.writeDoubleLE(value, this.#at);
  }

  text(value: string): void {
    const length = value.length < SHORT_TEXT && isAscii(value) ? value.length : Buffer.byteLength(value);
    this.#reserve(length);
    if (length < SHORT_TEXT && length === value.length)
      for (let i = 0; i < length; i++) this.#buffer[this.#at + i] = value.charCodeAt(i);
    else this.#buffer.write(value, this.#at, 'utf8');
  }

  raw(value: Uint8Array): void {
    this.#reserve(value.length);
    this.#buffer.set(value, this.#at);
  }

  #reserve(length: number): void {
    if (length > this.#at) {
      const written = this.length;
      const grown = Buffer.allocUnsafeSlow(Math.max(this.#buffer.length * 2, written + length));
      this.#buffer.copy(grown, grown.length - written, this.#at);
      this.#at = grown.length - written;
      this.#buffer = grown;
    }
    this.#at -= length;
  }
}

/**
 * Returns the integer that JSON shows for a large number, which can differ from the number's binary value,
 * limited to 64 bits.
 */
function printedInt64(value: number): bigint {
  if (Math.abs(value) < 2 ** 63) return BigInt(String(value));
  return value < 0 ? -(2n ** 63n) : 2n ** 63n - 1n;
}

/** For shorter strings, a loop is faster than a call into Node's native code. */
const SHORT_TEXT = 24;

function isAscii(text: string): boolean {
  for (let i = 0; i < text.length; i++) if (text.charCodeAt(i) > 0x7f) return false;
  return true;
}
