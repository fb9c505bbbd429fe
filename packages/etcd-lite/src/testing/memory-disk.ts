import { dirname } from 'node:path';
import type { Disk, DiskFile } from '@kubelab/component-base';

/** An in-memory disk whose files tests can truncate, modify and inspect. Writes take effect immediately. */
export class MemoryDisk implements Disk {
  readonly files = new Map<string, Buffer>();
  /** If set, every sync fails. */
  syncError: Error | undefined;
  /** If true, files cannot grow. */
  isFull = false;
  /**
   * If true, overwriting existing bytes also fails, as on a full copy-on-write file system. The failed write
   * stores only the first sector of its record.
   */
  isFullWithin = false;
  /** Whether writes complete synchronously for callers that allow it. */
  blocks = false;

  open(path: string, options: { create?: boolean; truncate?: boolean } = {}): Promise<DiskFile> {
    if (!this.files.has(path) && options.create !== true) return Promise.reject(notFound(path));
    if (!this.files.has(path) || options.truncate === true) this.files.set(path, Buffer.alloc(0));
    return Promise.resolve(this.#file(path));
  }
  readFile(path: string): Promise<Uint8Array | undefined> {
    return Promise.resolve(this.files.get(path));
  }
  list(path: string): Promise<string[]> {
    const names = [...this.files.keys()].filter((file) => dirname(file) === path);
    return Promise.resolve(names.map((file) => file.slice(path.length + 1)).sort());
  }
  makeFolder(): Promise<void> {
    return Promise.resolve();
  }
  rename(from: string, to: string): Promise<void> {
    this.files.set(to, this.#content(from));
    this.files.delete(from);
    return Promise.resolve();
  }
  remove(path: string): Promise<void> {
    this.files.delete(path);
    return Promise.resolve();
  }
  syncFolder(): Promise<void> {
    return Promise.resolve();
  }

  /** Returns a copy of the disk's current contents, as they would be after a crash. */
  clone(): MemoryDisk {
    const copy = new MemoryDisk();
    for (const [path, content] of this.files) copy.files.set(path, Buffer.from(content));
    return copy;
  }

  #content(path: string): Buffer {
    const content = this.files.get(path);
    if (content === undefined) throw notFound(path);
    return content;
  }

  #file(path: string): DiskFile {
    const content = (): Buffer => this.#content(path);
    const resize = (length: number): void => {
      if (this.isFull && length > content().length) throw diskFull(path);
      const next = Buffer.alloc(length);
      content().copy(next, 0, 0, length);
      this.files.set(path, next);
    };
    const put = (position: number, data: Uint8Array): void => {
      if (position + data.length > content().length) resize(position + data.length);
      content().set(data, position);
    };
    return {
      size: () => Promise.resolve(content().length),
      read: (position, length) =>
        Promise.resolve(Buffer.from(content().subarray(position, position + length))),
      write: async (position, data) => put(position, data),
      writeSynced: (position, data, mayBlock) => {
        if (this.isFull && this.isFullWithin) {
          put(position, data.subarray(0, SECTOR_BYTES - (position % SECTOR_BYTES)));
          return Promise.reject(diskFull(path));
        }
        if (this.syncError === undefined) put(position, data);
        if (mayBlock && this.blocks) {
          if (this.syncError !== undefined) throw this.syncError;
          return undefined;
        }
        return this.syncError === undefined ? Promise.resolve() : Promise.reject(this.syncError);
      },
      preallocate: async (length) => {
        if (length > content().length) resize(length);
      },
      truncate: (length) => {
        resize(length);
        return Promise.resolve();
      },
      sync: () => (this.syncError === undefined ? Promise.resolve() : Promise.reject(this.syncError)),
      close: () => Promise.resolve(),
    };
  }
}

const SECTOR_BYTES = 512;

function diskFull(path: string): Error {
  return Object.assign(new Error(`no space left: ${path}`), { code: 'ENOSPC' });
}

function notFound(path: string): Error {
  return Object.assign(new Error(`no such file: ${path}`), { code: 'ENOENT' });
}
