/**
 * Splits DER into tags, lengths and contents. kubelab itself uses this module only to check the outer length,
 * and leaves the parsing to `@peculiar/x509`.
 */

/** Thrown for malformed or unexpected DER. The messages match Go's `encoding/asn1`. */
export class DerError extends Error {
  override readonly name = 'DerError';
}

export const TAG = {
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  objectIdentifier: 0x06,
  bmpString: 0x1e,
  sequence: 0x30,
  set: 0x31,
} as const;

export interface DerValue {
  readonly tag: number;
  readonly content: Buffer;
  /** The value with its tag and length. */
  readonly whole: Buffer;
}

const LENGTH_BYTES_MAX = 4;

/** Reads the values of a sequence one after another. */
export class DerReader {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#bytes.length;
  }

  /** The tag of the next value; undefined at the end. */
  get nextTag(): number | undefined {
    return this.#bytes[this.#at];
  }

  read(tag?: number): DerValue {
    const start = this.#at;
    const found = this.#byte();
    if ((found & 0x1f) === 0x1f) throw new DerError('asn1: structure error: tag number is too high');
    const length = this.#length();
    const begin = this.#at;
    if (length > this.#bytes.length - begin) throw new DerError('asn1: syntax error: data truncated');
    if (tag !== undefined && found !== tag)
      throw new DerError(`asn1: structure error: tags don't match (${tag} vs ${found})`);
    this.#at = begin + length;
    return {
      tag: found,
      content: this.#bytes.subarray(begin, this.#at),
      whole: this.#bytes.subarray(start, this.#at),
    };
  }

  /** Reads the next value and returns a reader for its contents. */
  enter(tag: number = TAG.sequence): DerReader {
    return new DerReader(this.read(tag).content);
  }

  /** Reads the next value if it has this tag. */
  optional(tag: number): DerValue | undefined {
    return this.nextTag === tag ? this.read(tag) : undefined;
  }

  expectEnd(): void {
    if (!this.isAtEnd) throw new DerError('asn1: syntax error: trailing data');
  }

  #byte(): number {
    const byte = this.#bytes[this.#at];
    if (byte === undefined) throw new DerError('asn1: syntax error: truncated tag or length');
    this.#at += 1;
    return byte;
  }

  #length(): number {
    const first = this.#byte();
    if (first < 0x80) return first;
    const count = first & 0x7f;
    if (count === 0) throw new DerError('asn1: syntax error: indefinite length found (not DER)');
    if (count > LENGTH_BYTES_MAX) throw new DerError('asn1: structure error: length too large');
    let length = 0;
    for (let index = 0; index < count; index += 1) {
      length = length * 256 + this.#byte();
      if (length === 0) throw new DerError('asn1: structure error: superfluous leading zeros in length');
    }
    if (length < 0x80) throw new DerError('asn1: structure error: non-minimal length');
    return length;
  }
}
