import {
  bytesFieldSize,
  numberFieldSize,
  writeBytesField,
  writeFieldHead,
  writeNumberField,
} from '@kubelab/component-base/protobuf';
import type { Init } from '@kubelab/rpc';
import { type WalRecord, type WireEntry, walRecordCodec } from '../wire.ts';
import { FRAME_HEADER_BYTES, type Frame, sealFrame } from './frame.ts';
import { FrameBuffer } from './frame-buffer.ts';

/** Tags of `WalRecord.entries` and of the fields of `Entry`. */
const TAGS = { entries: 0x1a, term: 0x08, index: 0x10, isConfChange: 0x18, data: 0x22 };

/** Builds log frames so that data from clients is copied only once on its way to the disk. */
export class RecordBuffer {
  readonly #buffer = new FrameBuffer();

  /** Encodes a record as a frame. The frame is only valid until the next call. */
  frame(record: Init<WalRecord>, previous: number): Frame {
    const entries = (record.entries ?? []) as readonly WireEntry[];
    const rest = walRecordCodec.encode({ ...record, entries: [] });
    const sizes = entries.map(entrySize);
    const length = sizes.reduce((sum, size) => sum + bytesFieldSize(size), rest.length);
    const frame = this.#buffer.frame(length);
    frame.set(rest, FRAME_HEADER_BYTES);
    let at = FRAME_HEADER_BYTES + rest.length;
    for (const [i, entry] of entries.entries()) {
      at = writeFieldHead(frame, at, TAGS.entries, sizes[i] ?? 0);
      at = writeEntry(frame, at, entry);
    }
    return { bytes: frame, checksum: sealFrame(frame, length, previous) };
  }
}

function entrySize({ term, index, isConfChange, data }: WireEntry): number {
  const flag = isConfChange ? 2 : 0;
  return numberFieldSize(term) + numberFieldSize(index) + flag + bytesFieldSize(data.length);
}

function writeEntry(target: Buffer, offset: number, { term, index, isConfChange, data }: WireEntry): number {
  let at = writeNumberField(target, offset, TAGS.term, term);
  at = writeNumberField(target, at, TAGS.index, index);
  at = writeNumberField(target, at, TAGS.isConfChange, isConfChange ? 1 : 0);
  return writeBytesField(target, at, TAGS.data, data);
}
