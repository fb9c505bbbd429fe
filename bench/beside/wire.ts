import { once } from 'node:events';
import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect,
  constants,
  type IncomingHttpHeaders,
} from 'node:http2';
import { createInterface } from 'node:readline';
import type { KubeObject } from '@kubelab/api';
import { splitFrames } from '../../packages/crashtest/src/core/wire.ts';

export interface Identity {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

export const FORMATS = { json: 'application/json', protobuf: 'application/vnd.kubernetes.protobuf' } as const;
export type Format = keyof typeof FORMATS;

const WATCHES_PER_CONNECTION = 50;
/**
 * Use the same HTTP/2 flow-control window sizes as client-go. With Node's defaults, the server would spend
 * its time waiting for window updates.
 */
const STREAM_WINDOW_BYTES = 4 * 1024 * 1024;
const CONNECTION_WINDOW_BYTES = 1024 * 1024 * 1024;
const SILENCE_MS = 120_000;

/** An HTTP/2 client that uses little CPU, because it does not decode responses. */
export class Wire {
  readonly #server: string;
  readonly #identity: Identity;
  readonly #sessions = new Map<number, ClientHttp2Session>();

  constructor(server: string, identity: Identity) {
    this.#server = server;
    this.#identity = identity;
  }

  /**
   * Sends a request and resolves with the chunks of the response body. Throws if the request fails or the
   * response has the wrong format.
   */
  async send(
    method: string,
    path: string,
    body?: object,
    headers: Readonly<Record<string, string>> = {},
  ): Promise<Buffer[]> {
    const all = { ':method': method, ':path': path, 'content-type': FORMATS.json, ...headers };
    const stream = this.#session(0).request(all);
    if (body !== undefined) stream.end(JSON.stringify(body));
    const pieces: Buffer[] = [];
    let answer: IncomingHttpHeaders = {};
    stream.on('data', (piece: Buffer) => pieces.push(piece));
    stream.once('response', (given) => (answer = given));
    await once(stream, 'close');
    if (stream.readableEnded && isAccepted(answer, headers['accept'])) return pieces;
    const text = Buffer.concat(pieces).toString('utf8', 0, 300);
    throw new Error(
      `${method} ${path}: status ${String(answer[':status'])}, reset ${stream.rstCode}: ${text}`,
    );
  }

  /**
   * Resolves when a watch has delivered `count` distinct objects. If `deletedAfter` is set, only objects that
   * were deleted after that resourceVersion are counted. The watch is resumed whenever it ends, because
   * upstream's API server closes watches during a burst of events.
   */
  async untilObjects(path: string, count: number, deletedAfter?: string): Promise<void> {
    const seen = new Set<string>();
    for (let resumed = deletedAfter === undefined ? '' : `&resourceVersion=${deletedAfter}`; ;) {
      const stream = await openWatch(this.#session(1), path + resumed, 'json');
      const lines = createInterface({ input: stream });
      stream.once('close', () => lines.close());
      for await (const line of lines) {
        const { type, object } = JSON.parse(line) as { type: string; object: KubeObject };
        if (type === 'ERROR') throw new Error(`watch ${path}: ${line}`);
        resumed = `&resourceVersion=${object.metadata.resourceVersion}`;
        if (deletedAfter !== undefined && type !== 'DELETED') continue;
        if (seen.add(object.metadata.uid).size === count) return stream.close(constants.NGHTTP2_CANCEL);
      }
      if (!stream.readableEnded)
        throw new Error(`watch ${path} failed after ${seen.size} of ${count} objects`);
    }
  }

  /**
   * Opens `count` watches, of one path or each of its own. Resolves when the server has accepted them all.
   */
  async watch(path: string | ((i: number) => string), format: Format, count: number): Promise<Watches> {
    const streams: ClientHttp2Stream[] = [];
    // Open connections one at a time, because upstream's server drops clients whose handshake is slow.
    for (let index = 1; streams.length < count; index++) {
      const session = this.#session(index);
      const length = Math.min(WATCHES_PER_CONNECTION, count - streams.length);
      const paths = Array.from({ length }, (_, i) =>
        typeof path === 'string' ? path : path(streams.length + i),
      );
      streams.push(...(await Promise.all(paths.map((each) => openWatch(session, each, format)))));
    }
    return new Watches(streams, format);
  }

  close(): void {
    for (const session of this.#sessions.values()) session.destroy();
  }

  #session(index: number): ClientHttp2Session {
    const known = this.#sessions.get(index);
    if (known !== undefined && !known.destroyed && !known.closed) return known;
    const settings = { initialWindowSize: STREAM_WINDOW_BYTES };
    const session = connect(this.#server, { ...this.#identity, settings, maxSessionMemory: 1024 });
    session.once('connect', () => session.setLocalWindowSize(CONNECTION_WINDOW_BYTES));
    // Ignore the session's error, because each of its streams reports the error too.
    session.on('error', () => undefined);
    session.setTimeout(SILENCE_MS, () => session.destroy());
    this.#sessions.set(index, session);
    return session;
  }
}

async function openWatch(
  session: ClientHttp2Session,
  path: string,
  format: Format,
): Promise<ClientHttp2Stream> {
  const stream = session.request({ ':path': path, accept: FORMATS[format] });
  const first = await Promise.race([once(stream, 'response'), once(stream, 'close')]);
  const [answer = {}] = first as [IncomingHttpHeaders?];
  if (!isAccepted(answer, FORMATS[format]))
    throw new Error(`watch ${path}: status ${String(answer[':status'])}`);
  return stream;
}

function isAccepted(answer: IncomingHttpHeaders, type = ''): boolean {
  const [mediaType = ''] = type.split(';');
  return Number(answer[':status']) < 300 && (answer['content-type'] ?? '').startsWith(mediaType);
}

/** A set of open watches, and the total number of events that they have received. */
export class Watches {
  readonly #streams: readonly ClientHttp2Stream[];
  #eventCount = 0;
  #hasEnded = false;
  #wake: () => void = () => undefined;

  constructor(streams: readonly ClientHttp2Stream[], format: Format) {
    this.#streams = streams;
    for (const stream of streams) {
      let rest: Buffer = Buffer.alloc(0);
      stream.on('data', (piece: Buffer) => {
        const split = splitFrames(
          rest.length === 0 ? piece : Buffer.concat([rest, piece]),
          format === 'protobuf',
        );
        rest = split.rest;
        this.#eventCount += split.frames.length;
        this.#wake();
      });
      // Ignore errors here. An error also closes the stream, and the close handler below deals with that.
      stream.on('error', () => undefined);
      stream.once('close', () => {
        this.#hasEnded = true;
        this.#wake();
      });
    }
  }

  async received(eventCount: number): Promise<void> {
    while (this.#eventCount < eventCount) {
      if (this.#hasEnded) throw new Error(`a watch ended after ${this.#eventCount} of ${eventCount} events`);
      await new Promise<void>((resolve) => (this.#wake = resolve));
    }
  }

  close(): void {
    for (const stream of this.#streams) stream.close();
  }
}
