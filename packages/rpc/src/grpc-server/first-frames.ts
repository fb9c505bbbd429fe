/**
 * Repairs the invalid `:authority` header that etcd's Go client sends before version 3.5. Debian's and
 * Ubuntu's `etcdctl` use that client. For calls to a single member, it sends a whole URL, such as
 * `http://10.0.0.1:2379`. Go's servers accept that, but nghttp2 resets the stream before Node sees it.
 *
 * This class replaces the two slashes with dashes in a connection's first headers, before nghttp2 reads them.
 * Dashes are valid there and have the same length, even when Huffman-encoded.
 *
 * Go's gRPC client only sends headers after it has received the server's SETTINGS, which normally come from
 * nghttp2. So this class sends an empty SETTINGS frame itself, and hides the client's acknowledgement from
 * nghttp2. nghttp2 sends its own SETTINGS afterwards. This only applies to clients that start with just an
 * empty SETTINGS frame, as Go's does.
 */
export class FirstFrames {
  /** Everything received since the preface. */
  #frames: Buffer = Buffer.alloc(0);
  #state: 'new' | 'greeted' | 'acknowledged' = 'new';

  /** Decides how to continue, based on the first bytes after the preface. */
  next(piece: Uint8Array): Verdict {
    this.#frames = Buffer.concat([this.#frames, piece]);
    if (this.#state === 'new') {
      if (this.#frames.length < HEAD_BYTES) return { kind: 'wait' };
      const isEmpty = this.#frames.compare(SETTINGS, 0, HEAD_BYTES, 0, HEAD_BYTES) === 0;
      if (!isEmpty || this.#frames.length > HEAD_BYTES) return this.end();
      this.#state = 'greeted';
      return { kind: 'greet', bytes: SETTINGS };
    }
    if (this.#state === 'greeted') {
      const at = offsetOf(this.#frames, isAcknowledgement);
      if (at === undefined)
        return this.#frames.length > HELD_BYTES_MAX ? { kind: 'refuse' } : { kind: 'wait' };
      this.#frames = Buffer.concat([this.#frames.subarray(0, at), this.#frames.subarray(at + HEAD_BYTES)]);
      this.#state = 'acknowledged';
    }
    const isEnough = hasSecond(this.#frames) || this.#frames.length > HELD_BYTES_MAX;
    return isEnough ? this.end() : { kind: 'wait' };
  }

  /** Called on timeout. Returns a verdict based on the bytes received so far. */
  end(): Verdict {
    if (this.#state === 'greeted') return { kind: 'refuse' };
    const at = offsetOf(this.#frames, isHeaders);
    if (at !== undefined) {
      const from = at + HEAD_BYTES;
      repairAuthority(this.#frames.subarray(from, from + this.#frames.readUIntBE(at, 3)));
    }
    return { kind: 'go', bytes: this.#frames };
  }
}

export type Verdict =
  | { readonly kind: 'wait' }
  | { readonly kind: 'refuse' }
  /** Bytes to send to the client first. */
  | { readonly kind: 'greet'; readonly bytes: Uint8Array }
  /** Bytes for nghttp2 to read after the preface. */
  | { readonly kind: 'go'; readonly bytes: Uint8Array };

const HEAD_BYTES = 9;
/**
 * The maximum number of bytes to buffer. A valid client sends less than this before it has read the server's
 * SETTINGS frame.
 */
const HELD_BYTES_MAX = 128 * 1024;
const SETTINGS = Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]);

const HEADERS_TYPE = 1;
const SETTINGS_TYPE = 4;
const ACK = 1;
const END_HEADERS = 4;
const PADDED = 8;
const PRIORITY = 32;

type FrameTest = (type: number, flags: number) => boolean;
const isAcknowledgement: FrameTest = (type, flags) => type === SETTINGS_TYPE && (flags & ACK) !== 0;
const isHeaders: FrameTest = (type, flags) =>
  type === HEADERS_TYPE && (flags & (END_HEADERS | PADDED | PRIORITY)) === END_HEADERS;

/** Returns the offset of the first complete frame that satisfies `test`. */
function offsetOf(frames: Buffer, test: FrameTest): number | undefined {
  for (let at = 0; at + HEAD_BYTES <= frames.length; at += HEAD_BYTES + frames.readUIntBE(at, 3)) {
    const isWhole = at + HEAD_BYTES + frames.readUIntBE(at, 3) <= frames.length;
    if (isWhole && test(frames[at + 3] ?? 0, frames[at + 4] ?? 0)) return at;
  }
  return undefined;
}

/** Reports whether the frame after the client's SETTINGS has been fully received. */
function hasSecond(frames: Buffer): boolean {
  const head = 2 * HEAD_BYTES;
  return frames.length >= head && frames.length >= head + frames.readUIntBE(HEAD_BYTES, 3);
}

/** The first 40 bits of `http://` in HPACK's Huffman code. The code has one more bit, which is 0. */
const HUFFMAN_HTTP = Buffer.from([0x9d, 0x29, 0xae, 0xe3, 0x0c]);
const PLAIN_HTTP = Buffer.from('http://');

/**
 * Rewrites `http://` in `:authority` to `http:--`, in place. This is the connection's first header block, so
 * HPACK's dynamic table is still empty.
 */
function repairAuthority(block: Buffer): void {
  const authority = authorityIn(block);
  if (authority === undefined) return;
  const { value, isHuffman } = authority;
  if (isHuffman) {
    if (!startsWith(value, HUFFMAN_HTTP) || ((value[5] ?? 0x80) & 0x80) !== 0) return;
    value[3] = 0xe2;
    value[4] = 0xcb;
  } else if (startsWith(value, PLAIN_HTTP)) value.write('--', PLAIN_HTTP.length - 2, 'latin1');
}

const startsWith = (value: Buffer, start: Buffer): boolean =>
  value.length > start.length && value.compare(start, 0, start.length, 0, start.length) === 0;

/** The index of `:authority` in HPACK's static table. */
const AUTHORITY = 1;

/** Returns the bytes of the `:authority` header if its value is a literal. */
function authorityIn(block: Buffer): { readonly value: Buffer; readonly isHuffman: boolean } | undefined {
  let at = 0;
  /** Reads an HPACK integer. The upper bits of its first byte hold flags and are ignored (RFC 7541, 5.1). */
  const integer = (bits: number): number => {
    const max = 2 ** bits - 1;
    let value = (block[at++] ?? 0) & max;
    if (value < max) return value;
    for (let factor = 1; at < block.length; factor *= 128) {
      const byte = block[at++] ?? 0;
      value += (byte & 127) * factor;
      if (byte < 128) break;
    }
    return value;
  };
  while (at < block.length) {
    const first = block[at] ?? 0;
    const isIndexed = (first & 0x80) !== 0;
    const isTableSize = (first & 0xe0) === 0x20;
    if (isIndexed || isTableSize) {
      integer(isIndexed ? 7 : 5);
      continue;
    }
    const name = integer((first & 0x40) === 0 ? 4 : 6);
    if (name === 0) {
      const nameLength = integer(7);
      at += nameLength;
    }
    const isHuffman = ((block[at] ?? 0) & 0x80) !== 0;
    const length = integer(7);
    const value = block.subarray(at, at + length);
    if (name === AUTHORITY) return { value, isHuffman };
    at += length;
  }
  return undefined;
}
