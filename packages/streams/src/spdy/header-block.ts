import { createInflate, type Inflate } from 'node:zlib';
import { harmless } from '@kubelab/component-base/errors';
import { HEADER_DICTIONARY } from './dictionary.ts';
import { SpdyError } from './frames.ts';

export type Headers = Readonly<Record<string, string>>;

const BLOCK_BYTES_MAX = 64 * 1024;
/** The two-byte zlib header for deflate with the default window size and no preset dictionary. */
const ZLIB_HEAD = Buffer.from([0x78, 0x01]);
/**
 * An empty uncompressed deflate block, as written by zlib's sync flush. It makes a decompressor emit all of
 * its pending output.
 */
const FLUSH = Buffer.from([0, 0, 0, 0xff, 0xff]);

/**
 * Encodes SPDY header blocks. All header blocks that a connection sends in one direction form a single zlib
 * stream. The encoder writes only zlib's stored (uncompressed) blocks, because compression would save little
 * on these short headers.
 */
export class HeaderEncoder {
  #isFirst = true;

  encode(headers: Headers): Buffer {
    const entries = Object.entries(headers)
      .flat()
      .map((text) => Buffer.from(text));
    const parts: Buffer[] = [uint32(entries.length / 2)];
    for (const text of entries) parts.push(uint32(text.length), text);
    const block = Buffer.concat(parts);
    if (block.length > 0xffff) throw new SpdyError('headers are too long');
    const lengths = Buffer.alloc(5);
    lengths.writeUInt16LE(block.length, 1);
    lengths.writeUInt16LE(~block.length & 0xffff, 3);
    const head = this.#isFirst ? ZLIB_HEAD : Buffer.alloc(0);
    this.#isFirst = false;
    return Buffer.concat([head, lengths, block, FLUSH]);
  }
}

/** Decodes the other end's zlib stream, block by block in the order of arrival. */
export class HeaderDecoder {
  readonly #inflate: Inflate = createInflate({ dictionary: HEADER_DICTIONARY });

  constructor() {
    this.#inflate.on('error', harmless('the write callback reports the same error'));
  }

  /**
   * Decodes a header block. Names are lowercase, as SPDY requires. If a header has several values, the first
   * is used. Throws SpdyError for an invalid block.
   */
  async decode(block: Buffer): Promise<Headers> {
    const chunks: Buffer[] = [];
    let length = 0;
    const collect = (chunk: Buffer) => {
      chunks.push(chunk);
      length += chunk.length;
      if (length > BLOCK_BYTES_MAX) this.#inflate.destroy(new SpdyError('headers are too long'));
    };
    this.#inflate.on('data', collect);
    try {
      await new Promise<void>((resolve, reject) => {
        this.#inflate.once('close', () => reject(new SpdyError('failed to decompress headers')));
        this.#inflate.write(block, (error) => (error ? reject(new SpdyError(error.message)) : resolve()));
      });
    } finally {
      this.#inflate.off('data', collect);
      this.#inflate.removeAllListeners('close');
    }
    return parseHeaders(Buffer.concat(chunks));
  }

  close(): void {
    this.#inflate.destroy();
  }
}

export function parseHeaders(block: Buffer): Headers {
  const headers: Record<string, string> = Object.create(null) as Record<string, string>;
  let at = 0;
  const number = () => {
    if (at + 4 > block.length) throw new SpdyError('header block is truncated');
    at += 4;
    return block.readUInt32BE(at - 4);
  };
  const text = () => {
    const length = number();
    if (at + length > block.length) throw new SpdyError('header block is truncated');
    at += length;
    return block.toString('utf8', at - length, at);
  };
  for (let left = number(); left > 0; left--) {
    const name = text().toLowerCase();
    headers[name] = text().split('\0')[0] ?? '';
  }
  return headers;
}

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}
