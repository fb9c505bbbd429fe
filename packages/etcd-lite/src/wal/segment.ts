/**
 * The parts of a segment's file name. As in etcd, they are the sequence number and the first index that the
 * segment may contain, both in hexadecimal.
 */
export interface SegmentName {
  readonly sequence: number;
  readonly firstIndex: number;
}

export const SPARE_NAME = 'spare.tmp';

export function segmentFile({ sequence, firstIndex }: SegmentName): string {
  return `${hex16(sequence)}-${hex16(firstIndex)}.wal`;
}

export function parseSegmentFile(file: string): SegmentName | undefined {
  const match = /^([0-9a-f]{16})-([0-9a-f]{16})\.wal$/.exec(file);
  if (match === null) return undefined;
  return { sequence: Number.parseInt(match[1] ?? '', 16), firstIndex: Number.parseInt(match[2] ?? '', 16) };
}

export function hex16(value: number): string {
  return value.toString(16).padStart(16, '0');
}

/** Advice for a member whose files are damaged. */
export const DAMAGE_ADVICE =
  'This member cannot start from this data. If a majority of the other members is healthy, empty its data directory and start it ' +
  'again so that it rejoins the cluster; otherwise restore a backup';

/**
 * The log on disk is damaged in a way that a crash cannot explain. Starting anyway could lose acknowledged
 * writes.
 */
export class WalDamagedError extends Error {
  constructor(path: string, offset: number, why: string) {
    super(`write-ahead log damaged: ${path} at offset ${offset}: ${why}. ${DAMAGE_ADVICE}`);
    this.name = 'WalDamagedError';
  }
}

/**
 * Thrown if the member once had a log, but the whole log is missing. Starting without it would lose the
 * member's acknowledgements and votes.
 */
export class LogMissingError extends Error {
  constructor(folder: string) {
    super(
      `${folder} has no write-ahead log, but this member had one; is --wal-dir the one it was started with? ${DAMAGE_ADVICE}`,
    );
    this.name = 'LogMissingError';
  }
}

/** Thrown if the log starts after a checkpoint, but that checkpoint is missing or damaged. */
export class CheckpointMissingError extends Error {
  constructor(folder: string, index: number) {
    super(
      `no intact checkpoint in ${folder} reaches entry ${index}, after which the log begins. ${DAMAGE_ADVICE}`,
    );
    this.name = 'CheckpointMissingError';
  }
}
