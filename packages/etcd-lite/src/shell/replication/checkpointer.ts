import { join } from 'node:path';
import type { Disk, Logger } from '@kubelab/component-base';
import type { Int64 } from '@kubelab/rpc';
import type { SnapshotMetadata } from 'raft-consensus';
import {
  CheckpointDamagedError,
  type CheckpointName,
  CheckpointWriter,
  checkpointFile,
  listCheckpoints,
  readCheckpoint,
} from '../../checkpoint/checkpoint-file.ts';
import { readState, stateRecords } from '../../checkpoint/checkpoint-state.ts';
import type { State } from '../../core/state-machine.ts';
import { metadataFromWire } from '../../transport/message-codec.ts';
import { isDiskFull } from '../../wal/wal.ts';

export interface Restored {
  readonly state: State;
  readonly metadata: SnapshotMetadata;
}

/**
 * The number of checkpoints to keep: the newest, and one as a fallback. A large state gets no fallback,
 * because of the disk space: two checkpoints plus the log since the older one take three times the size of
 * the state.
 */
const KEPT = 2;
const KEPT_OF_LARGE = 1;
const LARGE_BYTES = 8 * 1024 * 1024;

/** Writes checkpoints and deletes old ones. At startup, it finds the newest valid checkpoint. */
export class Checkpointer {
  readonly #disk: Disk;
  readonly #log: Logger;
  readonly folder: string;
  readonly #clusterId: Int64;
  #newest: SnapshotMetadata | undefined;
  #bytes = 0;

  constructor(disk: Disk, folder: string, clusterId: Int64, log: Logger) {
    this.#disk = disk;
    this.folder = folder;
    this.#clusterId = clusterId;
    this.#log = log;
  }

  get newest(): SnapshotMetadata | undefined {
    return this.#newest;
  }
  /** Size of the newest file written or read. */
  get bytes(): number {
    return this.#bytes;
  }

  path(name: CheckpointName): string {
    return join(this.folder, checkpointFile(name));
  }

  /** Reads the newest valid checkpoint. If it is damaged, the one before it is used. */
  async load(): Promise<Restored | undefined> {
    for (const file of await this.#disk.list(this.folder)) {
      if (file.endsWith('.tmp')) await this.#disk.remove(join(this.folder, file));
    }
    for (const name of await listCheckpoints(this.#disk, this.folder)) {
      try {
        return await this.restore(name);
      } catch (err) {
        if (!(err instanceof CheckpointDamagedError)) throw err;
        this.#log.error('checkpoint damaged, trying the previous one', { err });
      }
    }
    return undefined;
  }

  async restore(name: CheckpointName): Promise<Restored> {
    const { header, state } = await readState(readCheckpoint(this.#disk, this.path(name)));
    const metadata = metadataFromWire(header.metadata);
    this.#newest = metadata;
    this.#bytes = await this.#sizeOf(name);
    return { state, metadata };
  }

  async #sizeOf(name: CheckpointName): Promise<number> {
    const file = await this.#disk.open(this.path(name));
    try {
      return await file.size();
    } finally {
      await file.close();
    }
  }

  /** Writes the state that `now` returns. Resolves to the index up to which the log may be deleted. */
  async write(now: () => { readonly state: State; readonly metadata: SnapshotMetadata }): Promise<number> {
    const writer = await CheckpointWriter.create(this.#disk, this.folder, 'writing.tmp');
    const { state, metadata } = now();
    try {
      for (const record of stateRecords(state, metadata, this.#clusterId)) await writer.add(record);
      await writer.publish(metadata);
    } catch (error) {
      if (isDiskFull(error)) await writer.discard();
      throw error;
    }
    // If a newer snapshot was restored while this checkpoint was being written, leave that snapshot recorded
    // as the newest, so that it is not deleted.
    if (metadata.index > (this.#newest?.index ?? 0)) {
      this.#newest = metadata;
      this.#bytes = writer.bytes;
    }
    return this.#prune();
  }

  /** Deletes old checkpoints and returns the index of the oldest one kept. */
  async #prune(): Promise<number> {
    const names = await listCheckpoints(this.#disk, this.folder);
    const kept = this.#bytes > LARGE_BYTES ? KEPT_OF_LARGE : KEPT;
    for (const name of names.slice(kept)) await this.#disk.remove(this.path(name));
    return names.slice(0, kept).at(-1)?.index ?? 0;
  }
}
