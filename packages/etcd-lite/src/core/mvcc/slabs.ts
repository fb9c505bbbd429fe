/** Something that is stored in a slab and can be moved to another one. */
export interface Tenant {
  readonly wireLength: number;
  /** Returns false if this item is no longer needed, and so does not have to be moved. */
  isKept(): boolean;
  /** Copies this item into `slab`, at the offset `slab.used`. */
  moveTo(slab: Slab): void;
}

/** A block of memory that many small values share. */
export class Slab {
  readonly bytes: Buffer;
  used = 0;
  /** Bytes that are still needed. */
  liveBytes = 0;
  readonly tenants: Tenant[] = [];

  constructor(bytes: Buffer) {
    this.bytes = bytes;
  }

  /** Records that `tenant` was written at the offset `used`, and advances that offset. */
  adopt(tenant: Tenant): void {
    this.used += tenant.wireLength;
    this.liveBytes += tenant.wireLength;
    this.tenants.push(tenant);
  }
}

const SLAB_BYTES = 256 * 1024;
/** Larger items get their own slab. */
const SHARED_BYTES_MAX = 32 * 1024;

/**
 * Stores values in slabs: shared blocks of memory outside the JavaScript heap. A value in a slab costs two
 * numbers, whereas a Buffer per value would cost several hundred bytes and garbage collection time.
 *
 * A slab is freed once none of its values is needed. `moveOne` moves the remaining values out of a sparse
 * slab so that it can be freed too. Slabs therefore stay at least about half full.
 */
export class Slabs {
  #current = new Slab(Buffer.alloc(0));
  readonly #sparse = new Set<Slab>();

  /**
   * Returns a slab with room for `length` bytes at its `used` offset. The caller must call `adopt` after
   * writing there.
   */
  roomFor(length: number): Slab {
    if (length > SHARED_BYTES_MAX) return new Slab(Buffer.allocUnsafeSlow(length));
    if (this.#current.used + length > this.#current.bytes.length) {
      const full = this.#current;
      this.#current = new Slab(Buffer.allocUnsafeSlow(SLAB_BYTES));
      this.#noteIfSparse(full);
    }
    return this.#current;
  }

  /** Records that `length` bytes of the slab are no longer needed. */
  release(slab: Slab, length: number): void {
    slab.liveBytes -= length;
    this.#noteIfSparse(slab);
  }

  get isSparse(): boolean {
    return this.#sparse.size > 0;
  }

  /** Empties one sparse slab by moving its live items to other slabs. */
  moveOne(): void {
    const [slab] = this.#sparse;
    if (slab === undefined) return;
    this.#sparse.delete(slab);
    for (const tenant of slab.tenants) {
      if (!tenant.isKept()) continue;
      const target = this.roomFor(tenant.wireLength);
      tenant.moveTo(target);
      target.adopt(tenant);
    }
  }

  /**
   * Marks a slab as sparse if less than half of its content is live. Empty slabs are left to the garbage
   * collector.
   */
  #noteIfSparse(slab: Slab): void {
    if (slab === this.#current) return;
    if (slab.liveBytes === 0) this.#sparse.delete(slab);
    else if (slab.liveBytes < slab.used / 2) this.#sparse.add(slab);
  }
}
