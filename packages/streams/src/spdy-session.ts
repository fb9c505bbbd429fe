import { finished } from 'node:stream/promises';
import { realClock } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { parseResize, type TerminalSize } from './channels.ts';
import type { RemoteCommandOptions, RemoteCommandSession, RemoteCommandStatus } from './remote-command.ts';
import type { SpdyConnection, SpdyStream } from './spdy/connection.ts';

/**
 * The remote command protocols supported over SPDY. From `v4` on, a session ends with a Status object;
 * earlier versions use plain text. `channel.k8s.io` is the default if the client names no protocol.
 */
export const SPDY_COMMAND_PROTOCOLS = [
  'v5.channel.k8s.io',
  'v4.channel.k8s.io',
  'v3.channel.k8s.io',
  'v2.channel.k8s.io',
  'channel.k8s.io',
] as const;

const STREAMS_TIMEOUT_MS = 30_000;
const SIZE_BYTES_MAX = 1024;

/**
 * Creates a remote command session over SPDY/3.1. The client opens one stream for each requested input and
 * output, identified by the `streamtype` header. Returns undefined if the streams do not all arrive within 30
 * seconds, or if the client disconnects.
 */
export async function spdySession(
  connection: (onStream: (stream: SpdyStream) => void) => SpdyConnection,
  protocol: string,
  options: RemoteCommandOptions,
): Promise<RemoteCommandSession | undefined> {
  const hasStatus = protocol.startsWith('v4') || protocol.startsWith('v5');
  const hasSizes = options.tty && (hasStatus || protocol.startsWith('v3'));
  const requested = (['stdin', 'stdout', 'stderr'] as const).filter((type) => options[type]);
  const expected = ['error', ...requested, ...(hasSizes ? ['resize'] : [])];
  const streams = new Map<string, SpdyStream>();
  const complete = Promise.withResolvers<boolean>();
  const spdy = connection((stream) => {
    streams.set(stream.headers['streamtype'] ?? '', stream);
    if (expected.every((type) => streams.has(type))) complete.resolve(true);
  });
  const timer = realClock.setTimer(STREAMS_TIMEOUT_MS, () => complete.resolve(false));
  void spdy.closed.then(() => complete.resolve(false));
  const isComplete = await complete.promise;
  timer.cancel();
  if (!isComplete) {
    spdy.destroy();
    return undefined;
  }
  const gone = new AbortController();
  void spdy.closed.then(() => gone.abort(new Error('the client has disconnected')));
  const [stdout, stderr, error] = ['stdout', 'stderr', 'error'].map((type) => streams.get(type));
  // No data arrives on these streams, but they must be read to detect when they end.
  for (const stream of [stdout, stderr, error]) stream?.resume();
  let done: Promise<void> | undefined;
  return {
    stdin: streams.get('stdin'),
    stdout,
    stderr,
    signal: gone.signal,
    onResize: sizesOf(streams.get('resize')),
    finish(status) {
      done ??= finish(spdy, [stdout, stderr], error, hasStatus ? JSON.stringify(status) : textOf(status));
      return done;
    },
  };
}

/** STREAM-1: the status is sent after all of stdout and stderr. */
async function finish(
  connection: SpdyConnection,
  outputs: readonly (SpdyStream | undefined)[],
  error: SpdyStream | undefined,
  status: string,
): Promise<void> {
  await Promise.all(outputs.map((stream) => ended(stream)));
  await ended(error, status);
  await connection.close();
}

async function ended(stream: SpdyStream | undefined, last = ''): Promise<void> {
  if (stream === undefined || stream.destroyed) return;
  const isSent = finished(stream, { readable: false });
  stream.end(last);
  await isSent.catch(harmless("the session's signal reports that the client has disconnected"));
}

function textOf({ status, message }: RemoteCommandStatus): string {
  return status === 'Success' ? '' : (message ?? 'failed');
}

/**
 * Reads terminal sizes from the resize stream, where they arrive as JSON lines. The latest size is retained
 * until a handler is set.
 */
function sizesOf(stream: SpdyStream | undefined): RemoteCommandSession['onResize'] {
  let last: TerminalSize | undefined;
  let handler: ((size: TerminalSize) => void) | undefined;
  let pending = '';
  stream?.on('data', (chunk: Buffer) => {
    const parts = (pending + chunk.toString()).split(/(?<=\})/);
    pending = parts.at(-1)?.endsWith('}') === true ? '' : (parts.pop() ?? '').slice(0, SIZE_BYTES_MAX);
    for (const part of parts) {
      const size = parseResize(Buffer.from(part));
      if (size === undefined) continue;
      last = size;
      handler?.(size);
    }
  });
  return (listener) => {
    handler = listener;
    if (last !== undefined) listener(last);
  };
}
