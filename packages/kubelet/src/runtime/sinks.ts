import { Writable } from 'node:stream';

/**
 * Creates a writable stream that passes each chunk to `take`. If `take` returns a promise, the next chunk
 * waits for it.
 */
export function sinkOf(take: (chunk: Buffer) => Promise<void> | void): Writable {
  return new Writable({
    write(chunk: Buffer, _encoding, done) {
      const taken = take(chunk);
      if (taken === undefined) done();
      else taken.then(() => done(), done);
    },
  });
}

/** Writes a chunk, and resolves when the sink has drained. */
export function write(sink: Writable, piece: Buffer): Promise<void> {
  if (sink.destroyed || sink.write(piece)) return Promise.resolve();
  return new Promise((resolve) => {
    const go = () => {
      sink.off('drain', go);
      sink.off('close', go);
      resolve();
    };
    sink.once('drain', go);
    sink.once('close', go);
  });
}
