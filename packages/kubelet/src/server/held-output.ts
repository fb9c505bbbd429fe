import { Writable } from 'node:stream';
import { write } from '../runtime/sinks.ts';

/** Beyond this size, the writer is blocked. */
const HELD_BYTES_MAX = 1024 * 1024;

/** Buffers writes until it is released, and then forwards them directly. */
export class HeldOutput extends Writable {
  readonly #target: Writable | undefined;
  #held: Buffer[] = [];
  #heldBytes = 0;
  #isReleased = false;
  #onRelease: (() => void) | undefined;

  constructor(target: Writable | undefined) {
    super();
    this.#target = target;
  }

  /** The buffered output. */
  get bytes(): Buffer {
    return Buffer.concat(this.#held);
  }

  /** Sends `first`, followed by the buffered output. */
  async release(first: Buffer): Promise<void> {
    this.#held.unshift(first);
    while (this.#held.length > 0) await this.#send(Buffer.concat(this.#held.splice(0)));
    this.#isReleased = true;
    this.#onRelease?.();
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: (error?: Error | null) => void): void {
    if (this.#isReleased) {
      this.#send(chunk).then(() => done(), done);
      return;
    }
    this.#held.push(chunk);
    this.#heldBytes += chunk.length;
    if (this.#heldBytes < HELD_BYTES_MAX) done();
    else this.#onRelease = done;
  }

  async #send(bytes: Buffer): Promise<void> {
    if (this.#target !== undefined && bytes.length > 0) await write(this.#target, bytes);
  }
}

/** Ends a stream, and resolves when all its data has been written or the reader has gone away. */
export function flushed(sink: Writable): Promise<void> {
  return new Promise((resolve) => {
    if (sink.closed) resolve();
    sink.once('close', resolve);
    sink.end();
  });
}
