/** Reads the Protocol Buffers wire format. Only proto2 messages without groups are supported. */
import { DecodeError, inexactError } from '../schema/decode-error.ts';
import { exactInteger } from './large-integers.ts';

/**
 * The raw value of a field. Integers are signed, because Go writes int32 and int64 as 64-bit two's
 * complement.
 */
export type WireValue = number | Uint8Array;

const VARINT_BYTES_MAX = 10;

/** Calls `onField` for each field of a message. Throws DecodeError if the bytes are invalid or incomplete. */
export function readMessage(bytes: Uint8Array, onField: (number: number, value: WireValue) => void): void {
  let offset = 0;

  function varint(): number {
    const first = bytes[offset];
    if (first !== undefined && first < 0x80) {
      offset += 1;
      return first;
    }
    return longVarint();
  }

  function longVarint(): number {
    let low = 0;
    for (let i = 0; i < VARINT_BYTES_MAX; i++) {
      const byte = bytes[offset + i];
      if (byte === undefined) throw new DecodeError('unexpected EOF');
      if (i < EXACT_BYTES) low += (byte & 0x7f) * 0x80 ** i;
      if (byte >= 0x80) continue;
      const start = offset;
      offset += i + 1;
      return i < EXACT_BYTES ? low : wideVarint(bytes.subarray(start, offset));
    }
    throw new DecodeError('proto: integer overflow');
  }

  function take(length: number): Uint8Array {
    if (length < 0 || offset + length > bytes.length) throw new DecodeError('unexpected EOF');
    offset += length;
    return bytes.subarray(offset - length, offset);
  }

  while (offset < bytes.length) {
    const tag = varint();
    const number = Math.floor(tag / 8);
    if (number <= 0) throw new DecodeError(`proto: illegal tag ${number}`);
    switch (tag % 8) {
      case 0:
        onField(number, varint());
        break;
      case 1:
        onField(number, take(8));
        break;
      case 2:
        onField(number, take(varint()));
        break;
      case 5:
        onField(number, take(4));
        break;
      default:
        throw new DecodeError(`proto: wrong wireType = ${tag % 8} for field ${number}`);
    }
  }
}

/** A varint of up to this many bytes fits into a double without losing precision. */
const EXACT_BYTES = 7;

function wideVarint(bytes: Uint8Array): number {
  let result = 0n;
  for (const [index, byte] of bytes.entries()) result |= BigInt(byte & 0x7f) << BigInt(7 * index);
  const value = exactInteger(BigInt.asIntN(64, result));
  if (typeof value === 'bigint') throw inexactError(value);
  return value;
}
