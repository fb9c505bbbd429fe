/**
 * The file format of bbolt, etcd's database: a copy-on-write B+tree of fixed-size pages. The file starts with
 * two meta pages, and the newer valid one is used. All numbers are little-endian, because bbolt writes
 * structs in memory layout and etcd does not run on big-endian machines.
 */
export const MAGIC = 0xed0cdaed;
export const VERSION = 2;
/**
 * The page size on x86 and ARM. A file may use a different page size, which is recorded in its meta pages.
 */
export const PAGE_BYTES = 4096;

/**
 * A page header contains the page ID (u64), the type (u16), the number of elements (u16) and the number of
 * overflow pages (u32).
 */
export const PAGE_HEADER_BYTES = 16;
/**
 * In a leaf: flags, position, key length and value length, u32 each. In a branch: position u32, key length
 * u32, page u64.
 */
export const ELEMENT_BYTES = 16;
/** The value of a bucket's entry: root page u64 (0 if the bucket follows inline), sequence u64. */
export const BUCKET_HEADER_BYTES = 16;
/** Flag of a leaf element whose value is a bucket. */
export const BUCKET_ENTRY = 1;

export const PAGE_TYPES = { branch: 0x01, leaf: 0x02, meta: 0x04, freelist: 0x10 } as const;

export interface PageHeader {
  readonly id: number;
  readonly type: number;
  readonly count: number;
  /** The number of overflow pages that follow this page. */
  readonly overflow: number;
}

export function writePageHeader(target: Buffer, header: PageHeader, at = 0): void {
  target.writeBigUInt64LE(BigInt(header.id), at);
  target.writeUInt16LE(header.type, at + 8);
  target.writeUInt16LE(header.count, at + 10);
  target.writeUInt32LE(header.overflow, at + 12);
}

export function readPageHeader(page: Buffer, at = 0): PageHeader {
  return {
    id: Number(page.readBigUInt64LE(at)),
    type: page.readUInt16LE(at + 8),
    count: page.readUInt16LE(at + 10),
    overflow: page.readUInt32LE(at + 12),
  };
}

export interface Meta {
  readonly pageBytes: number;
  /** Root page of the bucket that holds all buckets. */
  readonly root: number;
  /** The id of the freelist page. It has all bits set if the file stores no freelist. */
  readonly freelist: bigint;
  /** All page ids in use are lower than this. */
  readonly pageCount: number;
  readonly txid: bigint;
}

/**
 * The size of a meta page's content: the page header, the fields that `writeMeta` writes, and their checksum.
 */
export const META_BYTES = PAGE_HEADER_BYTES + 64;
const CHECKSUM_AT = PAGE_HEADER_BYTES + 56;

/** Encodes a meta page into `page`, which must be zero-filled. */
export function writeMeta(page: Buffer, id: number, meta: Meta): void {
  writePageHeader(page, { id, type: PAGE_TYPES.meta, count: 0, overflow: 0 });
  let at = page.writeUInt32LE(MAGIC, PAGE_HEADER_BYTES);
  at = page.writeUInt32LE(VERSION, at);
  at = page.writeUInt32LE(meta.pageBytes, at);
  at = page.writeUInt32LE(0, at);
  // Write the root bucket's page ID and sequence number. The sequence number is 0, because etcd does not use
  // it.
  at = page.writeBigUInt64LE(BigInt(meta.root), at);
  at = page.writeBigUInt64LE(0n, at);
  at = page.writeBigUInt64LE(meta.freelist, at);
  at = page.writeBigUInt64LE(BigInt(meta.pageCount), at);
  at = page.writeBigUInt64LE(meta.txid, at);
  page.writeBigUInt64LE(fnv64a(page.subarray(PAGE_HEADER_BYTES, CHECKSUM_AT)), at);
}

/** Decodes the meta page at the start of `page`, or returns an error message if it is invalid. */
export function decodeMeta(page: Buffer): Meta | string {
  if (page.length < META_BYTES) return 'the file is too short for a meta page';
  const at = PAGE_HEADER_BYTES;
  if (page.readUInt32LE(at) !== MAGIC) return 'this is not a bbolt file (wrong magic number)';
  const version = page.readUInt32LE(at + 4);
  if (version !== VERSION) return `unsupported format version ${version}, expected ${VERSION}`;
  if (page.readBigUInt64LE(CHECKSUM_AT) !== fnv64a(page.subarray(at, CHECKSUM_AT)))
    return 'the checksum of the meta page does not match';
  return {
    pageBytes: page.readUInt32LE(at + 8),
    root: Number(page.readBigUInt64LE(at + 16)),
    freelist: page.readBigUInt64LE(at + 32),
    pageCount: Number(page.readBigUInt64LE(at + 40)),
    txid: page.readBigUInt64LE(at + 48),
  };
}

/** 64-bit FNV-1a. */
export function fnv64a(bytes: Uint8Array): bigint {
  let hash = 0xcbf29ce484222325n;
  for (const byte of bytes) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  return hash;
}
