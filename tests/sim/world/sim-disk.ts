import { dirname, join } from 'node:path';
import type { Disk, DiskFile, Random } from '@kubelab/component-base';
import { Inode, SECTOR_BYTES, type Tearing } from './inode.ts';
import type { ProcessRun, Timeline } from './timeline.ts';

export type DiskOperation = 'open' | 'read' | 'write' | 'sync' | 'rename' | 'remove' | 'sync-folder';

/** The current behaviour of the disk, which the nemesis changes. */
export interface DiskBehaviour {
  /** Writes fail because the disk is full. */
  isFull: boolean;
  /** The next sync fails. */
  failsSync: boolean;
  /** Factor by which all operations are slower. */
  slowness: number;
  /**
   * Called when a disk operation begins. `splits` is true if a write starts in the last few bytes of a
   * sector.
   */
  onOperation: (operation: DiskOperation, splits: boolean) => void;
}

/** Runs a function after some time, unless the process that asked for it has ended. */
type Later = <T>(
  operation: DiskOperation,
  ms: number,
  path: string,
  finish: () => T,
  splits?: boolean,
) => Promise<T>;

/**
 * A write counts as split if at most this many of its bytes fall into its first sector. That sector then
 * holds less than a whole record header.
 */
const SPLIT_BYTES = 8;

interface NameChange {
  readonly folder: string;
  readonly apply: (names: Names) => void;
}

/** Maps each path to its inode, or to undefined for a folder. */
type Names = Map<string, Inode | undefined>;

/**
 * A simulated disk that loses unsynced data in a crash. File contents are lost sector by sector (SIM-2).
 * Directory changes (creations, renames, removals) can be lost until `syncFolder` makes them durable (SIM-3).
 */
export class SimDisk {
  readonly behaviour: DiskBehaviour = {
    isFull: false,
    failsSync: false,
    slowness: 1,
    onOperation: () => undefined,
  };
  readonly #timeline: Timeline;
  readonly #random: Random;
  #names: Names = new Map();
  readonly #durableNames: Names = new Map();
  /** Directory changes that are not durable yet, in order. */
  #pending: NameChange[] = [];

  constructor(timeline: Timeline, random: Random) {
    this.#timeline = timeline;
    this.#random = random;
  }

  /**
   * Simulates a power failure. In each directory, the most recent changes are lost and earlier ones are kept,
   * as in a journaling file system.
   */
  crash(tearing: Tearing): void {
    for (const inode of new Set([...this.#names.values(), ...this.#durableNames.values()]))
      inode?.crash(this.#random, tearing);
    for (const folder of new Set(this.#pending.map((change) => change.folder))) {
      const changes = this.#pending.filter((change) => change.folder === folder);
      const kept = tearing === 'all-lost' ? 0 : tearing === 'none-lost' ? changes.length : undefined;
      for (const change of changes.slice(0, kept ?? this.#random.int(changes.length + 1)))
        change.apply(this.#durableNames);
    }
    this.#pending = [];
    // Losing a directory also loses its files.
    for (const path of [...this.#durableNames.keys()].toSorted()) {
      const parent = dirname(path);
      if (parent !== '/' && !this.#durableNames.has(parent)) this.#durableNames.delete(path);
    }
    this.#names = new Map(this.#durableNames);
  }

  /** Replaces the disk by an empty one. */
  wipe(): void {
    this.#names.clear();
    this.#durableNames.clear();
    this.#pending = [];
  }

  /**
   * Flips one bit in a random non-empty file and returns the file's path. The folder is chosen first, so that
   * each kind of file is equally likely to be hit.
   */
  flipBit(): string | undefined {
    const all = [...this.#names].filter(([, inode]) => (inode?.durableSize ?? 0) > 0).map(([path]) => path);
    const folders = [...new Set(all.map((path) => dirname(path)))];
    const folder = folders[this.#random.int(folders.length)];
    const paths = all.filter((path) => dirname(path) === folder);
    const path = paths[this.#random.int(paths.length)];
    if (path !== undefined) this.#names.get(path)?.flipBit(this.#random);
    return path;
  }

  /** Returns the `Disk` for one run of a process. No operation completes after that run has ended. */
  as(run: ProcessRun): Disk {
    const later: Later = (operation, ms, path, finish, splits = false) => {
      if (!run.isAlive) return new Promise(() => undefined);
      this.behaviour.onOperation(operation, splits);
      return new Promise((resolve, reject) => {
        const delayMs = ms * (0.5 + this.#random.float()) * this.behaviour.slowness;
        this.#timeline.at(delayMs, run, { event: `disk:${operation}`, note: path }, () => {
          try {
            resolve(finish());
          } catch (err) {
            reject(err instanceof Error ? err : new Error(String(err)));
          }
        });
      });
    };
    return {
      open: (path, options = {}) =>
        later('open', 0.02, path, () => {
          const isNew = options.create === true && !this.#names.has(path);
          if (isNew) this.#change(dirname(path), (names) => names.set(path, inode));
          const inode = isNew ? new Inode() : this.#names.get(path);
          if (isNew) this.#names.set(path, inode);
          if (inode === undefined) throw failure('ENOENT', path);
          if (options.truncate === true) inode.resize(0);
          return this.#file(inode, path, run, later);
        }),
      readFile: (path) =>
        later('read', 0.02, path, () => {
          const inode = this.#names.get(path);
          return inode?.read(0, inode.size);
        }),
      list: (path) => later('read', 0.02, path, () => this.#list(path)),
      makeFolder: (path) => later('open', 0.02, path, () => this.#makeFolder(path)),
      rename: (from, to) => later('rename', 0.05, to, () => this.#rename(from, to)),
      remove: (path) => later('remove', 0.05, path, () => this.#remove(path)),
      syncFolder: (path) => {
        const isIncluded = new Set(this.#pending.filter(({ folder }) => folder === path));
        return later('sync-folder', 0.3, path, () => {
          if (path !== '/' && !this.#names.has(path)) throw failure('ENOENT', path);
          this.#failIfDue(path);
          for (const change of isIncluded) change.apply(this.#durableNames);
          this.#pending = this.#pending.filter((change) => !isIncluded.has(change));
        });
      },
    };
  }

  #file(inode: Inode, path: string, run: ProcessRun, later: Later): DiskFile {
    const requireSpace = (): void => {
      if (this.behaviour.isFull) throw failure('ENOSPC', path);
    };
    /**
     * Writes the data if there is space, and returns a function that reports the result later. That function
     * throws ENOSPC if the disk was full during the write, even if space has since been freed.
     */
    const writeNow = (position: number, data: Uint8Array): (() => void) => {
      const { isFull } = this.behaviour;
      if (run.isAlive && !isFull) inode.write(position, data);
      return () => {
        if (isFull) throw failure('ENOSPC', path);
        requireSpace();
      };
    };
    return {
      size: () => later('read', 0.01, path, () => inode.size),
      read: (position, length) => later('read', 0.02, path, () => inode.read(position, length)),
      write: (position, data) => later('write', 0.03, path, writeNow(position, data)),
      writeSynced: (position, data, mayBlock) => {
        // On a fast disk, about half of the writes block the caller, so that both blocking and asynchronous
        // writes are tested.
        const isAtOnce =
          mayBlock && run.isAlive && this.behaviour.slowness === 1 && this.#random.float() < 0.5;
        const begin = (): (() => void) => {
          const requireWritten = writeNow(position, data);
          const makeDurable = inode.beginSync(position, position + data.length);
          return () => {
            requireWritten();
            this.#failIfDue(path);
            makeDurable();
          };
        };
        const splits = SECTOR_BYTES - (position % SECTOR_BYTES) <= SPLIT_BYTES;
        if (!isAtOnce) return later('sync', 0.5, path, begin(), splits);
        this.behaviour.onOperation('sync', splits);
        begin()();
        return undefined;
      },
      preallocate: (length) =>
        later('write', 0.05, path, () => {
          requireSpace();
          if (length > inode.size) inode.resize(length);
        }),
      truncate: (length) => later('write', 0.03, path, () => inode.resize(length)),
      sync: () => {
        const makeDurable = inode.beginSync();
        return later('sync', 0.5, path, () => {
          this.#failIfDue(path);
          makeDurable();
        });
      },
      close: () => later('read', 0.01, path, () => undefined),
    };
  }

  #failIfDue(path: string): void {
    if (!this.behaviour.failsSync) return;
    this.behaviour.failsSync = false;
    throw failure('EIO', path);
  }

  #change(folder: string, apply: NameChange['apply']): void {
    this.#pending.push({ folder, apply });
  }

  #list(folder: string): string[] {
    const names = [...this.#names.keys()].filter((path) => dirname(path) === folder);
    return names.map((path) => path.slice(folder.length + 1)).sort();
  }

  #makeFolder(path: string): void {
    const parts = path.split('/').filter((part) => part !== '');
    parts.forEach((_, i) => {
      const folder = join('/', ...parts.slice(0, i + 1));
      if (this.#names.has(folder)) return;
      this.#names.set(folder, undefined);
      this.#change(dirname(folder), (names) => names.set(folder, undefined));
    });
  }

  #rename(from: string, to: string): void {
    const inode = this.#names.get(from);
    if (inode === undefined) throw failure('ENOENT', from);
    const apply = (names: Names): void => {
      names.set(to, inode);
      names.delete(from);
    };
    apply(this.#names);
    this.#change(dirname(to), apply);
  }

  #remove(path: string): void {
    if (!this.#names.has(path)) return;
    this.#names.delete(path);
    this.#change(dirname(path), (names) => names.delete(path));
  }
}

function failure(code: 'ENOENT' | 'ENOSPC' | 'EIO', path: string): Error {
  return Object.assign(new Error(`${code}: ${path}`), { code });
}
