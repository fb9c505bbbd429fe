import { join } from 'node:path';
import type { Disk, DiskFile } from '@kubelab/component-base';
import {
  bytesFieldSize,
  numberFieldSize,
  writeFieldHead,
  writeNumberField,
} from '@kubelab/component-base/protobuf';
import { asBuffer, type Init } from '@kubelab/rpc';
import type { KeyVersion } from '../core/mvcc/key-version.ts';
import {
  encodeFrame,
  FRAME_HEADER_BYTES,
  type Frame,
  frameAt,
  frameLength,
  sealFrame,
} from '../wal/frame.ts';
import { FrameBuffer } from '../wal/frame-buffer.ts';
import { hex16 } from '../wal/segment.ts';
import { type CheckpointRecord, checkpointRecordCodec } from '../wire.ts';

/** A record to write: key versions in the store's own encoding, or any other part of the state. */
export type StateRecord =
  | { readonly versions: readonly KeyVersion[] }
  | (Init<Omit<CheckpointRecord, 'versions'>> & { readonly versions?: undefined });

/** Thrown when a checkpoint file is corrupt or incomplete. */
export class CheckpointDamagedError extends Error {
  constructor(path: string, offset: number, why: string) {
    super(`checkpoint damaged: ${path} at offset ${offset}: ${why}`);
    this.name = 'CheckpointDamagedError';
  }
}

export interface CheckpointName {
  readonly index: number;
  readonly term: number;
}

export function checkpointFile({ index, term }: CheckpointName): string {
  return `${hex16(index)}-${hex16(term)}.ckpt`;
}

export function parseCheckpointFile(file: string): CheckpointName | undefined {
  const match = /^([0-9a-f]{16})-([0-9a-f]{16})\.ckpt$/.exec(file);
  if (match === null) return undefined;
  return { index: Number.parseInt(match[1] ?? '', 16), term: Number.parseInt(match[2] ?? '', 16) };
}

/** Lists the checkpoints in the folder, newest first. */
export async function listCheckpoints(disk: Disk, folder: string): Promise<CheckpointName[]> {
  return (await disk.list(folder))
    .map(parseCheckpointFile)
    .filter((name) => name !== undefined)
    .sort((a, b) => b.index - a.index || b.term - a.term);
}

/**
 * How many bytes to write between syncs. With a larger value, data would pile up in the page cache and delay
 * the small writes to the WAL.
 */
const SYNCED_AT_ONCE_BYTES = 4 * 1024 * 1024;

/** Writes records to a temporary file, which `publish` then durably installs as the checkpoint. */
export class CheckpointWriter {
  readonly #disk: Disk;
  readonly #folder: string;
  readonly #path: string;
  readonly #file: DiskFile;
  readonly #buffer = new FrameBuffer();
  #offset = 0;
  #synced = 0;
  #checksum = 0;

  private constructor(disk: Disk, folder: string, path: string, file: DiskFile) {
    this.#disk = disk;
    this.#folder = folder;
    this.#path = path;
    this.#file = file;
  }

  static async create(disk: Disk, folder: string, temporaryName: string): Promise<CheckpointWriter> {
    await disk.makeFolder(folder);
    const path = join(folder, temporaryName);
    return new CheckpointWriter(disk, folder, path, await disk.open(path, { create: true, truncate: true }));
  }

  get bytes(): number {
    return this.#offset;
  }

  async add(record: StateRecord): Promise<void> {
    const { bytes, checksum } =
      record.versions === undefined
        ? encodeFrame(checkpointRecordCodec.encode(record), this.#checksum)
        : versionsFrame(this.#buffer, record.versions, this.#checksum);
    this.#checksum = checksum;
    await this.addRaw(bytes);
  }

  /** Appends a chunk of a checkpoint file that another member wrote. */
  async addRaw(bytes: Uint8Array): Promise<void> {
    await this.#file.write(this.#offset, bytes);
    this.#offset += bytes.length;
    if (this.#offset - this.#synced < SYNCED_AT_ONCE_BYTES) return undefined;
    this.#synced = this.#offset;
    return this.#file.sync();
  }

  /** Throws `CheckpointDamagedError` unless all records, including the end record, are valid. */
  async verify(): Promise<void> {
    const records = readCheckpoint(this.#disk, this.#path);
    while ((await records.next()).done !== true);
  }

  async publish(name: CheckpointName): Promise<void> {
    await this.#file.sync();
    await this.#file.close();
    await this.#disk.rename(this.#path, join(this.#folder, checkpointFile(name)));
    await this.#disk.syncFolder(this.#folder);
  }

  async discard(): Promise<void> {
    await this.#file.close();
    await this.#disk.remove(this.#path);
  }
}

/**
 * Reads a checkpoint record by record. Each record gets its own buffer, and its byte fields are slices of
 * that buffer. Throws `CheckpointDamagedError`, also if the end record is missing.
 */
export async function* readCheckpoint(
  disk: Disk,
  path: string,
): AsyncGenerator<{ readonly record: CheckpointRecord; readonly memory: Buffer }> {
  const file = await disk.open(path);
  try {
    const size = await file.size();
    let checksum = 0;
    let isEnded = false;
    let header = asBuffer(await file.read(0, FRAME_HEADER_BYTES));
    for (let offset = 0; offset < size;) {
      if (isEnded) throw new CheckpointDamagedError(path, offset, 'unexpected data after the end record');
      const length = header.length === FRAME_HEADER_BYTES ? frameLength(header.readUInt32LE(4)) : 0;
      if (length === 0 || offset + length > size)
        throw new CheckpointDamagedError(path, offset, 'the file is truncated');
      // Also read the next record's header, because an extra read costs more than a few extra bytes.
      const bytes = asBuffer(await file.read(offset, length + FRAME_HEADER_BYTES));
      header = bytes.subarray(length);
      const memory = bytes.subarray(0, length);
      const frame = frameAt(memory, 0, checksum);
      if (frame.type !== 'record')
        throw new CheckpointDamagedError(path, offset, 'the checksum does not match');
      const record = checkpointRecordCodec.decode(frame.payload);
      isEnded = record.end !== null;
      yield { record, memory };
      ({ checksum } = frame);
      offset += length;
    }
    if (!isEnded) throw new CheckpointDamagedError(path, size, 'the end record is missing');
  } finally {
    await file.close();
  }
}

/** Tags of `CheckpointRecord.versions` and of the fields of `StoredVersion`. */
const TAGS = { versions: 0x12, kv: 0x0a, sub: 0x10 };

/** Creates a record with these versions, copied from the slabs that hold them. */
function versionsFrame(buffer: FrameBuffer, versions: readonly KeyVersion[], previous: number): Frame {
  const length = versions.reduce((sum, version) => sum + bytesFieldSize(storedSize(version)), 0);
  const bytes = buffer.frame(length);
  let at = FRAME_HEADER_BYTES;
  for (const version of versions) {
    at = writeFieldHead(bytes, at, TAGS.versions, storedSize(version));
    at = writeFieldHead(bytes, at, TAGS.kv, version.wireLength);
    version.copyWire(bytes, at);
    at = writeNumberField(bytes, at + version.wireLength, TAGS.sub, version.sub);
  }
  return { bytes, checksum: sealFrame(bytes, length, previous) };
}

function storedSize({ wireLength, sub }: KeyVersion): number {
  return bytesFieldSize(wireLength) + numberFieldSize(sub);
}
