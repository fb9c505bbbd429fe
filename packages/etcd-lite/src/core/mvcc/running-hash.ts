import { crc32c } from '../../wal/crc32c.ts';

/**
 * The number of bytes hashed at once: large enough to hash efficiently, and small enough not to delay other
 * requests.
 */
const SLICE_BYTES = 128 * 1024;

/** Computes a CRC-32C incrementally. Small writes are collected in a buffer and hashed together. */
export class RunningHash {
  #hash: number;
  #slice = Buffer.alloc(SLICE_BYTES);
  #used = 0;

  /** `seed` is the hash of the preceding bytes. */
  constructor(seed = 0) {
    this.#hash = seed;
  }

  /**
   * Adds `size` bytes to the hash. The `write` callback must write them into the given buffer. Returns true
   * if the buffer was full and has been flushed, which is a good moment for the caller to yield.
   */
  add(size: number, write: (target: Buffer, offset: number) => void): boolean {
    const isFull = this.#used + size > this.#slice.length;
    if (isFull) {
      this.#flush();
      if (size > this.#slice.length) this.#slice = Buffer.alloc(size);
    }
    write(this.#slice, this.#used);
    this.#used += size;
    return isFull;
  }

  end(): number {
    this.#flush();
    return this.#hash;
  }

  #flush(): void {
    this.#hash = crc32c(this.#slice.subarray(0, this.#used), this.#hash);
    this.#used = 0;
  }
}
