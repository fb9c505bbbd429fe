/**
 * Compresses a response that is written in pieces. Each piece is compressed on its own, in a form that can be
 * appended to the earlier ones. So an open watch holds no compressor, which would take 256 KiB.
 */
import { promisify } from 'node:util';
import { constants, crc32, deflateRaw } from 'node:zlib';

const HEADER = Buffer.of(0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff);
const OPTIONS = { level: 1, finishFlush: constants.Z_SYNC_FLUSH, chunkSize: 64 * 1024 };
/** Smaller pieces, such as single watch events, are sent as they are, to keep many watches cheap. */
const COMPRESSED_BYTES_MIN = 32 * 1024;

const deflate = promisify(deflateRaw);

/** The format is that of RFC 1952: a header, deflate blocks, and a checksum and length. */
export class Gzip {
  #header: Buffer[] = [HEADER];
  #checksum = 0;
  #length = 0;

  async encode(piece: Uint8Array): Promise<Buffer> {
    this.#checksum = crc32(piece, this.#checksum);
    this.#length += piece.length;
    // Every piece ends with an empty block, because Go's decoder holds back its output until it reads one.
    const blocks =
      piece.length < COMPRESSED_BYTES_MIN
        ? [storedBlock(piece.length), piece, storedBlock(0)]
        : [await deflate(piece, OPTIONS)];
    return Buffer.concat([...this.#header.splice(0), ...blocks]);
  }

  end(): Buffer {
    const trailer = Buffer.alloc(8);
    trailer.writeUInt32LE(this.#checksum);
    trailer.writeUInt32LE(this.#length % 2 ** 32, 4);
    return Buffer.concat([...this.#header.splice(0), storedBlock(0, true), trailer]);
  }
}

/** Returns the head of an uncompressed block. */
function storedBlock(length: number, isLast = false): Buffer {
  return Buffer.of(Number(isLast), length, length >> 8, ~length, ~length >> 8);
}
