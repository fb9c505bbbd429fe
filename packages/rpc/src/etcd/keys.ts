const encoder = new TextEncoder();

export function bytesOf(text: string): Uint8Array {
  return encoder.encode(text);
}

/** Decodes a key or value as UTF-8. etcd's keys are arbitrary bytes, but Kubernetes uses UTF-8. */
export function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('utf8');
}

/** Pass this as `rangeEnd` to select all keys greater than or equal to `key`. */
export const FROM_KEY: Uint8Array = Uint8Array.of(0);

/**
 * Returns the `rangeEnd` that selects all keys with this prefix, by incrementing the last byte that is below
 * 0xff.
 */
export function prefixEnd(prefix: Uint8Array): Uint8Array {
  for (let i = prefix.length - 1; i >= 0; i--) {
    const byte = prefix[i] ?? 0;
    if (byte < 0xff) {
      // Copy with `Uint8Array.from`, because `prefix` may be a Buffer, and `Buffer.slice` shares memory with
      // the original.
      const end = Uint8Array.from(prefix.subarray(0, i + 1));
      end[i] = byte + 1;
      return end;
    }
  }
  return FROM_KEY;
}
