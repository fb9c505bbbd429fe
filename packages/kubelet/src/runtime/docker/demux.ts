import type { Writable } from 'node:stream';
import { sinkOf, write } from '../sinks.ts';

const HEADER_BYTES = 8;
const STDERR = 2;
const NEWLINE = 10;
/** The length of a timestamp such as `2026-01-01T00:00:00.000000000Z`, plus the space that follows it. */
const TIMESTAMP_BYTES = 31;

export interface DemuxOptions {
  /**
   * Each chunk of Docker's log starts with a timestamp. If a long line spans several chunks, only the first
   * timestamp is kept.
   */
  readonly hasTimestamps?: boolean;
}

/**
 * Splits the engine's multiplexed output into stdout and stderr. Each piece has a header of 8 bytes (stream,
 * three zeroes, length). A slow sink slows the source down.
 */
export function demuxer(
  stdout: Writable | undefined,
  stderr: Writable | undefined,
  { hasTimestamps = false }: DemuxOptions = {},
): Writable {
  let pending: Buffer = Buffer.alloc(0);
  let stream = 0;
  let left = 0;
  let toSkip = 0;
  /** The streams that are in the middle of a line, because their last chunk did not end with a newline. */
  const unended = new Set<number>();
  return sinkOf((chunk) => {
    pending = pending.length === 0 ? chunk : Buffer.concat([pending, chunk]);
    return drain();
  });

  async function drain(): Promise<void> {
    for (;;) {
      if (left === 0) {
        if (pending.length < HEADER_BYTES) return;
        stream = pending[0] ?? 0;
        left = pending.readUInt32BE(4);
        pending = pending.subarray(HEADER_BYTES);
        toSkip = hasTimestamps && unended.has(stream) ? Math.min(left, TIMESTAMP_BYTES) : 0;
      }
      if (pending.length === 0 && left > 0) return;
      const piece = pending.subarray(0, left);
      pending = pending.subarray(piece.length);
      left -= piece.length;
      if (left === 0 && piece.length > 0) {
        if (piece.at(-1) === NEWLINE) unended.delete(stream);
        else unended.add(stream);
      }
      const text = piece.subarray(Math.min(toSkip, piece.length));
      toSkip -= piece.length - text.length;
      const target = stream === STDERR ? stderr : stdout;
      if (target !== undefined && text.length > 0) await write(target, text);
    }
  }
}
