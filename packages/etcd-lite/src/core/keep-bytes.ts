/** The size limit for a copy in the shared chunk. A larger copy gets its own buffer. */
const SHARED_BYTES_MAX = 32 * 1024;
const CHUNK_BYTES = 64 * 1024;

// The whole process shares one chunk, like Node's own buffer pool. No byte is handed out twice.
let chunk = Buffer.alloc(0);
let used = 0;

/**
 * Copies short-lived bytes, such as log entries, into a shared chunk to avoid an allocation per copy. A chunk
 * is freed once none of its copies is in use. Node's own buffer pool is unsuitable, because it would mix
 * these copies with long-lived data.
 */
export function keepBytes(bytes: Uint8Array): Uint8Array {
  const { length } = bytes;
  if (length > SHARED_BYTES_MAX) {
    const own = Buffer.allocUnsafeSlow(length);
    own.set(bytes);
    return own;
  }
  if (used + length > chunk.length) {
    chunk = Buffer.allocUnsafeSlow(CHUNK_BYTES);
    used = 0;
  }
  const kept = chunk.subarray(used, used + length);
  kept.set(bytes);
  used += length;
  return kept;
}
