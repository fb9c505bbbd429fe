/** Larger copies get their own buffer. */
const SHARED_BYTES_MAX = 32 * 1024;
const CHUNK_BYTES = 64 * 1024;

// The whole process shares one chunk, like Node's own buffer pool. No byte is handed out twice.
let chunk = Buffer.alloc(0);
let used = 0;

/**
 * Copies short-lived bytes, such as log entries. Many copies share one chunk, which avoids an allocation for each and is freed with the
 * last of them. Node's own pool is unsuitable, because it would mix them with long-lived bytes.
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
