/**
 * An interface to the file system. Data that must survive a crash goes through it, so that the simulator can
 * lose, tear or corrupt writes. Paths are absolute. Errors are Node's (`code: 'ENOENT' | 'ENOSPC' | …`).
 */
export interface Disk {
  /**
   * Opens a file for reading and writing. `create` creates it if it is missing, and `truncate` empties it.
   */
  open(path: string, options?: OpenOptions): Promise<DiskFile>;
  /** Returns `undefined` if the file does not exist. */
  readFile(path: string): Promise<Uint8Array | undefined>;
  /** Returns the sorted names in a folder, or an empty list if the folder does not exist. */
  list(path: string): Promise<string[]>;
  makeFolder(path: string): Promise<void>;
  /** The rename is atomic within one folder, but only durable after `syncFolder` is called on that folder. */
  rename(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  /** Makes creations, renames and removals in the folder durable. */
  syncFolder(path: string): Promise<void>;
}

export interface OpenOptions {
  readonly create?: boolean;
  readonly truncate?: boolean;
}

export interface DiskFile {
  size(): Promise<number>;
  /** Reads up to `length` bytes starting at `position`. Returns fewer at the end of the file. */
  read(position: number, length: number): Promise<Uint8Array>;
  /** Writes all of `data` at `position`. The data is not durable until `sync` is called. */
  write(position: number, data: Uint8Array): Promise<void>;
  /**
   * Writes all of `data` at `position` and makes it durable. Earlier unsynced writes may remain unsynced. If
   * `mayBlock` is set and the disk is fast, the write may run synchronously and return undefined instead of a
   * promise. Never retry after a failure.
   */
  writeSynced(position: number, data: Uint8Array, mayBlock: boolean): Promise<void> | undefined;
  /** Reserves space, filled with zeroes. */
  preallocate(length: number): Promise<void>;
  truncate(length: number): Promise<void>;
  /**
   * fdatasync: resolves once everything written before the call is durable. A failure is final: never retry
   * it.
   */
  sync(): Promise<void>;
  close(): Promise<void>;
}
