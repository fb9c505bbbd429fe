import { crc32c } from '../../wal/crc32c.ts';

/** The number of bytes hashed at once: large enough to hash efficiently, and small enough not to delay other requests. */
const SLICE_BYTES = 128 * 1024;

/** Computes the CRC-32C of bytes that are written in small pieces, by collecting them into slices. */
export class RunningHash {
  #hash: number;
  #slice = Buffer.alloc(SLICE_BYTES);
  #used = 0;

  /** `seed` is the hash of the preceding bytes. */
  constructor(seed = 0) {
    this.#hash = seed;
  }

  /** Adds `size` bytes, which `write` has to write. Returns true when a slice is full, which is a good moment for the caller to yield. */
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
