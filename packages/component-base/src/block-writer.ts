import { closeSync, constants, openSync, readSync, writeSync } from 'node:fs';

/** Node provides `WebAssembly`, but its type declarations do not. */
declare const WebAssembly: {
  readonly Memory: new (pages: { initial: number }) => { readonly buffer: ArrayBuffer };
};

/** Direct writes must be aligned. This is the largest alignment that disks and file systems require. */
const BLOCK_BYTES = 4096;
/**
 * How many bytes to read ahead. Reading ahead helps because logs are written sequentially, and each separate
 * read costs as much as an unsynced write.
 */
const READ_BYTES = 32 * 1024;
/** The buffer size for one write, including the padding to whole blocks at both ends. */
const ROOM_BYTES = 128 * 1024;
const PAGE_BYTES = 64 * 1024;

/**
 * Writes small amounts of data durably, bypassing the page cache (`O_DIRECT` with `O_DSYNC`). That is 20%
 * faster than a synced write through the cache. Disks only accept whole blocks, so the surrounding bytes are
 * rewritten from an in-memory copy of that part of the file. Use this for isolated writes; batches are faster
 * through the cache.
 */
export class BlockWriter {
  readonly #fd: number;
  readonly #memory: Uint8Array;
  /** The file offset at which the data in `#memory` starts. It is always on a block boundary. */
  #at = 0;
  #length = 0;

  private constructor(fd: number, memory: Uint8Array) {
    this.#fd = fd;
    this.#memory = memory;
  }

  /**
   * Opens the file for direct writes. Returns undefined if the file system or machine does not support them.
   */
  static open(path: string): BlockWriter | undefined {
    if (constants.O_DIRECT === undefined) return undefined;
    try {
      // `O_DIRECT` needs page-aligned memory, which in JavaScript only a WebAssembly memory is known to
      // provide.
      const { buffer } = new WebAssembly.Memory({ initial: ROOM_BYTES / PAGE_BYTES });
      const fd = openSync(path, constants.O_RDWR | constants.O_DIRECT | constants.O_DSYNC);
      return new BlockWriter(fd, new Uint8Array(buffer));
    } catch {
      // The caller falls back to ordinary writes, which report a real problem with the file.
      return undefined;
    }
  }

  /** Discards the in-memory copy. Call this after writing to the file in any other way. */
  forget(): void {
    this.#length = 0;
  }

  /**
   * Writes `data` at `position` synchronously. Returns false if the write failed or was incomplete, in which
   * case the caller must write the data another way. Writes that would extend the file always return false.
   */
  writeNow(position: number, data: Uint8Array): boolean {
    const from = position - (position % BLOCK_BYTES);
    const bytes = wholeBlocks(position + data.length - from);
    if (bytes > ROOM_BYTES) return false;
    try {
      const isKnown = from >= this.#at && from + bytes <= this.#at + this.#length;
      if (!isKnown && !this.#read(from, bytes)) return false;
      const start = from - this.#at;
      const length = this.#length;
      // Mark the in-memory copy as invalid until the write has succeeded, because it differs from the file in
      // the meantime.
      this.forget();
      this.#memory.set(data, position - this.#at);
      if (writeSync(this.#fd, this.#memory, start, bytes, from) !== bytes) return false;
      this.#length = length;
      return true;
    } catch (error) {
      if (isRefusal(error)) return false;
      throw error;
    }
  }

  close(): void {
    closeSync(this.#fd);
  }

  /**
   * Fills the in-memory copy from the file, starting at `from`. Returns false if fewer than `bytes` bytes are
   * available.
   */
  #read(from: number, bytes: number): boolean {
    this.forget();
    const read = readSync(this.#fd, this.#memory, 0, Math.max(bytes, READ_BYTES), from);
    this.#at = from;
    this.#length = read - (read % BLOCK_BYTES);
    return this.#length >= bytes;
  }
}

const wholeBlocks = (bytes: number): number => Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES;

/**
 * Reports whether the error is EINVAL, which means that direct I/O was rejected. Some file systems only
 * reject it at the first write, or need larger blocks.
 */
function isRefusal(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'EINVAL';
}
