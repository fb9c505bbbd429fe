/** Larger pieces get memory of their own. */
const SHARED_BYTES_MAX = 32 * 1024;
const CHUNK_BYTES = 64 * 1024;

// One allocator serves the whole process, as Node's own pool does: no byte is handed out twice.
let chunk = Buffer.alloc(0);
let used = 0;

/**
 * Copies bytes that are kept for a while, as log entries are. Many short-lived copies share one piece of memory,
 * which is freed when the last of them is dropped: this saves a Buffer for each. Node's own pool does not fit,
 * because it mixes them with bytes that are kept for long.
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
