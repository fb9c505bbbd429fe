import { Writable } from 'node:stream';
import { sinkOf, write } from '../../runtime/sinks.ts';

const HEADER_BYTES = 8;

/** Multiplexes stdout (1) and stderr (2) as Docker does, with a header that has the stream number, three zeroes and the length. */
export function muxed(target: Writable, stream: 1 | 2): Writable {
  return sinkOf((chunk) => {
    const header = Buffer.alloc(HEADER_BYTES);
    header[0] = stream;
    header.writeUInt32BE(chunk.length, 4);
    return write(target, Buffer.concat([header, chunk]));
  });
}

/** Passes output on without a header, as for a terminal, and leaves the target open. */
export function plain(target: Writable): Writable {
  return new Writable({ write: (chunk: Buffer, _encoding, done) => void target.write(chunk, () => done()) });
}
