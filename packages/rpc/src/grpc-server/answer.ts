import type { OutgoingHttpHeaders, ServerHttp2Stream } from 'node:http2';
import type { Connection } from './connection.ts';
import { ACCEPTED_ENCODINGS, CONTENT_TYPE } from './headers.ts';
import type { Sender } from './outbox.ts';

export const OK_TRAILERS: OutgoingHttpHeaders = { 'grpc-status': '0' };
const RESPONSE_HEADERS: OutgoingHttpHeaders = { ':status': 200, 'content-type': CONTENT_TYPE };
/** `RESPONSE_HEADERS` in array form. Node does not have to copy headers that are passed as an array. */
const RESPONSE_LIST = [':status', '200', 'content-type', CONTENT_TYPE];
// `sendDate: false` omits the Date header, which gRPC clients do not read. Node supports this option, but its
// type definitions lack it.
const WAIT_FOR_TRAILERS = { waitForTrailers: true, sendDate: false };
const END_STREAM = { endStream: true, sendDate: false };

/** The response side of a call: messages, and then the trailers with the status. */
export class Answer implements Sender {
  readonly #stream: ServerHttp2Stream;
  readonly #connection: Connection;
  readonly #onDrain: () => void;
  /** Messages to send at the end of this event loop iteration. */
  #frames: Buffer[] = [];
  #frameBytes = 0;
  #trailers: OutgoingHttpHeaders | undefined;
  #isQueued = false;
  #isAwaitingDrain = false;
  #isLingering = false;
  /**
   * The size of the response sent by `reply`. It is tracked because `reply` is not subject to flow control,
   * unlike streamed messages, which are limited by `hasRoom`.
   */
  #replyBytes = 0;

  constructor(stream: ServerHttp2Stream, connection: Connection, onDrain: () => void) {
    this.#stream = stream;
    this.#connection = connection;
    this.#onDrain = onDrain;
  }

  get isEnded(): boolean {
    return this.#trailers !== undefined;
  }

  get hasRoom(): boolean {
    const { writableLength, writableHighWaterMark } = this.#stream;
    return this.#frameBytes + writableLength < writableHighWaterMark;
  }

  write(frame: Buffer): void {
    this.#add(frame);
    this.#queue();
  }

  /** Sends the only message of a call and a status of success. */
  reply(frame: Buffer): void {
    this.#add(frame);
    this.#replyBytes = frame.length;
    this.#connection.unread(frame.length);
    this.end(OK_TRAILERS);
  }

  /** Sends the trailers; nothing may be written after them. */
  end(trailers: OutgoingHttpHeaders): void {
    this.#trailers = trailers;
    this.#queue();
  }

  /**
   * Waits for the 'drain' event with a single listener, even if the handler keeps writing without waiting.
   */
  #awaitDrain(): void {
    if (this.#isAwaitingDrain) return;
    this.#isAwaitingDrain = true;
    this.#stream.once('drain', () => {
      this.#isAwaitingDrain = false;
      this.#onDrain();
    });
  }

  #add(frame: Buffer): void {
    this.#frames.push(frame);
    this.#frameBytes += frame.length;
  }

  #queue(): void {
    if (this.#isQueued) return;
    this.#isQueued = true;
    this.#connection.options.outbox.add(this);
  }

  /** Called when the stream has closed. */
  closed(): void {
    if (this.#isLingering) this.#connection.lingered(this.#stream);
    this.#connection.read(this.#replyBytes);
    this.#replyBytes = 0;
  }

  #lingerUnlessEnded(): void {
    if (this.#stream.readableEnded) return;
    this.#isLingering = true;
    this.#connection.linger(this.#stream);
  }

  flush(): void {
    this.#isQueued = false;
    const stream = this.#stream;
    if (stream.destroyed || stream.closed) return;
    this.#connection.sent();
    const frames = this.#frames;
    const trailers = this.#trailers;
    if (!stream.headersSent) {
      if (trailers !== undefined && frames.length === 0) {
        answerWithoutMessages(stream, trailers);
        this.#lingerUnlessEnded();
        return;
      }
      stream.respond(RESPONSE_LIST, WAIT_FOR_TRAILERS);
    }
    const chunk = frames.length === 1 ? frames[0] : Buffer.concat(frames, this.#frameBytes);
    this.#frames = [];
    this.#frameBytes = 0;
    if (trailers === undefined) {
      // The stream's buffer may have drained while this chunk was queued, so notify a waiting writer if there
      // is room again.
      if (stream.write(chunk)) this.#onDrain();
      else this.#awaitDrain();
      return;
    }
    this.#lingerUnlessEnded();
    stream.on('wantTrailers', () => {
      // The client may have cancelled while the last bytes were being sent.
      if (!stream.destroyed && !stream.closed) stream.sendTrailers(trailers);
    });
    stream.end(chunk);
  }
}

/** Sends headers and trailers in one frame. */
export function answerWithoutMessages(stream: ServerHttp2Stream, trailers: OutgoingHttpHeaders): void {
  if (stream.destroyed || stream.closed) return;
  stream.respond(
    { ...RESPONSE_HEADERS, 'grpc-accept-encoding': ACCEPTED_ENCODINGS, ...trailers },
    END_STREAM,
  );
}
