/**
 * The write-ahead log (WAL), which keeps Raft's entries and hard state on disk. A member acknowledges an
 * entry only after it is here, so a committed write survives a crash. Each `append` writes one record with a
 * checksum, one call at a time. `release` deletes the files (segments) that a checkpoint has made
 * unnecessary.
 *
 * Segments are preallocated at their full size. The next segment is created when the current one is half
 * full. If the disk has no room for it, `isFull` becomes true while half a segment is still free, so the
 * member can reject clients' writes and continue with everything else. A record that does not fit waits for
 * space (`isWaiting`), and is then written again from the beginning.
 *
 * In etcd: `WAL` and its `Save` in server/storage/wal/wal.go. The file format is kubelab's own.
 *
 * Invariants
 *   WAL-1  when `append` has returned undefined or its promise has resolved, its record is durable
 *   WAL-2  a record is started only when the one before it has been written
 *   WAL-3  a crash loses at most the record being written; anything else that is missing or changed is
 *          detected
 */
import { join } from 'node:path';
import { assert, type Disk, type DiskFile } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import type { Init } from '@kubelab/rpc';
import type { WalRecord } from '../wire.ts';
import type { Frame } from './frame.ts';
import { RecordBuffer } from './record-buffer.ts';
import { readWal, type WalContents, type WalTail } from './recovery.ts';
import { type SegmentName, SPARE_NAME, segmentFile } from './segment.ts';

/**
 * The size of a segment. The space is preallocated, so that writes to the segment need no file metadata
 * update.
 */
const SEGMENT_BYTES = 8 * 1024 * 1024;

export interface WalOptions {
  readonly disk: Disk;
  readonly folder: string;
  readonly identity: NonNullable<WalRecord['identity']>;
  readonly segmentBytes?: number;
  /**
   * If true, records are written but not synced, so WAL-1 and WAL-3 only hold as long as the machine does not
   * crash.
   */
  readonly skipsSync?: boolean | undefined;
  /** The log index of the newest checkpoint. Earlier entries are not needed. */
  readonly after?: number;
  /**
   * Called when the disk is full. The WAL retries the write when the returned promise resolves. If this
   * option is not set, a full disk is treated like any other failure.
   */
  readonly pauseWhileFull?: () => Promise<void>;
}

export class Wal {
  readonly #options: WalOptions;
  readonly #segmentBytes: number;
  #segments: SegmentName[];
  #file: DiskFile;
  #offset: number;
  #checksum: number;
  readonly #buffer = new RecordBuffer();
  #isBusy = false;
  #lastIndex = 0;
  #lastHardState: WalRecord['hardState'] = null;
  #spare: Promise<void> | undefined;
  #isFull = false;
  #isWaiting = false;
  #isClosing = false;
  /** Called when the disk becomes full, and when space is available again. */
  onFull: (isFull: boolean) => void = () => undefined;
  /** Bytes written since this process started. */
  writtenBytes = 0;

  private constructor(options: WalOptions, file: DiskFile, tail: Omit<WalTail, 'isTorn'>) {
    this.#options = options;
    this.#segmentBytes = options.segmentBytes ?? SEGMENT_BYTES;
    this.#file = file;
    this.#segments = [...tail.segments];
    this.#offset = tail.offset;
    this.#checksum = tail.checksum;
  }

  /**
   * Opens the log and returns its contents, which are undefined if the log is new. Throws `WalDamagedError`.
   */
  static async open(options: WalOptions): Promise<{ wal: Wal; contents: WalContents | undefined }> {
    const { disk, folder } = options;
    await disk.makeFolder(folder);
    await disk.remove(join(folder, SPARE_NAME));
    const segmentBytes = options.segmentBytes ?? SEGMENT_BYTES;
    const found = await readWal(disk, folder, segmentBytes, options.after);
    if (found === undefined) {
      const first = { sequence: 0, firstIndex: 0 };
      await createSpare(disk, folder, segmentBytes);
      const file = await takeSpare(disk, folder, first);
      const wal = new Wal(options, file, { segments: [first], offset: 0, checksum: 0 });
      await wal.append({ identity: options.identity });
      return { wal, contents: undefined };
    }
    const { contents, tail } = found;
    const last = tail.segments.at(-1);
    assert(last !== undefined, 'WAL-2');
    const file = await disk.open(join(folder, segmentFile(last)));
    const wal = new Wal(options, file, tail);
    wal.#lastHardState = contents.hardState ?? null;
    wal.#lastIndex = contents.entries.at(-1)?.index ?? contents.snapshot?.index ?? 0;
    if (tail.isTorn) await wal.#clearTail();
    // After a crash, a new segment may lack its first record, which contains the member's identity, so write
    // that record now.
    if (contents.identity === null) await wal.append({ identity: options.identity });
    return { wal, contents };
  }

  /** Size of the log on disk. */
  get bytes(): number {
    return this.#segments.length * this.#segmentBytes;
  }

  /**
   * Rereads the entries after an index from disk, for debugging views. May throw if the log is being written.
   */
  async read(after: number): Promise<WalContents['entries']> {
    const found = await readWal(this.#options.disk, this.#options.folder, this.#segmentBytes, after);
    return found?.contents.entries ?? [];
  }

  get isFull(): boolean {
    return this.#isFull;
  }
  /** True while a record is waiting for disk space. */
  get isWaiting(): boolean {
    return this.#isWaiting;
  }

  /** Rejects any record that is waiting for disk space. Call this when the member stops. */
  stopWaiting(): void {
    this.#isClosing = true;
  }

  /**
   * Appends a record. If `mayBlock` is set, the write may be synchronous and block the event loop. Returns
   * undefined if such a write has already made the record durable, and a promise otherwise. Throws or rejects
   * if the disk fails; the log must not be used after that.
   */
  append(record: Init<WalRecord>, mayBlock = false): Promise<void> | undefined {
    assert(!this.#isBusy, 'WAL-2');
    this.#isBusy = true;
    const frame = this.#buffer.frame(record, this.#checksum);
    const isFull = this.#offset > 0 && this.#offset + frame.bytes.length > this.#segmentBytes;
    const written = isFull ? this.#appendAfterRotation(record) : this.#write(frame, mayBlock);
    if (written === undefined) return this.#appended(record);
    return written.then(() => this.#appended(record));
  }

  async #appendAfterRotation(record: Init<WalRecord>): Promise<void> {
    await this.#rotate(record.entries?.[0]?.index ?? this.#lastIndex + 1);
    await this.#write(this.#buffer.frame(record, this.#checksum), false);
  }

  /**
   * Updates `#lastHardState`. Call this only after the record has been appended.
   *
   * An append may start a new segment, which begins with a copy of `#lastHardState`. That copy must not refer
   * to entries that have not been written yet.
   */
  #appended({ hardState, entries, snapshot }: Init<WalRecord>): undefined {
    if (hardState !== undefined && hardState !== null) {
      const { term = 0, vote = '', commit = 0 } = hardState;
      this.#lastHardState = { term, vote, commit };
    }
    this.#lastIndex = entries?.at(-1)?.index ?? snapshot?.index ?? this.#lastIndex;
    if (this.#offset > this.#segmentBytes / 2) this.#spare ??= this.#startSpare();
    this.#isBusy = false;
  }

  /** Deletes all segments that come before the segment that contains the entry at `index`. */
  async release(index: number): Promise<void> {
    const keepFrom = this.#segments.findLastIndex(({ firstIndex }) => firstIndex <= index);
    const gone = this.#segments.slice(0, Math.max(0, keepFrom));
    if (gone.length === 0) return;
    this.#segments = this.#segments.slice(keepFrom);
    const { disk, folder } = this.#options;
    for (const segment of gone) await disk.remove(join(folder, segmentFile(segment)));
    await disk.syncFolder(folder);
  }

  async close(): Promise<void> {
    this.#isClosing = true;
    await this.#spare?.catch(harmless('the spare segment holds no entries'));
    await this.#file.close();
  }

  #write({ bytes, checksum }: Frame, mayBlock: boolean): Promise<void> | undefined {
    const at = this.#offset;
    this.#offset += bytes.length;
    this.writtenBytes += bytes.length;
    this.#checksum = checksum;
    try {
      return this.#writeAt(at, bytes, mayBlock)?.catch((error: unknown) => this.#rewrite(at, bytes, error));
    } catch (error) {
      if (!isDiskFull(error)) throw error;
      return this.#rewrite(at, bytes, error);
    }
  }

  #writeAt(at: number, bytes: Uint8Array, mayBlock: boolean): Promise<void> | undefined {
    if (this.#options.skipsSync === true) return this.#file.write(at, bytes);
    return this.#file.writeSynced(at, bytes, mayBlock);
  }

  /**
   * Handles a failed write. If the disk is full, waits for space and writes the whole record again. Other
   * errors are rethrown.
   */
  async #rewrite(at: number, bytes: Uint8Array, error: unknown): Promise<void> {
    if (!isDiskFull(error)) throw error;
    await this.#waitingForRoom(() => this.#withRoom(async () => this.#writeAt(at, bytes, false)));
  }

  async #waitingForRoom(write: () => Promise<void>): Promise<void> {
    this.#isWaiting = true;
    try {
      await write();
    } finally {
      this.#isWaiting = false;
    }
  }

  /** Runs `write`, and retries it for as long as the disk is full. */
  async #withRoom(write: () => Promise<void>): Promise<void> {
    const { pauseWhileFull } = this.#options;
    for (;;) {
      try {
        await write();
        return this.#setFull(false);
      } catch (error) {
        if (!isDiskFull(error) || pauseWhileFull === undefined || this.#isClosing) throw error;
        this.#setFull(true);
        await pauseWhileFull();
      }
    }
  }

  #setFull(isFull: boolean): void {
    if (this.#isFull === isFull) return;
    this.#isFull = isFull;
    this.onFull(isFull);
  }

  /** Starts a new segment, whose first record contains the member's identity and the current hard state. */
  async #rotate(firstIndex: number): Promise<void> {
    const { disk, folder } = this.#options;
    await this.#file.sync();
    await this.#file.close();
    const segment = { sequence: (this.#segments.at(-1)?.sequence ?? -1) + 1, firstIndex };
    const spare = this.#spare ?? this.#prepareSpare();
    await this.#waitingForRoom(() => spare);
    this.#spare = undefined;
    this.#file = await takeSpare(disk, folder, segment);
    this.#segments.push(segment);
    this.#offset = 0;
    await this.#write(
      this.#buffer.frame(
        { identity: this.#options.identity, hardState: this.#lastHardState },
        this.#checksum,
      ),
      false,
    );
  }

  #startSpare(): Promise<void> {
    const spare = this.#prepareSpare();
    spare.catch(harmless('the error is reported when the spare segment is needed'));
    return spare;
  }

  #prepareSpare(): Promise<void> {
    const { disk, folder } = this.#options;
    return this.#withRoom(async () => {
      try {
        await createSpare(disk, folder, this.#segmentBytes);
      } catch (error) {
        // Delete the incomplete segment, because it is useless and other files may need the space.
        await disk.remove(join(folder, SPARE_NAME));
        throw error;
      }
    });
  }

  /**
   * Overwrites the tail with zeroes instead of truncating it, because a segment always keeps its full size.
   */
  async #clearTail(): Promise<void> {
    await this.#file.write(this.#offset, Buffer.alloc((await this.#file.size()) - this.#offset));
    await this.#file.sync();
  }
}

export function isDiskFull(error: unknown): boolean {
  return error instanceof Error && 'code' in error && (error.code === 'ENOSPC' || error.code === 'EDQUOT');
}

/**
 * Preallocates a spare segment, which is renamed to its final name only after it has its full size. Recovery
 * can therefore treat a shorter segment as truncated.
 */
async function createSpare(disk: Disk, folder: string, segmentBytes: number): Promise<void> {
  const file = await disk.open(join(folder, SPARE_NAME), { create: true, truncate: true });
  try {
    await file.preallocate(segmentBytes);
    await file.sync();
  } finally {
    await file.close();
  }
}

async function takeSpare(disk: Disk, folder: string, segment: SegmentName): Promise<DiskFile> {
  const path = join(folder, segmentFile(segment));
  await disk.rename(join(folder, SPARE_NAME), path);
  await disk.syncFolder(folder);
  return disk.open(path);
}
