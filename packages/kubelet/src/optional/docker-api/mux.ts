import { Writable } from 'node:stream';
import { sinkOf, write } from '../../runtime/sinks.ts';

const HEADER_BYTES = 8;

/**
 * Multiplexes stdout (1) and stderr (2) as Docker does, with a header that has the stream number, three
 * zeroes and the length.
 */
export function muxed(target: Writable, stream: 1 | 2): Writable {
  return sinkOf((chunk) => {
    const header = Buffer.alloc(HEADER_BYTES);
    header[0] = stream;
    header.writeUInt32BE(chunk.length, 4);
    return write(target, Buffer.concat([header, chunk]));
  });
}

/** Forwards output without a stream header, as Docker does for a terminal. Does not close the target. */
export function plain(target: Writable): Writable {
  return new Writable({ write: (chunk: Buffer, _encoding, done) => void target.write(chunk, () => done()) });
}
