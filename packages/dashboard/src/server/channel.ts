import type { IncomingMessage } from 'node:http';
import { StringDecoder } from 'node:string_decoder';
import { setTimeout as delay } from 'node:timers/promises';
import { type Clock, errorMessage } from '@kubelab/component-base';
import type { ChannelClient } from '@kubelab/streams';
import {
  encodeEvent,
  type PageMessage,
  parsePageMessage,
  type StreamEvent,
  STREAMS_MAX,
} from '@kubelab/ui-common/channel';
import { LESSON_PATH } from '@kubelab/ui-common/lesson';
import type { WebSocket } from 'ws';
import type { Visitor } from '../core/visitor.ts';
import type { Api } from './api.ts';
import type { TutorLink } from './tutor-link.ts';

/**
 * If more than this is buffered for a slow browser, the stream from the API is paused until the browser
 * catches up.
 */
const BUFFERED_BYTES_MAX = 4 * 1024 * 1024;
const CATCH_UP_MS = 50;
const ERROR_CHARACTERS_MAX = 4000;

interface OpenStream {
  end(): void;
  input?(text: string): void;
  size?(columns: number, rows: number): void;
}

/**
 * Serves one browser tab's WebSocket: its watches, followed logs and terminals, all with the user's own
 * permissions.
 */
export function serveChannel(
  socket: WebSocket,
  api: Api,
  visitor: Visitor,
  tutor: TutorLink,
  clock: Clock,
): void {
  const streams = new Map<number, OpenStream>();
  const tell = (id: number, kind: StreamEvent, text?: string) => {
    if (socket.readyState === socket.OPEN) socket.send(encodeEvent(id, kind, text));
  };
  const finish = (id: number, why = '') => {
    if (streams.delete(id)) tell(id, 'end', why);
  };
  socket.on('error', () => socket.terminate());
  socket.on('close', () => {
    for (const stream of streams.values()) stream.end();
    streams.clear();
  });
  socket.on('message', (data: Buffer) => {
    const message = parsePageMessage(data.toString('utf8'));
    if (message === undefined) socket.close(1008, 'invalid dashboard message');
    // The socket can stay open for longer than its session is valid.
    else if (clock.now() >= visitor.untilMs) socket.close(1008, 'the session has expired');
    else handle(message);
  });

  function handle(message: PageMessage): void {
    const { id } = message;
    const stream = streams.get(id);
    switch (message.op) {
      case 'input':
        stream?.input?.(message.text);
        return;
      case 'size':
        stream?.size?.(message.columns, message.rows);
        return;
      case 'end':
        stream?.end();
        streams.delete(id);
        return;
      case 'read':
      case 'exec':
        if (stream !== undefined) return;
        if (streams.size >= STREAMS_MAX)
          return tell(id, 'end', `a browser tab can have at most ${STREAMS_MAX} streams`);
        if (message.path.startsWith(LESSON_PATH)) return lesson(id, message.path);
        streams.set(
          id,
          message.op === 'read' ? read(id, message.path, message.accept) : exec(id, message.path),
        );
    }
  }

  /** DASH-5: only the administrator can access a lesson, because its terminal is a root shell on a node. */
  function lesson(id: number, path: string): void {
    if (visitor.token !== undefined)
      return tell(id, 'end', 'Only the administrator of the lab can run a lesson.');
    const isBehind = () => socket.bufferedAmount > BUFFERED_BYTES_MAX;
    streams.set(
      id,
      tutor.open(path, {
        onData: (text) => tell(id, 'data', text),
        onEnd: (why) => finish(id, why),
        isBehind,
      }),
    );
  }

  /** Streams the response to a long-running GET request: a watch or a followed log. */
  function read(id: number, path: string, accept = 'application/json, */*'): OpenStream {
    const stop = new AbortController();
    void (async () => {
      try {
        const answer = await api.send({
          method: 'GET',
          path,
          headers: { accept },
          token: visitor.token,
          signal: stop.signal,
        });
        if (answer.statusCode !== 200) return finish(id, await failure(answer));
        tell(id, 'open');
        const decoder = new StringDecoder('utf8');
        for await (const part of answer as AsyncIterable<Buffer>) {
          tell(id, 'data', decoder.write(part));
          while (socket.bufferedAmount > BUFFERED_BYTES_MAX && !stop.signal.aborted) await delay(CATCH_UP_MS);
        }
        finish(id);
      } catch (error) {
        finish(id, stop.signal.aborted ? '' : errorMessage(error));
      }
    })();
    return { end: () => stop.abort() };
  }

  /** Runs a command in a container, with or without a terminal. */
  function exec(id: number, path: string): OpenStream {
    const decoders = new Map<number, StringDecoder>();
    let client: ChannelClient | undefined;
    let isEnded = false;
    const waiting: ((open: ChannelClient) => void)[] = [];
    const whenOpen = (act: (open: ChannelClient) => void) =>
      client === undefined ? waiting.push(act) : act(client);
    void (async () => {
      try {
        const { CHANNEL, connectChannels } = await import('@kubelab/streams');
        const { server, ...connection } = api.socketOptions(visitor.token);
        client = await connectChannels(`${server.replace(/^http/, 'ws')}${path}`, {
          ...connection,
          onFrame({ channel, payload }) {
            const decoder = decoders.get(channel) ?? new StringDecoder('utf8');
            decoders.set(channel, decoder);
            const text = decoder.write(Buffer.from(payload));
            if (channel === CHANNEL.stdout || channel === CHANNEL.stderr) tell(id, 'data', text);
            if (channel === CHANNEL.error) finish(id, sentenceOf(text));
          },
        });
        if (isEnded) client.close();
        tell(id, 'open');
        for (const act of waiting.splice(0)) act(client);
        await client.closed;
        finish(id);
      } catch (error) {
        finish(id, errorMessage(error));
      }
    })();
    return {
      end() {
        isEnded = true;
        client?.close();
      },
      input: (text) => void whenOpen((open) => open.sendStdin(text)),
      size: (width, height) => void whenOpen((open) => open.resize({ width, height })),
    };
  }
}

async function failure(answer: IncomingMessage): Promise<string> {
  let text = '';
  for await (const part of answer as AsyncIterable<Buffer>) {
    text += part.toString('utf8');
    if (text.length > ERROR_CHARACTERS_MAX) break;
  }
  return sentenceOf(text) || `the API server returned ${answer.statusCode}`;
}

/** Returns the message of a failure `Status`, or '' for a success. */
function sentenceOf(text: string): string {
  try {
    const status = JSON.parse(text) as { status?: string; message?: string };
    return status.status === 'Success' ? '' : (status.message ?? '');
  } catch {
    // Not JSON: kubelets and proxies return errors as plain text.
    return text.slice(0, ERROR_CHARACTERS_MAX);
  }
}
