/** Exec, attach and logs: connects the engine's hijacked connections with the streams of a session. */
import { existsSync } from 'node:fs';
import type { Duplex, Readable, Writable } from 'node:stream';
import { finished, pipeline } from 'node:stream/promises';
import { harmless } from '@kubelab/component-base/errors';
import type { LogOptions, LogSinks, StreamIo } from '../../core/runtime.ts';
import { ignoreNotFound, RuntimeError } from '../../core/runtime.ts';
import { readLog } from '../cri/log-file.ts';
import { sinkOf, write } from '../sinks.ts';
import { demuxer } from './demux.ts';
import { call, type Engine, runtimeError } from './engine.ts';
import { START_FAILURE } from './exec-sync.ts';
import { JSON_LOGS } from './json-logs.ts';

export async function exec(
  engine: Engine,
  id: string,
  command: readonly string[],
  tty: boolean,
  io: StreamIo,
): Promise<number> {
  const process = await call(
    engine.getContainer(id).exec({
      Cmd: [...command],
      Tty: tty,
      AttachStdin: io.stdin !== undefined,
      AttachStdout: io.stdout !== undefined,
      AttachStderr: io.stderr !== undefined,
    }),
  );
  const connection = await call(process.start({ hijack: true, stdin: io.stdin !== undefined, Tty: tty }));
  io.onResize(
    ({ width, height }) =>
      void process
        .resize({ w: width, h: height })
        .catch(harmless('the terminal keeps its size until the next resize')),
  );

  // If the command cannot start, Docker writes the reason to stdout. Return an error instead, as CRI runtimes
  // do.
  let failure: string | undefined;
  let isFirst = true;
  const stdout = async (chunk: Buffer) => {
    const mayBeFailure = isFirst && chunk.toString('utf8', 0, START_FAILURE.length) === START_FAILURE;
    isFirst = false;
    const state = mayBeFailure && (await process.inspect().catch(harmless('the text stays on stdout')));
    // Docker may send the first output of a running program before it has recorded the program's PID.
    if (state && state.Pid === 0 && !state.Running) failure = '';
    if (failure !== undefined) failure += chunk.toString('utf8');
    else if (io.stdout !== undefined) await write(io.stdout, chunk);
  };
  const sink = sinkOf(stdout);
  await pipeSession(connection, tty, io, sink);
  if (!io.signal.aborted) await finished(sink.end());
  if (failure !== undefined) throw new RuntimeError('refused', failure.trim());

  const { ExitCode } = await call(process.inspect());
  return ExitCode ?? 0;
}

export async function attach(engine: Engine, id: string, io: StreamIo): Promise<void> {
  const container = engine.getContainer(id);
  const { Config } = await call(container.inspect());
  const connection = await call(
    container.attach({
      stream: true,
      hijack: true,
      stdin: io.stdin !== undefined,
      stdout: io.stdout !== undefined,
      stderr: io.stderr !== undefined,
    }),
  );
  io.onResize(
    ({ width, height }) =>
      void container
        .resize({ w: width, h: height })
        .catch(harmless('the terminal keeps its size until the next resize')),
  );
  await pipeSession(connection as Duplex, Config.Tty, io);
}

/** Copies in both directions until the engine ends its side or the client disconnects. */
async function pipeSession(
  connection: Duplex,
  tty: boolean,
  io: StreamIo,
  stdout = io.stdout,
): Promise<void> {
  // The end of stdin does not end the session. It only half-closes the connection, and the container engine
  // decides when to close it fully.
  io.stdin?.pipe(connection);
  connection.on('error', harmless('the copy below ends with the connection'));
  try {
    await copy(connection, tty ? passThrough(stdout) : demuxer(stdout, io.stderr), io.signal);
  } finally {
    io.stdin?.unpipe(connection);
    connection.destroy();
  }
}

/** Copies the engine's output until it ends or the client disconnects. Neither is an error. */
async function copy(source: Readable, sink: Writable, signal: AbortSignal): Promise<void> {
  const stop = () => source.destroy();
  signal.addEventListener('abort', stop, { once: true });
  try {
    await pipeline(source, sink);
  } catch (error) {
    if (!signal.aborted && !isConnectionEnd(error)) throw error;
  } finally {
    signal.removeEventListener('abort', stop);
  }
}

/** Forwards output to stdout unchanged. With a terminal, the engine sends a single stream without headers. */
function passThrough(stdout: Writable | undefined): Writable {
  return sinkOf((chunk) => stdout && write(stdout, chunk));
}

/**
 * Reports whether an error only means that the connection has closed. This includes a connection reset, which
 * happens if a process exits before it has read all of stdin.
 */
function isConnectionEnd(error: unknown): boolean {
  const code = error instanceof Error && 'code' in error ? error.code : undefined;
  return code === 'ECONNRESET' || code === 'EPIPE' || code === 'ERR_STREAM_PREMATURE_CLOSE';
}

/**
 * Sends a container's log. Reads the engine's log files directly if they are accessible, because engines
 * repeat or lose lines when a log is rotated.
 */
export async function logs(
  engine: Engine,
  id: string,
  options: LogOptions,
  out: LogSinks,
  signal: AbortSignal,
): Promise<void> {
  const { LogPath: path, HostConfig } = await call(engine.getContainer(id).inspect());
  const isInFile = HostConfig.LogConfig?.Type === 'json-file' && existsSync(path);
  if (!isInFile) return logsOfEngine(engine, id, options, out, signal);
  const isRunning = async () =>
    (await call(engine.getContainer(id).inspect()).catch(ignoreNotFound))?.State.Running === true;
  await readLog(path, { ...options, format: JSON_LOGS, isRunning }, out, signal);
}

async function logsOfEngine(
  engine: Engine,
  id: string,
  options: LogOptions,
  out: LogSinks,
  signal: AbortSignal,
): Promise<void> {
  const common = {
    stdout: true,
    stderr: true,
    timestamps: options.timestamps,
    ...(options.tailLines === undefined ? {} : { tail: options.tailLines }),
    ...(options.sinceMs === undefined ? {} : { since: (options.sinceMs / 1000).toFixed(3) }),
  };
  const container = engine.getContainer(id);
  // The log is always requested as a stream, even without `follow`, because dockerode would otherwise read
  // all of it into memory.
  const source = await call(logStream(container, { ...common, follow: options.follow }));
  const sink = options.tty
    ? passThrough(out.stdout)
    : demuxer(out.stdout, out.stderr, { hasTimestamps: options.timestamps });
  await copy(source, sink, signal);
}

/**
 * Requests the log as a stream. Without `follow`, dockerode's own method would read the whole log into
 * memory.
 */
function logStream(container: ReturnType<Engine['getContainer']>, query: object): Promise<Readable> {
  const { modem } = container as {
    modem: { dial(options: object, done: (err: unknown, data: unknown) => void): void };
  };
  return new Promise((resolve, reject) => {
    modem.dial(
      {
        path: `/containers/${container.id}/logs?`,
        method: 'GET',
        isStream: true,
        statusCodes: { 101: true, 200: true, 404: 'no such container', 500: 'server error', 409: 'conflict' },
        options: query,
      },
      (err, data) => (err ? reject(runtimeError(err)) : resolve(data as Readable)),
    );
  });
}
