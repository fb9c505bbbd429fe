/**
 * A large list response, held as many small parts that contain each object's JSON. The parts are joined while
 * they are sent. Allocating one buffer for the whole body would take longer than the rest of the request.
 */
export class LargeBody {
  readonly length: number;
  readonly #parts: readonly Uint8Array[];

  constructor(parts: readonly Uint8Array[]) {
    this.#parts = parts;
    let length = 0;
    for (const part of parts) length += part.length;
    this.length = length;
  }

  /**
   * Yields the body in chunks of this size; the last may be shorter. The chunks share one buffer, so each is
   * only valid until the next.
   */
  *pieces(pieceBytes: number): Iterable<Uint8Array> {
    const piece = Buffer.allocUnsafeSlow(Math.min(pieceBytes, this.length));
    let at = 0;
    for (const part of this.#parts) {
      for (let from = 0; from < part.length;) {
        const room = piece.length - at;
        const taken = part.length - from <= room && from === 0 ? part : part.subarray(from, from + room);
        piece.set(taken, at);
        at += taken.length;
        from += taken.length;
        if (at < piece.length) continue;
        yield piece;
        at = 0;
      }
    }
    if (at > 0) yield piece.subarray(0, at);
  }

  whole(): Buffer {
    return Buffer.concat(this.#parts, this.length);
  }
}

const ONE_PIECE_BYTES_MAX = 64 * 1024;

/**
 * Builds a response body from its parts. Concatenates them immediately if the body is small, and otherwise
 * returns a LargeBody.
 */
export function bodyOfParts(parts: readonly Uint8Array[]): Buffer | LargeBody {
  const body = new LargeBody(parts);
  return body.length <= ONE_PIECE_BYTES_MAX ? body.whole() : body;
}

/** Returns the body as a single buffer. */
export function wholeBody(body: Uint8Array | LargeBody): Uint8Array {
  return body instanceof LargeBody ? body.whole() : body;
}
