/**
 * Encodes and decodes SPDY/3.1 frames (draft-mbelshe-httpbis-spdy-00, plus the session-level flow control of
 * version 3.1). Only the parts that Kubernetes uses are supported. This module does not compress or
 * decompress header blocks.
 */
export type Frame =
  | { readonly type: 'data'; readonly streamId: number; readonly payload: Buffer; readonly isLast: boolean }
  | {
      readonly type: 'syn-stream' | 'syn-reply' | 'headers';
      readonly streamId: number;
      readonly headerBlock: Buffer;
      readonly isLast: boolean;
    }
  | { readonly type: 'rst-stream'; readonly streamId: number; readonly status: number }
  | { readonly type: 'settings'; readonly values: ReadonlyMap<number, number> }
  | { readonly type: 'ping'; readonly id: number }
  | { readonly type: 'goaway' }
  | { readonly type: 'window-update'; readonly streamId: number; readonly bytes: number };

/** Thrown if the other end violates SPDY/3.1, which makes the connection unusable. */
export class SpdyError extends Error {
  override readonly name = 'SpdyError';
}

export const RST = { protocolError: 1, refusedStream: 3, cancel: 5 } as const;
export const SETTING_INITIAL_WINDOW = 7;

const VERSION = 3;
const TYPE = {
  synStream: 1,
  synReply: 2,
  rstStream: 3,
  settings: 4,
  ping: 6,
  goaway: 7,
  headers: 8,
  windowUpdate: 9,
} as const;
const FLAG_FIN = 1;
const HEAD_BYTES = 8;
const ID_MASK = 0x7fffffff;
/** Real header blocks are very small, so a longer control frame is an attack or an error. */
const CONTROL_BYTES_MAX = 64 * 1024;
export const PAYLOAD_BYTES_MAX = 32 * 1024;

/**
 * Splits a byte stream into frames. Data frames may be passed on in pieces as they arrive; control frames are
 * always complete.
 */
export class FrameReader {
  #pending: Buffer = Buffer.alloc(0);
  #data: { readonly streamId: number; readonly isLast: boolean; left: number } | undefined;

  /** Consumes a chunk and yields the frames that are now complete. Throws SpdyError for invalid data. */
  *push(chunk: Buffer): Generator<Frame> {
    this.#pending = this.#pending.length === 0 ? chunk : Buffer.concat([this.#pending, chunk]);
    for (;;) {
      const frame = this.#data === undefined ? this.#next() : this.#piece(this.#data);
      if (frame === 'more') return;
      if (frame !== undefined) yield frame;
    }
  }

  #piece(data: { readonly streamId: number; readonly isLast: boolean; left: number }): Frame | 'more' {
    if (this.#pending.length === 0 && data.left > 0) return 'more';
    const payload = this.#take(Math.min(data.left, this.#pending.length));
    data.left -= payload.length;
    if (data.left === 0) this.#data = undefined;
    return { type: 'data', streamId: data.streamId, payload, isLast: data.isLast && data.left === 0 };
  }

  /**
   * Parses the next frame. Returns `'more'` if more bytes are needed, and undefined if there is nothing to
   * pass on.
   */
  #next(): Frame | 'more' | undefined {
    if (this.#pending.length < HEAD_BYTES) return 'more';
    const first = this.#pending.readUInt32BE(0);
    const flags = this.#pending.readUInt8(4);
    const length = this.#pending.readUIntBE(5, 3);
    if (first >>> 31 === 0) {
      this.#take(HEAD_BYTES);
      this.#data = { streamId: first, isLast: (flags & FLAG_FIN) !== 0, left: length };
      return undefined;
    }
    const version = (first >>> 16) & 0x7fff;
    if (version !== VERSION) throw new SpdyError(`unsupported SPDY version ${version}, expected ${VERSION}`);
    if (length > CONTROL_BYTES_MAX) throw new SpdyError(`control frame is too large: ${length} bytes`);
    if (this.#pending.length < HEAD_BYTES + length) return 'more';
    const body = this.#take(HEAD_BYTES + length).subarray(HEAD_BYTES);
    return controlFrame(first & 0xffff, (flags & FLAG_FIN) !== 0, body);
  }

  #take(bytes: number): Buffer {
    const taken = this.#pending.subarray(0, bytes);
    this.#pending = this.#pending.subarray(bytes);
    return taken;
  }
}

function controlFrame(type: number, isLast: boolean, body: Buffer): Frame | undefined {
  switch (type) {
    case TYPE.synStream:
      return { type: 'syn-stream', streamId: word(body, 0), headerBlock: body.subarray(10), isLast };
    case TYPE.synReply:
      return { type: 'syn-reply', streamId: word(body, 0), headerBlock: body.subarray(4), isLast };
    case TYPE.headers:
      return { type: 'headers', streamId: word(body, 0), headerBlock: body.subarray(4), isLast };
    case TYPE.rstStream:
      return { type: 'rst-stream', streamId: word(body, 0), status: word(body, 4) };
    case TYPE.ping:
      return { type: 'ping', id: word(body, 0, 0xffffffff) };
    case TYPE.goaway:
      return { type: 'goaway' };
    case TYPE.windowUpdate:
      return { type: 'window-update', streamId: word(body, 0), bytes: word(body, 4) };
    case TYPE.settings:
      return { type: 'settings', values: settingsOf(body) };
    default:
      return undefined; // According to the specification, unknown frames are ignored.
  }
}

function word(body: Buffer, offset: number, mask = ID_MASK): number {
  if (body.length < offset + 4) throw new SpdyError('control frame is too short');
  return (body.readUInt32BE(offset) & mask) >>> 0;
}

function settingsOf(body: Buffer): Map<number, number> {
  const values = new Map<number, number>();
  const count = word(body, 0);
  if (body.length < 4 + count * 8) throw new SpdyError('SETTINGS frame is too short');
  for (let at = 4; at < 4 + count * 8; at += 8) values.set(word(body, at, 0xffffff), word(body, at + 4));
  return values;
}

export function dataFrame(streamId: number, payload: Uint8Array, isLast = false): Buffer {
  const head = Buffer.alloc(HEAD_BYTES);
  head.writeUInt32BE(streamId, 0);
  head.writeUInt8(isLast ? FLAG_FIN : 0, 4);
  head.writeUIntBE(payload.length, 5, 3);
  return Buffer.concat([head, payload]);
}

function control(type: number, words: readonly number[], rest: Uint8Array = Buffer.alloc(0)): Buffer {
  const head = Buffer.alloc(HEAD_BYTES + words.length * 4);
  head.writeUInt16BE(0x8000 | VERSION, 0);
  head.writeUInt16BE(type, 2);
  head.writeUIntBE(words.length * 4 + rest.length, 5, 3);
  for (const [index, value] of words.entries()) head.writeUInt32BE(value, HEAD_BYTES + index * 4);
  return Buffer.concat([head, rest]);
}

export function synStreamFrame(streamId: number, headerBlock: Buffer): Buffer {
  // There is no associated stream; priority and slot are zero.
  return control(TYPE.synStream, [streamId, 0], Buffer.concat([Buffer.alloc(2), headerBlock]));
}
export function synReplyFrame(streamId: number, headerBlock: Buffer): Buffer {
  return control(TYPE.synReply, [streamId], headerBlock);
}
export function rstStreamFrame(streamId: number, status: number): Buffer {
  return control(TYPE.rstStream, [streamId, status]);
}
export function pingFrame(id: number): Buffer {
  return control(TYPE.ping, [id]);
}
export function goawayFrame(lastStreamId: number): Buffer {
  return control(TYPE.goaway, [lastStreamId, 0]);
}
export function windowUpdateFrame(streamId: number, bytes: number): Buffer {
  return control(TYPE.windowUpdate, [streamId, bytes]);
}
export function initialWindowFrame(bytes: number): Buffer {
  return control(TYPE.settings, [1, SETTING_INITIAL_WINDOW, bytes]);
}
