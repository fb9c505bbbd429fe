import { type Int64, int64 } from '@kubelab/rpc';

/** Reads protobuf fields in the order in which the caller requests them. A missing field is zero or empty. */
export class VarintReader {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get at(): number {
    return this.#at;
  }

  get isAtEnd(): boolean {
    return this.#at === this.#bytes.length;
  }

  /** Reads a number up to 2^53. */
  numberField(tag: number): number {
    return Number(this.int64Field(tag));
  }

  int64Field(tag: number): Int64 {
    if (this.#bytes[this.#at] !== tag) return 0;
    this.#at++;
    return this.#varint();
  }

  /**
   * Skips a protobuf `bytes` field and returns its length. Afterwards, `at` is the offset of the field's end.
   */
  bytesFieldLength(tag: number): number {
    if (this.#bytes[this.#at] !== tag) return 0;
    this.#at++;
    const length = Number(this.#varint());
    if (this.#at + length > this.#bytes.length)
      throw new RangeError('a field extends past the end of the message');
    this.#at += length;
    return length;
  }

  #varint(): Int64 {
    let value = 0;
    for (let scale = 1; scale < 2 ** 49; scale *= 128) {
      const byte = this.#bytes[this.#at++] ?? 0;
      value += (byte & 0x7f) * scale;
      if (byte < 128) return value;
    }
    return this.#longVarint(BigInt(value));
  }

  /**
   * Reads the rest of a varint that has more than 49 bits. Only negative numbers and randomly chosen ids are
   * that long.
   */
  #longVarint(low: bigint): Int64 {
    let value = low;
    for (let shift = 49n; shift < 70n; shift += 7n) {
      const byte = this.#bytes[this.#at++] ?? 0;
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 128) return int64(BigInt.asIntN(64, value));
    }
    throw new RangeError('varint longer than ten bytes');
  }
}
