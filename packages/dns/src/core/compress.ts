import { POINTER } from './names.ts';
import { FIELDS_BYTES, HEADER_BYTES, namesInData } from './records.ts';

/** A pointer has 14 bits for its offset (RFC 1035 §4.1.4). */
const PLACES_MAX = 0x3fff;
/**
 * Only the types of RFC 1035 may have compressed names in their data (RFC 3597 §4). The last of these is MX.
 */
const COMPRESSED_TYPE_MAX = 15;

/**
 * Applies DNS name compression to a message whose names are written in full: a suffix that appeared earlier
 * is replaced with a pointer. Twenty addresses, or a long chain of CNAMEs, then fit into a 512-byte datagram.
 */
export function compressNames(message: Buffer): Uint8Array {
  const out = Buffer.alloc(message.length);
  const places = new Map<string, number>();
  let read = 0;
  let written = 0;

  const copy = (length: number) => {
    message.copy(out, written, read, read + length);
    read += length;
    written += length;
  };
  const copyName = (mayPoint = true) => {
    let end = read;
    while (message.readUInt8(end) !== 0) end += 1 + message.readUInt8(end);
    while (read < end) {
      // Labels are compared as bytes, so a name in a different letter case just stays uncompressed.
      const ending = message.toString('latin1', read, end);
      const place = places.get(ending);
      if (place !== undefined && mayPoint) {
        written = out.writeUInt16BE(POINTER | place, written);
        read = end + 1;
        return;
      }
      if (written <= PLACES_MAX) places.set(ending, written);
      copy(1 + message.readUInt8(read));
    }
    copy(1);
  };
  const copyRecord = () => {
    copyName();
    const [offset, count] = namesInData(message, read);
    const mayPoint = message.readUInt16BE(read) <= COMPRESSED_TYPE_MAX;
    const end = read + FIELDS_BYTES + message.readUInt16BE(read + 8);
    const data = written + FIELDS_BYTES;

    copy(FIELDS_BYTES + offset);
    for (let left = count; left > 0; left--) copyName(mayPoint);
    copy(end - read);
    out.writeUInt16BE(written - data, data - 2);
  };

  copy(HEADER_BYTES);
  for (let left = message.readUInt16BE(4); left > 0; left--) {
    copyName();
    copy(4);
  }
  while (read < message.length) copyRecord();
  return out.subarray(0, written);
}
