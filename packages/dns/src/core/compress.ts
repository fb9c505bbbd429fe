const HEADER_BYTES = 12;
const POINTER = 0xc000;
/** A pointer has 14 bits for its offset (RFC 1035 §4.1.4). */
const PLACES_MAX = 0x3fff;

/**
 * Applies DNS name compression to a message, because `dns-packet` writes each name in full. In each owner name, a suffix that appeared
 * earlier is replaced with a pointer. Twenty addresses for one name then fit into a 512-byte datagram. Names in record data are not
 * compressed.
 */
export function compressNames(message: Uint8Array): Uint8Array {
  const view = new DataView(message.buffer, message.byteOffset, message.byteLength);
  const out = new Uint8Array(message.length);
  out.set(message.subarray(0, HEADER_BYTES));
  const places = new Map<string, number>();
  let read = HEADER_BYTES;
  let written = HEADER_BYTES;

  const copy = (length: number) => {
    out.set(message.subarray(read, read + length), written);
    read += length;
    written += length;
  };
  const copyName = () => {
    while (message[read] !== 0) {
      // Labels are compared as bytes, so a name in a different letter case just stays uncompressed.
      const ending = nameKey(message, read);
      const place = places.get(ending.key);
      if (place !== undefined) {
        out[written] = (POINTER | place) >> 8;
        out[written + 1] = place & 0xff;
        written += 2;
        read = ending.next;
        return;
      }
      if (written <= PLACES_MAX) places.set(ending.key, written);
      copy(1 + (message[read] ?? 0));
    }
    copy(1);
  };

  for (let left = view.getUint16(4); left > 0; left--) {
    copyName();
    copy(4);
  }
  for (let left = view.getUint16(6) + view.getUint16(8) + view.getUint16(10); left > 0; left--) {
    copyName();
    copy(10 + view.getUint16(read + 8));
  }
  return out.subarray(0, written);
}

/** Reads a DNS name from offset `start` to its end. Returns its labels as one string, and the offset that follows the name. */
function nameKey(message: Uint8Array, start: number): { key: string; next: number } {
  let next = start;
  while ((message[next] ?? 0) !== 0) next += 1 + (message[next] ?? 0);
  return { key: Buffer.from(message.subarray(start, next)).toString('latin1'), next: next + 1 };
}
