/**
 * Connects to the runtime's streaming server for exec, attach and port-forward. It uses SPDY, which can
 * signal the end of stdin.
 */
import type { Socket } from 'node:net';
import { Duplex, type Readable, type Writable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { http } from '@kubelab/component-base/http';
import {
  CHANNEL_PROTOCOL_V4,
  PORT_FORWARD_PROTOCOL,
  PortForwardError,
  type RemoteCommandStatus,
  SpdyConnection,
} from '@kubelab/streams';
import { RuntimeError, type StreamIo } from '../../core/runtime.ts';

/**
 * Returns the stream fields of an Exec or Attach request. The runtime waits until `pipeSession` has opened
 * exactly these streams.
 */
export function streamsOf({ stdin, stdout, stderr }: StreamIo, tty: boolean) {
  return {
    tty,
    stdin: stdin !== undefined,
    stdout: stdout !== undefined,
    stderr: stderr !== undefined && !tty,
  };
}

/** Connects a session with the runtime's streams; resolves with the exit code. */
export async function pipeSession(url: string, io: StreamIo, tty: boolean): Promise<number> {
  const { socket, head } = await upgrade(url, CHANNEL_PROTOCOL_V4);
  const connection = new SpdyConnection(socket, { role: 'client', head });
  const stop = () => connection.destroy();
  io.signal.addEventListener('abort', stop, { once: true });
  const open = (streamtype: string) => connection.open({ streamtype });
  const message = messageOf(open('error'));
  if (io.stdin !== undefined) io.stdin.pipe(open('stdin'));
  const outputs = [
    ...(io.stdout === undefined ? [] : [forward(open('stdout'), io.stdout)]),
    ...(io.stderr === undefined || tty ? [] : [forward(open('stderr'), io.stderr)]),
  ];
  if (tty) {
    const resize = open('resize');
    io.onResize(({ width, height }) => resize.write(JSON.stringify({ Width: width, Height: height })));
  }
  try {
    // The status comes last, and the runtime then closes the connection.
    await Promise.all([message, ...outputs]);
  } finally {
    io.signal.removeEventListener('abort', stop);
    io.stdin?.unpipe();
    void connection.close();
  }
  const status = await message;
  if (status === '' && !io.signal.aborted)
    throw new RuntimeError('refused', 'the connection to the runtime ended before the exit code arrived');
  return exitCodeOf(status);
}

/**
 * Opens a connection to a port of the pod. The runtime reports a failed connection on a separate error
 * stream, and only after the data stream has ended. The returned stream therefore stays open until the error
 * stream has been read.
 */
export async function forwardPort(url: string, port: number): Promise<Duplex> {
  const { socket, head } = await upgrade(url, PORT_FORWARD_PROTOCOL);
  const connection = new SpdyConnection(socket, { role: 'client', head });
  const open = (streamtype: string) => connection.open({ streamtype, port: String(port), requestid: '0' });
  const problem = messageOf(open('error'));
  const data = open('data');
  const forwarded = new Duplex({
    read: () => void data.resume(),
    // Ignore write errors. They occur if the runtime has closed the stream, and the cause is reported below.
    write: (chunk: Buffer, _encoding, done) => void data.write(chunk, () => done()),
    final: (done) => void data.end(() => done()),
  });
  data.on('data', (chunk: Buffer) => forwarded.push(chunk) || data.pause());
  const broken = finished(data, { writable: false }).catch((error: Error) => error);
  void Promise.all([problem, broken]).then(([message, error]) => {
    const failure = message === '' ? error : new PortForwardError(message);
    return failure instanceof Error ? forwarded.destroy(failure) : forwarded.push(null);
  });
  return forwarded.once('close', () => void connection.close());
}

/**
 * Reads the text from an error stream. Go servers may reset the stream instead of ending it, so the text is
 * also returned after a reset.
 */
function messageOf(stream: Duplex): Promise<string> {
  let text = '';
  stream
    .end()
    .setEncoding('utf8')
    .on('data', (piece: string) => (text += piece));
  return new Promise((resolve) => stream.once('close', () => resolve(text)));
}

/**
 * Pipes `source` to `sink`, and resolves when everything has been read. A slow reader applies backpressure to
 * the container.
 */
function forward(source: Readable, sink: Writable): Promise<void> {
  source.pipe(sink, { end: false });
  return new Promise((resolve) => source.once('close', resolve));
}

function upgrade(url: string, protocol: string): Promise<{ readonly socket: Socket; readonly head: Buffer }> {
  const headers = {
    connection: 'Upgrade',
    upgrade: 'SPDY/3.1',
    'x-stream-protocol-version': protocol,
  };
  return new Promise((resolve, reject) => {
    const request = http.request(url, { method: 'POST', headers, agent: false });
    request.once('error', reject);
    request.once('upgrade', (_response, socket: Socket, head) => resolve({ socket, head }));
    request.once('response', (response) => {
      response.resume();
      reject(
        new RuntimeError('refused', `the runtime's streaming server responded with ${response.statusCode}`),
      );
    });
    request.end();
  });
}

function exitCodeOf(text: string): number {
  if (text === '') return 0;
  const { status, message, details } = JSON.parse(text) as Partial<RemoteCommandStatus>;
  if (status === 'Success') return 0;
  const code = details?.causes?.find(({ reason }) => reason === 'ExitCode')?.message;
  if (code === undefined) throw new RuntimeError('refused', message ?? 'the runtime ended the session');
  return Number(code);
}
