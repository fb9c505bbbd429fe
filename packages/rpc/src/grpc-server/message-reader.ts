import { gunzipSync } from 'node:zlib';
import { RpcError, StatusCode } from '../status.ts';

/** Each message is preceded by a flag (1 byte) and its length (4 bytes). */
export const PREFIX_BYTES = 5;
const FLAG_COMPRESSED = 1;
const HELD_BYTES_MIN = 1024;
const NOTHING: Buffer = Buffer.alloc(0);

/** Frames a message for an HTTP/2 body: a zero flag (uncompressed), the length, and the bytes. */
export function frameOf(message: Uint8Array): Buffer {
  const frame = Buffer.allocUnsafe(PREFIX_BYTES + message.length);
  frame[0] = 0;
  frame.writeUInt32BE(message.length, 1);
  frame.set(message, PREFIX_BYTES);
  return frame;
}

export interface MessageReceiver {
  /** Called with each message. `bytes` may be a slice of a larger buffer. */
  message(bytes: Uint8Array): void;
}

/**
 * Splits a body, which arrives in chunks of any size, into messages. Errors are gRPC statuses with grpc-go's
 * error messages. The reader cannot be used after an error.
 */
export class MessageReader {
  readonly #bytesMax: number;
  /** The value of the header `grpc-encoding`; only `gzip` is supported. */
  readonly #encoding: string | undefined;
  /** The start of an incomplete message, kept in a single buffer regardless of how small the chunks are. */
  #held = NOTHING;
  #heldBytes = 0;
  /**
   * The full size of the message being received, including its prefix. It is 0 until the whole prefix has
   * arrived.
   */
  #wantedBytes = 0;

  constructor(bytesMax: number, encoding: string | undefined) {
    this.#bytesMax = bytesMax;
    this.#encoding = encoding === 'identity' ? undefined : encoding;
  }

  /** Reports whether an incomplete message is buffered. */
  get isPartial(): boolean {
    return this.#heldBytes > 0;
  }

  /** Adds a chunk of the stream, and passes every message that is now complete to `receiver`. */
  push(piece: Buffer, receiver: MessageReceiver): void {
    let rest = piece;
    if (this.#heldBytes > 0) {
      this.#hold(piece);
      if (this.#heldBytes < this.#wantedBytes) return;
      rest = this.#held.subarray(0, this.#heldBytes);
      this.#held = NOTHING;
      this.#heldBytes = 0;
      this.#wantedBytes = 0;
    }
    let at = 0;
    while (rest.length - at >= PREFIX_BYTES) {
      const length = rest.readUInt32BE(at + 1);
      if (length > this.#bytesMax) throw tooLarge(length, this.#bytesMax);
      const end = at + PREFIX_BYTES + length;
      if (end > rest.length) {
        this.#wantedBytes = end - at;
        break;
      }
      receiver.message(this.#plain(rest[at] ?? 0, rest.subarray(at + PREFIX_BYTES, end)));
      at = end;
    }
    if (at < rest.length) this.#hold(rest.subarray(at));
  }

  /**
   * Buffers part of an incomplete message. The buffer grows only as data arrives, so a client cannot force a
   * large allocation just by sending a large length prefix.
   */
  #hold(piece: Buffer): void {
    const bytes = this.#heldBytes + piece.length;
    if (bytes > this.#held.length) {
      const roomMax = Math.max(this.#wantedBytes, bytes);
      const grown = Buffer.allocUnsafe(Math.min(roomMax, Math.max(HELD_BYTES_MIN, 2 * bytes)));
      this.#held.copy(grown, 0, 0, this.#heldBytes);
      this.#held = grown;
    }
    piece.copy(this.#held, this.#heldBytes);
    this.#heldBytes = bytes;
  }

  #plain(flag: number, payload: Buffer): Uint8Array {
    if (flag === 0) return payload;
    if (flag !== FLAG_COMPRESSED) {
      throw new RpcError(StatusCode.INTERNAL, `grpc: received unexpected payload format ${flag}`);
    }
    if (this.#encoding === undefined) {
      const text = 'grpc: compressed flag set with identity or empty encoding';
      throw new RpcError(StatusCode.INTERNAL, text);
    }
    try {
      return gunzipSync(payload, { maxOutputLength: this.#bytesMax });
    } catch (error) {
      if (error instanceof RangeError) throw tooLarge(this.#bytesMax + 1, this.#bytesMax);
      const text = `grpc: failed to decompress the received message: ${String(error)}`;
      throw new RpcError(StatusCode.INTERNAL, text);
    }
  }
}

function tooLarge(bytes: number, bytesMax: number): RpcError {
  const text = `grpc: received message larger than max (${bytes} vs. ${bytesMax})`;
  return new RpcError(StatusCode.RESOURCE_EXHAUSTED, text);
}
