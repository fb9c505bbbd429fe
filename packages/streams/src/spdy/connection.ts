import { Duplex } from 'node:stream';
import { realClock } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import {
  dataFrame,
  type Frame,
  FrameReader,
  goawayFrame,
  initialWindowFrame,
  PAYLOAD_BYTES_MAX,
  pingFrame,
  RST,
  rstStreamFrame,
  SETTING_INITIAL_WINDOW,
  SpdyError,
  synReplyFrame,
  synStreamFrame,
  windowUpdateFrame,
} from './frames.ts';
import { HeaderDecoder, HeaderEncoder, type Headers } from './header-block.ts';

const WINDOW_BYTES = 64 * 1024;
/** A window update is only sent once at least this many bytes have been consumed. */
const UPDATE_BYTES_MIN = WINDOW_BYTES / 2;
/**
 * The maximum amount of unread data per stream. If a stream exceeds it, the whole connection is paused,
 * because Go's clients ignore flow-control windows.
 */
const UNREAD_BYTES_MAX = 1024 * 1024;
const STREAMS_MAX = 1000;
/** How long a closing connection stays open, so that the other end can read all data and close first. */
const LINGER_MS = 5_000;

export interface SpdyOptions {
  readonly role: 'client' | 'server';
  /** Bytes that were already read from the socket during the HTTP upgrade. */
  readonly head?: Buffer;
  /** Called when a stream opened by the other end has been accepted. */
  onStream?(stream: SpdyStream): void;
}

/**
 * One end of an SPDY/3.1 connection over any byte stream.
 * Invariants
 *   SPDY-1  everything written to a stream is sent in order, and the stream ends only after all of it has
 *           been sent
 *   SPDY-2  a slow reader slows the writer down: through flow-control windows if the other end respects them,
 *           or else by pausing the connection
 */
export class SpdyConnection {
  readonly #transport: Duplex;
  readonly #options: SpdyOptions;
  readonly #frames = new FrameReader();
  readonly #encoder = new HeaderEncoder();
  readonly #decoder = new HeaderDecoder();
  readonly #streams = new Map<number, SpdyStream>();
  readonly #waiting = new Set<() => void>();
  readonly closed: Promise<void>;
  #peerKeepsWindows = false;
  #initialWindow = WINDOW_BYTES;
  #sendWindow = WINDOW_BYTES;
  #consumed = 0;
  #nextId: number;
  #lastPeerId = 0;
  #isOver = false;

  constructor(transport: Duplex, options: SpdyOptions) {
    this.#transport = transport;
    this.#options = options;
    this.#nextId = options.role === 'client' ? 1 : 2;
    transport.on('error', () => transport.destroy());
    if (options.role === 'client') this.#post(initialWindowFrame(WINDOW_BYTES));
    // Deferred, so that the caller can register its handlers before the first stream arrives.
    this.closed = Promise.resolve().then(() => this.#read());
  }

  /** Opens a stream to the other end, without waiting for its reply. */
  open(headers: Headers): SpdyStream {
    if (this.#isOver) throw new SpdyError('the connection is closed');
    const id = this.#nextId;
    this.#nextId += 2;
    const stream = this.#add(id, headers);
    this.#post(synStreamFrame(id, this.#encoder.encode(headers)));
    return stream;
  }

  /**
   * Closes the connection. A server gives the client some time to close first, because Go's clients lose
   * unread data if the server closes first.
   */
  async close(): Promise<void> {
    if (this.#isOver) return;
    const hangUp = () => {
      this.#post(goawayFrame(this.#lastPeerId));
      this.#transport.end();
    };
    if (this.#options.role === 'client') hangUp();
    const timers = [
      realClock.setTimer(LINGER_MS, hangUp),
      realClock.setTimer(2 * LINGER_MS, () => this.#transport.destroy()),
    ];
    await this.closed;
    for (const timer of timers) timer.cancel();
  }

  destroy(): void {
    this.#transport.destroy();
  }

  async #read(): Promise<void> {
    const { head } = this.#options;
    try {
      if (head !== undefined && head.length > 0) await this.#take(head);
      for await (const chunk of this.#transport.iterator({ destroyOnReturn: false })) {
        await this.#take(chunk as Buffer);
      }
    } catch {
      // A broken connection and invalid SPDY data are handled alike: destroy the transport, which ends all
      // streams.
      this.#transport.destroy();
    }
    this.#isOver = true;
    this.#decoder.close();
    for (const stream of this.#streams.values()) {
      // If the other end has finished sending, do not destroy the stream, so that its data can still be read.
      if (stream.hasEnded) stream.end();
      else stream.destroy(new SpdyError('the connection is closed'));
    }
    this.#wake();
    this.#transport.end();
  }

  async #take(chunk: Buffer): Promise<void> {
    for (const frame of this.#frames.push(chunk)) await this.#handle(frame);
  }

  async #handle(frame: Frame): Promise<void> {
    switch (frame.type) {
      case 'data':
        return this.#data(frame);
      case 'syn-stream': {
        const headers = await this.#decoder.decode(frame.headerBlock);
        return this.#accept(frame.streamId, headers, frame.isLast);
      }
      case 'syn-reply':
      case 'headers':
        // Every header block has to be decoded, because all blocks together form one zlib stream.
        await this.#decoder.decode(frame.headerBlock);
        if (frame.isLast) this.#streams.get(frame.streamId)?.push(null);
        return;
      case 'rst-stream':
        this.#streams.get(frame.streamId)?.reset(frame.status);
        return;
      case 'settings': {
        const window = frame.values.get(SETTING_INITIAL_WINDOW);
        this.#peerKeepsWindows = true;
        if (window === undefined) return;
        for (const stream of this.#streams.values()) stream.sendWindow += window - this.#initialWindow;
        this.#initialWindow = window;
        this.#wake();
        return;
      }
      case 'window-update':
        this.#peerKeepsWindows = true;
        if (frame.streamId === 0) this.#sendWindow += frame.bytes;
        else {
          const stream = this.#streams.get(frame.streamId);
          if (stream !== undefined) stream.sendWindow += frame.bytes;
        }
        this.#wake();
        return;
      case 'ping': {
        const isTheirs = frame.id % 2 === (this.#options.role === 'server' ? 1 : 0);
        if (isTheirs) this.#post(pingFrame(frame.id));
        return;
      }
      case 'goaway':
        return;
    }
  }

  #accept(id: number, headers: Headers, isLast: boolean): void {
    const isTheirs = id % 2 === (this.#options.role === 'server' ? 1 : 0);
    if (!isTheirs || id <= this.#lastPeerId) throw new SpdyError(`invalid stream id ${id}`);
    this.#lastPeerId = id;
    if (this.#options.onStream === undefined || this.#streams.size >= STREAMS_MAX) {
      this.#post(rstStreamFrame(id, RST.refusedStream));
      return;
    }
    const stream = this.#add(id, headers);
    this.#post(synReplyFrame(id, this.#encoder.encode({})));
    if (isLast) stream.push(null);
    this.#options.onStream(stream);
  }

  #add(id: number, headers: Headers): SpdyStream {
    const stream = new SpdyStream(id, headers, this.#initialWindow, {
      send: (payload) => this.#sendData(stream, payload),
      finish: () => this.#send(dataFrame(id, Buffer.alloc(0), true)),
      cancel: () => this.#post(rstStreamFrame(id, RST.cancel)),
      consumed: (bytes) => {
        if (!this.#isOver) this.#post(windowUpdateFrame(id, bytes));
      },
    });
    this.#streams.set(id, stream);
    stream.once('close', () => {
      this.#streams.delete(id);
      this.#wake();
    });
    return stream;
  }

  async #data({ streamId, payload, isLast }: Extract<Frame, { type: 'data' }>): Promise<void> {
    const stream = this.#streams.get(streamId);
    this.#consumed += payload.length;
    if (this.#consumed >= UPDATE_BYTES_MIN) {
      // Always replenish the session's flow-control window. This is safe because each stream has its own
      // window and a limited buffer.
      this.#post(windowUpdateFrame(0, this.#consumed));
      this.#consumed = 0;
    }
    if (stream === undefined || stream.destroyed || stream.hasEnded) return;
    if (payload.length > 0) stream.receive(payload);
    if (isLast) stream.push(null);
    await stream.room();
  }

  /**
   * Sends the whole payload in order (SPDY-1). Waits while a flow control window is exhausted, unless the
   * peer ignores these windows (SPDY-2).
   */
  async #sendData(stream: SpdyStream, payload: Buffer): Promise<void> {
    let rest = payload;
    while (rest.length > 0) {
      if (this.#isOver || stream.destroyed) throw new SpdyError('the stream is closed');
      const window = this.#peerKeepsWindows ? Math.min(stream.sendWindow, this.#sendWindow) : rest.length;
      if (window <= 0) {
        await new Promise<void>((resolve) => this.#waiting.add(resolve));
        continue;
      }
      const piece = rest.subarray(0, Math.min(window, PAYLOAD_BYTES_MAX));
      rest = rest.subarray(piece.length);
      stream.sendWindow -= piece.length;
      this.#sendWindow -= piece.length;
      await this.#send(dataFrame(stream.id, piece));
    }
  }

  #wake(): void {
    for (const resolve of this.#waiting) resolve();
    this.#waiting.clear();
  }

  #post(frame: Buffer): void {
    void this.#send(frame);
  }

  /** Writes a frame. Resolves when the transport's write completes, or when the connection is closed. */
  #send(frame: Buffer): Promise<void> {
    if (this.#transport.destroyed || this.#transport.writableEnded) return Promise.resolve();
    return new Promise((resolve) => this.#transport.write(frame, () => resolve()));
  }
}

interface Wire {
  send(payload: Buffer): Promise<void>;
  finish(): Promise<void>;
  cancel(): void;
  consumed(bytes: number): void;
}

/**
 * A stream of the connection. Each side ends separately. Destroying the stream before both have ended resets
 * it.
 */
export class SpdyStream extends Duplex {
  readonly id: number;
  readonly headers: Headers;
  /**
   * The number of bytes that may still be sent. This limit only applies if the peer implements flow control.
   */
  sendWindow: number;
  readonly #wire: Wire;
  #received = 0;
  #told = 0;
  #isReset = false;
  #isAtEnd = false;
  #onRoom: (() => void) | undefined;

  constructor(id: number, headers: Headers, sendWindow: number, wire: Wire) {
    super({ allowHalfOpen: true });
    this.id = id;
    this.headers = headers;
    this.sendWindow = sendWindow;
    this.#wire = wire;
    this.on('error', harmless('the next read or write reports the error'));
  }

  /** Whether the other end has sent everything. Some of it may be unread. */
  get hasEnded(): boolean {
    return this.#isAtEnd;
  }

  override push(chunk: Buffer | null): boolean {
    if (this.#isAtEnd) return false;
    if (chunk === null) this.#isAtEnd = true;
    return super.push(chunk);
  }

  receive(payload: Buffer): void {
    this.#received += payload.length;
    this.push(payload);
    this.#tell();
  }

  /** Waits until the stream's unread data is within the buffer limit. */
  async room(): Promise<void> {
    if (this.destroyed || this.readableLength <= UNREAD_BYTES_MAX) return;
    await new Promise<void>((resolve) => {
      this.#onRoom = resolve;
    });
    this.#onRoom = undefined;
  }

  /**
   * Handles a stream reset from the peer. Go servers end all their streams with a CANCEL reset, so buffered
   * data stays readable after that kind of reset.
   */
  reset(status: number): void {
    this.#isReset = true;
    if (status === RST.cancel && this.readableLength > 0 && !this.destroyed) {
      this.once('end', () => this.destroy());
      this.push(null);
      return;
    }
    this.destroy(status === RST.cancel ? undefined : new SpdyError(`the stream was reset (${status})`));
  }

  override read(size?: number): unknown {
    const chunk: unknown = super.read(size);
    this.#tell();
    if (this.readableLength <= UNREAD_BYTES_MAX) this.#onRoom?.();
    return chunk;
  }

  override _read(): void {
    // Nothing to do, because frames arrive whether or not the stream is being read.
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: (error?: Error | null) => void): void {
    this.#wire.send(chunk).then(() => done(), done);
  }

  override _final(done: (error?: Error | null) => void): void {
    this.#wire.finish().then(() => done(), done);
  }

  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    this.#onRoom?.();
    const isDone = this.writableFinished && this.hasEnded;
    if (!isDone && !this.#isReset) this.#wire.cancel();
    done(error);
  }

  #tell(): void {
    const consumed = this.#received - this.readableLength - this.#told;
    if (consumed < UPDATE_BYTES_MIN || this.#isAtEnd) return;
    this.#told += consumed;
    this.#wire.consumed(consumed);
  }
}
