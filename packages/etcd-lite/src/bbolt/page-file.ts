import type { DiskFile } from '@kubelab/component-base';
import { asBuffer } from '@kubelab/rpc';
import {
  decodeMeta,
  META_BYTES,
  type Meta,
  PAGE_HEADER_BYTES,
  PAGE_TYPES,
  type PageHeader,
  readPageHeader,
} from './format.ts';

/** Thrown when a bbolt file is corrupt. */
export class DatabaseDamagedError extends Error {
  constructor(path: string, at: { readonly page: number; readonly offset: number }, why: string) {
    super(
      `database damaged: ${path}, page ${at.page} at offset ${at.offset}: ${why}; use another copy of the file`,
    );
    this.name = 'DatabaseDamagedError';
  }
}

/** A page with its overflow pages. */
export interface PageRead {
  readonly header: PageHeader;
  readonly bytes: Buffer;
}

/** Pages are read in blocks of this size, because the pages of one bucket are mostly next to each other. */
const BLOCK_BYTES = 256 * 1024;
const BLOCKS_KEPT = 8;
const PAGE_BYTES_MIN = 1024;
const PAGE_BYTES_MAX = 64 * 1024;
const PAGE_SIZES = [PAGE_BYTES_MIN, 2048, 4096, 8192, 16_384, 32_768, PAGE_BYTES_MAX];
const FIRST_TREE_PAGE = 2;

/** The pages of a bbolt file. */
export class PageFile {
  readonly path: string;
  readonly meta: Meta;
  readonly #file: DiskFile;
  readonly #blocks = new Map<number, Buffer>();

  private constructor(file: DiskFile, path: string, meta: Meta) {
    this.#file = file;
    this.path = path;
    this.meta = meta;
  }

  /**
   * Opens a bbolt file. `size` is the length of the database within the file. Throws `DatabaseDamagedError`
   * if the file is corrupt.
   */
  static async open(file: DiskFile, path: string, size: number): Promise<PageFile> {
    const meta = await newestMeta(file, path);
    const { pageBytes, pageCount, root } = meta;
    const whole = pageCount * pageBytes;
    if (size < whole) {
      const why = `the file is truncated: it should have ${whole} bytes`;
      throw new DatabaseDamagedError(path, { page: Math.floor(size / pageBytes), offset: size }, why);
    }
    if (root < FIRST_TREE_PAGE || root >= pageCount)
      throw new DatabaseDamagedError(path, { page: 0, offset: 0 }, `the root page ${root} is out of bounds`);
    return new PageFile(file, path, meta);
  }

  damaged(page: number, offset: number, why: string): DatabaseDamagedError {
    return new DatabaseDamagedError(this.path, { page, offset: page * this.meta.pageBytes + offset }, why);
  }

  /**
   * Reads a branch or leaf page that page `parent` refers to. `seen` holds the pages read so far. Reaching a
   * page twice means that the file is damaged, and rejecting it guarantees that the traversal terminates.
   */
  async read(id: number, parent: number, seen: Set<number>): Promise<PageRead> {
    const { pageBytes, pageCount } = this.meta;
    if (id < FIRST_TREE_PAGE || id >= pageCount)
      throw this.damaged(parent, 0, `it refers to page ${id}, but there are ${pageCount} pages`);
    const first = await this.#bytes(id * pageBytes, pageBytes);
    const header = readPageHeader(first);
    if (header.id !== id) throw this.damaged(id, 0, `its header has the page id ${header.id}`);
    if (header.type !== PAGE_TYPES.branch && header.type !== PAGE_TYPES.leaf)
      throw this.damaged(id, 8, `neither a branch nor a leaf (type ${header.type.toString(16)})`);
    if (id + header.overflow >= pageCount)
      throw this.damaged(id, 12, `its ${header.overflow} overflow pages extend past the end of the file`);
    for (let page = id; page <= id + header.overflow; page++) {
      if (seen.has(page)) throw this.damaged(page, 0, 'two pages refer to it');
      seen.add(page);
    }
    const bytes =
      header.overflow === 0 ? first : await this.#bytes(id * pageBytes, (header.overflow + 1) * pageBytes);
    return { header, bytes };
  }

  async #bytes(offset: number, length: number): Promise<Buffer> {
    const block = Math.floor(offset / BLOCK_BYTES);
    const from = offset - block * BLOCK_BYTES;
    if (from + length <= BLOCK_BYTES) return (await this.#block(block)).subarray(from, from + length);
    return asBuffer(await this.#file.read(offset, length));
  }

  async #block(block: number): Promise<Buffer> {
    let bytes = this.#blocks.get(block);
    this.#blocks.delete(block);
    bytes ??= asBuffer(await this.#file.read(block * BLOCK_BYTES, BLOCK_BYTES));
    // Moves the block to the end of the Map, so that the least recently used one is always first.
    this.#blocks.set(block, bytes);
    const [oldest] = this.#blocks.keys();
    if (this.#blocks.size > BLOCKS_KEPT && oldest !== undefined) this.#blocks.delete(oldest);
    return bytes;
  }
}

/**
 * Returns the newest valid meta page. The offset of the second meta page depends on the page size, which is
 * stored only in the meta pages. If the first meta page is corrupt, all possible page sizes are therefore
 * tried.
 */
async function newestMeta(file: DiskFile, path: string): Promise<Meta> {
  const first = decodeMeta(asBuffer(await file.read(0, META_BYTES)));
  const why = typeof first === 'string' ? first : '';
  const found = typeof first === 'string' ? [] : [first];
  for (const size of typeof first === 'string' ? PAGE_SIZES : [first.pageBytes]) {
    const second = decodeMeta(asBuffer(await file.read(size, META_BYTES)));
    if (typeof second !== 'string' && second.pageBytes === size) found.push(second);
  }
  const [newest] = found.sort((a, b) => (a.txid > b.txid ? -1 : 1));
  const at = { page: 0, offset: PAGE_HEADER_BYTES };
  if (newest === undefined) throw new DatabaseDamagedError(path, at, `no valid meta page: ${why}`);
  const { pageBytes } = newest;
  if (pageBytes < PAGE_BYTES_MIN || pageBytes > PAGE_BYTES_MAX)
    throw new DatabaseDamagedError(path, at, `invalid page size of ${pageBytes} bytes`);
  return newest;
}
