import { join } from 'node:path';
import type { Disk } from '@kubelab/component-base';
import { asBuffer, EMPTY_BYTES } from '@kubelab/rpc';
import { keepBytes } from '../core/keep-bytes.ts';
import { type WalRecord, type WireEntry, type WireSnapshotMetadata, walRecordCodec } from '../wire.ts';
import { frameAt, isZero } from './frame.ts';
import { parseSegmentFile, type SegmentName, segmentFile, WalDamagedError } from './segment.ts';

/** The content of the log, from which the member continues. */
export interface WalContents {
  readonly hardState: NonNullable<WalRecord['hardState']> | undefined;
  /**
   * The log entries, with consecutive indexes. If an index was written several times, the last write wins.
   */
  readonly entries: WireEntry[];
  /** The snapshot that precedes the first of `entries`, if the log contains a snapshot. */
  readonly snapshot: WireSnapshotMetadata | undefined;
  readonly identity: WalRecord['identity'];
}

export interface WalTail {
  readonly segments: readonly SegmentName[];
  /** The position in the last segment at which writing continues. */
  readonly offset: number;
  readonly checksum: number;
  /** True if the last segment ends with parts of an unfinished write. */
  readonly isTorn: boolean;
}

/**
 * Reads the log, starting with the segment that contains the entry at index `after`. Earlier segments are
 * skipped, because they belong to older checkpoints. For entries up to `after`, only the index and term are
 * kept.
 *
 * Throws `WalDamagedError` if the log is damaged. That includes a segment shorter than `segmentBytes`,
 * because segments are preallocated before they get their final name.
 */
export async function readWal(
  disk: Disk,
  folder: string,
  segmentBytes: number,
  after = 0,
): Promise<{ contents: WalContents; tail: WalTail } | undefined> {
  const segments = (await disk.list(folder))
    .map(parseSegmentFile)
    .filter((name) => name !== undefined)
    .sort((a, b) => a.sequence - b.sequence);
  if (segments.length === 0) return undefined;
  const collector = new Collector(after);
  const firstRead = Math.max(
    0,
    segments.findLastIndex(({ firstIndex }) => firstIndex <= after),
  );
  let checksum: number | undefined;
  let offset = 0;
  let isTorn = false;
  for (const [i, segment] of segments.entries()) {
    if (i < firstRead) continue;
    const path = join(folder, segmentFile(segment));
    const file = asBuffer((await disk.readFile(path)) ?? Buffer.alloc(0));
    const isLast = i === segments.length - 1;
    if (file.length < segmentBytes)
      throw new WalDamagedError(path, file.length, 'the file is truncated here');
    // Checksums are chained across segments, but the segment before the first one was deleted or skipped. So
    // take the initial checksum from this segment's header.
    checksum ??= file.length >= 12 ? file.readUInt32LE(8) : 0;
    offset = 0;
    for (;;) {
      const frame = frameAt(file, offset, checksum);
      if (frame.type === 'record') {
        collector.add(walRecordCodec.decode(frame.payload), path, offset);
        ({ checksum } = frame);
        offset = frame.next;
        continue;
      }
      if (frame.type === 'damaged') throw new WalDamagedError(path, offset, frame.why);
      if (frame.type === 'torn' && !isLast)
        throw new WalDamagedError(path, offset, 'the record is incomplete, but a later segment follows');
      // Non-zero bytes after the last record also indicate a torn write, because later sectors of a write may
      // reach the disk without the first one.
      isTorn = frame.type === 'torn' || !isZero(file, offset, file.length);
      break;
    }
  }
  return { contents: collector, tail: { segments, offset, checksum: checksum ?? 0, isTorn } };
}

/** Rebuilds the contents of the WAL by replaying its records in order. */
class Collector implements WalContents {
  hardState: WalContents['hardState'];
  entries: WireEntry[] = [];
  snapshot: WalContents['snapshot'];
  identity: WalContents['identity'] = null;
  readonly #after: number;

  constructor(after: number) {
    this.#after = after;
  }

  add(record: WalRecord, path: string, offset: number): void {
    if (record.identity !== null) this.identity = record.identity;
    if (record.hardState !== null) this.hardState = record.hardState;
    if (record.snapshot !== null) {
      this.snapshot = record.snapshot;
      this.entries = [];
    }
    for (const entry of record.entries) {
      const last = this.entries.at(-1)?.index ?? this.snapshot?.index;
      if (last !== undefined && entry.index > last + 1) {
        throw new WalDamagedError(path, offset, `gap in the log: entry ${entry.index} follows entry ${last}`);
      }
      const first = this.entries[0]?.index ?? entry.index;
      if (entry.index < first) this.entries = [];
      else if (last !== undefined && entry.index <= last) this.entries.length = entry.index - first;
      // Copy the data, because a slice would keep the whole segment in memory.
      const data = entry.index > this.#after ? keepBytes(entry.data) : EMPTY_BYTES;
      this.entries.push({ term: entry.term, index: entry.index, isConfChange: entry.isConfChange, data });
    }
  }
}
