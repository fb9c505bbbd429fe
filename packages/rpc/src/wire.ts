import protobuf from 'protobufjs';

/**
 * A decoded 64-bit integer: a number if it is a safe integer, and a bigint otherwise. Each value has only one
 * representation, so it can be compared with `===` and used as a Map key. Revisions and indexes are always
 * safe integers, but etcd's random IDs can be larger.
 */
export type Int64 = number | bigint;

export const EMPTY_BYTES: Uint8Array = Buffer.alloc(0);

/**
 * Converts a 64-bit value to its canonical form: a number if it is a safe integer, and a bigint otherwise
 * (RPC-1).
 */
export function int64(value: bigint): Int64 {
  return value >= MIN_SAFE && value <= MAX_SAFE ? Number(value) : value;
}

const MAX_SAFE = BigInt(Number.MAX_SAFE_INTEGER);
const MIN_SAFE = BigInt(Number.MIN_SAFE_INTEGER);
const TWO_28 = 2 ** 28;
const TWO_32 = 2 ** 32;

/** Reads `bytes` as slices of the message (no copy) and 64-bit integers as `Int64`. */
class WireReader extends protobuf.BufferReader {
  override discardUnknown = true;
}

// protobufjs declares `int64` and `uint64` as returning Long, but its generated decoders work with any return
// type.
const readers = WireReader.prototype as unknown as { int64(): Int64; uint64(): Int64 };

readers.uint64 = function readUint64(this: WireReader): Int64 {
  const { buf } = this;
  let at = this.pos;
  let low = 0;
  let high = 0;
  for (let i = 0; i < 10; i++) {
    if (at >= this.len) throw new RangeError('varint extends beyond the end of the message');
    const byte = buf[at++] ?? 0;
    if (i < 4) low += (byte & 0x7f) * 2 ** (7 * i);
    else high += (byte & 0x7f) * 2 ** (7 * (i - 4));
    if (byte < 0x80) {
      this.pos = at;
      if (i < 7) return high * TWO_28 + low;
      return int64(BigInt.asUintN(64, (BigInt(high) << 28n) | BigInt(low)));
    }
  }
  throw new RangeError('varint longer than ten bytes');
};

readers.int64 = function readInt64(this: WireReader): Int64 {
  const value = readers.uint64.call(this);
  return typeof value === 'number' ? value : int64(BigInt.asIntN(64, value));
};

const writers = protobuf.BufferWriter.prototype;

class WireWriter extends protobuf.BufferWriter {
  declare buf: Buffer;

  /** Reserves room for `length` more bytes. protobufjs' method for that has no type declaration. */
  reserve(length: number): void {
    (this as unknown as { _reserve(length: number): void })._reserve(length);
  }
}

// The protobufjs typings say that these methods take a Long, but the generated encoders pass them the field's
// value unchanged.
const longWriters = WireWriter.prototype as unknown as {
  int64(value: Int64): WireWriter;
  uint64(value: Int64): WireWriter;
};

longWriters.uint64 = longWriters.int64 = function writeInt64(this: WireWriter, value: Int64): WireWriter {
  if (typeof value === 'number') {
    if (!Number.isSafeInteger(value)) throw new RangeError(`not a safe integer: ${value}`);
    if (value >= 0 && value < TWO_32) this.uint32(value);
    else writers.int64.call(this, value);
    return this;
  }
  const bits = BigInt.asUintN(64, value);
  const long = { low: Number(bits & 0xffffffffn) | 0, high: Number(bits >> 32n) | 0, unsigned: true };
  writers.uint64.call(this, long);
  return this;
};

/**
 * A process-wide writer, so that each message does not have to grow a new buffer. Sharing it is safe, because
 * encoding is synchronous.
 */
let writer = new WireWriter();
const WRITER_BYTES_MAX = 2 * 1024 * 1024;

/**
 * A pre-encoded message. Encoders copy its bytes instead of writing its fields, which is several times
 * faster. Its type must first be registered with `acceptWireForm`.
 */
export abstract class WireForm {
  abstract readonly wireLength: number;
  abstract copyWire(target: Uint8Array, at: number): void;
}

/**
 * Patches the encoder of this type so that it also accepts already encoded messages (`WireForm`), including
 * ones nested in other messages.
 */
export function acceptWireForm(type: protobuf.Type): void {
  const encode = type.setup().encode.bind(type);
  type.encode = (message, into) => {
    if (!(message instanceof WireForm) || into === undefined) return encode(message, into);
    const { wireLength } = message;
    const target = into as WireWriter;
    target.reserve(wireLength);
    message.copyWire(target.buf, target.pos);
    target.pos += wireLength;
    return into;
  };
}

/**
 * The codec of one message type. `decode` fills in every field (zero, empty, or `null` for an absent
 * message). In `encode`, all fields are optional.
 */
export interface Codec<T> {
  readonly name: string;
  readonly encode: (message: Init<T>) => Buffer;
  /**
   * Encodes a message together with its gRPC prefix (a zero flag byte and the length). This avoids the copy
   * that adding the prefix afterwards would need.
   */
  readonly encodeFrame: (message: Init<T>) => Buffer;
  readonly decode: (bytes: Uint8Array) => T;
}

/** A message to encode: any field may be left out, at any depth. */
export type Init<T> = T extends Uint8Array | bigint | number | string | boolean | null | undefined
  ? T
  : T extends readonly (infer U)[]
    ? readonly Init<U>[]
    : { readonly [K in keyof T]?: Init<T[K]> | undefined };

/** Each gRPC message is preceded by a flag (1 byte) and its length (4 bytes). */
export const FRAME_PREFIX_BYTES = 5;

export function codecOf<T>(type: protobuf.Type): Codec<T> {
  const encodeFrom = (start: number, message: Init<T>): Buffer => {
    writer.pos = start;
    writer.states = null;
    const bytes = asBuffer(type.encode(message as Readonly<Record<string, unknown>>, writer).finish());
    if (writer.buf.length > WRITER_BYTES_MAX) writer = new WireWriter();
    return bytes;
  };
  return {
    name: type.fullName.slice(1),
    encode: (message) => encodeFrom(0, message),
    encodeFrame: (message) => {
      const frame = encodeFrom(FRAME_PREFIX_BYTES, message);
      frame[0] = 0;
      frame.writeUInt32BE(frame.length - FRAME_PREFIX_BYTES, 1);
      return frame;
    },
    // The cast is safe, because the generated decoder fills in exactly the fields of the interface T.
    decode: (bytes) => type.decode(new WireReader(asBuffer(bytes))) as unknown as T,
  };
}

/**
 * Overrides protobufjs' defaults: 0 instead of a `Long` zero, and an empty buffer instead of an empty array.
 */
export function useWireDefaults(type: protobuf.Type): void {
  const prototype = type.ctor.prototype as Record<string, unknown>;
  for (const field of type.fieldsArray) {
    field.resolve();
    if (field.repeated || field.map) continue;
    if (field.type === 'bytes') prototype[field.name] = EMPTY_BYTES;
    else if (LONG_TYPES.has(field.type)) prototype[field.name] = 0;
  }
}

const LONG_TYPES = new Set(['int64', 'uint64']);

export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
