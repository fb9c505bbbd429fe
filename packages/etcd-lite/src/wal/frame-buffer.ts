import { frameLength } from './frame.ts';

const KEPT_BYTES_MAX = 1024 * 1024;

/**
 * A reusable buffer for building frames. Allocating a new Buffer for each frame would increase memory usage,
 * because V8 is slow to free them.
 */
export class FrameBuffer {
  #buffer = Buffer.alloc(0);

  /** Returns a buffer for a frame with the given payload length. The buffer is valid until the next call. */
  frame(payloadLength: number): Buffer {
    const length = frameLength(payloadLength);
    if (length > KEPT_BYTES_MAX) return Buffer.allocUnsafe(length);
    if (length > this.#buffer.length) this.#buffer = Buffer.allocUnsafe(Math.max(4096, 2 * length));
    return this.#buffer.subarray(0, length);
  }
}
