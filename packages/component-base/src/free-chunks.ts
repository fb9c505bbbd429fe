import { collectGarbage } from './collect-garbage.ts';

const COLLECT_AFTER_BYTES = 1 << 20;

/**
 * A step for `pipeline` that keeps a process small while it streams hundreds of megabytes. The chunks are
 * outside V8's heap, so V8 would let about 80 MB of them accumulate before it collects them.
 */
export async function* freeChunks(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let bytes = 0;
  for await (const chunk of chunks) {
    yield chunk;
    bytes += chunk.length;
    if (bytes < COLLECT_AFTER_BYTES) continue;

    bytes = 0;
    collectGarbage({ type: 'minor' });
  }
}
