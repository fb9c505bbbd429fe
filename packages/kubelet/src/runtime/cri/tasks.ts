/**
 * Runs commands in containers and sends signals through containerd's own API. CRI is not used, because it has
 * fewer options for running commands and cannot send signals.
 */
import { execFile } from 'node:child_process';
import { closeSync, constants, openSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { Socket } from 'node:net';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { harmless, hasCode } from '@kubelab/component-base/errors';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { loadProto } from '@kubelab/rpc';
import type { Channel } from '@kubelab/rpc/client';
import type { StreamIo } from '../../core/runtime.ts';
import { withReason } from './client.ts';

const run = promisify(execFile);
/** containerd's namespace for Kubernetes. */
const METADATA = { 'containerd-namespace': 'k8s.io' };
/** How long to keep reading a command's output after the command has exited. Docker does the same. */
const OUTPUT_GRACE_MS = 2000;
const READER_POLL_MS = 5;
const PROCESS_TYPE = 'types.containerd.io/opencontainers/runtime-spec/1/Process';

/**
 * The `process` section of an OCI runtime specification. Fields that are not listed here are passed on
 * unchanged.
 */
export interface ProcessSpec {
  readonly args: readonly string[];
  readonly env?: readonly string[];
  readonly cwd: string;
  readonly terminal?: boolean;
  readonly user: { readonly uid: number; readonly gid: number; readonly additionalGids?: readonly number[] };
}

export class Tasks {
  readonly #channel: Channel;
  readonly #service = loadProto('containerd-tasks').service('containerd.services.tasks.v1.Tasks');

  constructor(channel: Channel) {
    this.#channel = channel;
  }

  #call<T>(rpc: string, request: object): Promise<T> {
    return withReason(this.#channel.unary<T>(this.#service, rpc, request, { metadata: METADATA }));
  }

  /** Sends a signal to the container's first process. */
  async kill(containerId: string, signal: number): Promise<void> {
    await this.#call('Kill', { containerId, signal });
  }

  /** Lists the PIDs of the container's processes, in containerd's PID namespace. */
  async pids(containerId: string): Promise<number[]> {
    const { processes } = await this.#call<{ processes: { pid: number }[] }>('ListPids', { containerId });
    return processes.map(({ pid }) => pid);
  }

  /**
   * Runs a command in the container, and resolves with its exit code. The named pipes for the command's
   * standard streams are created under `folder`.
   */
  async exec(containerId: string, spec: ProcessSpec, io: StreamIo, folder: string): Promise<number> {
    const pipes = await mkdtemp(join(folder, 'exec-'));
    const place = { containerId, execId: pipes.slice(pipes.lastIndexOf('/') + 1) };
    const [stdin, stdout, stderr] = [join(pipes, 'stdin'), join(pipes, 'stdout'), join(pipes, 'stderr')];
    const isTerminal = spec.terminal === true;
    await run('mkfifo', ['-m', '600', stdin, stdout, stderr]);
    const outputs = [outputOf(stdout), ...(isTerminal ? [] : [outputOf(stderr)])];
    const sinks = [io.stdout, io.stderr];
    const done = new AbortController();
    const stop = () =>
      void this.#call('Kill', { ...place, signal: 9, all: true }).catch(
        harmless('the client is gone, and the command ends with its container at the latest'),
      );
    try {
      await this.#call('Exec', {
        ...place,
        stdin: io.stdin === undefined ? '' : stdin,
        stdout,
        stderr: isTerminal ? '' : stderr,
        terminal: isTerminal,
        spec: { typeUrl: PROCESS_TYPE, value: Buffer.from(JSON.stringify(spec)) },
      });
      const ends = outputs.map(({ socket }, i) => {
        const sink = sinks[i];
        if (sink === undefined) socket.resume();
        else socket.pipe(sink, { end: false }).once('close', () => socket.resume());
        return finished(socket).catch(harmless('only the end of the pipe matters here'));
      });
      try {
        await this.#call('Start', place);
        for (const { closeWriter } of outputs) closeWriter();
        if (io.signal.aborted) stop();
        io.signal.addEventListener('abort', stop, { once: true });
        io.onResize(({ width, height }) => {
          this.#call('ResizePty', { ...place, width, height }).catch(harmless('the terminal keeps its size'));
        });
        const [{ exitStatus }] = await Promise.all([
          this.#call<{ exitStatus: number }>('Wait', place).finally(() => done.abort()),
          io.stdin && this.#sendInput(place, io.stdin, stdin, done.signal),
        ]);
        // Wait only briefly for the pipes to close, because a background process may keep them open. Wait
        // longer if a slow client is still reading.
        const ended = Promise.all(ends).then(() => true);
        const isWaiting = () => outputs.some(({ socket }) => socket.readable && socket.isPaused());
        while (!(await Promise.race([ended, delay(OUTPUT_GRACE_MS, false, { ref: false })])))
          if (!isWaiting()) break;
        return exitStatus;
      } finally {
        io.signal.removeEventListener('abort', stop);
        await this.#call('DeleteProcess', place).catch(
          harmless('containerd drops the record with the container'),
        );
      }
    } finally {
      io.stdin?.unpipe();
      done.abort();
      for (const { socket, closeWriter } of outputs) {
        closeWriter();
        socket.destroy();
      }
      await removeTree(pipes);
    }
  }

  /** Starts copying the client's input to the command's named pipe. */
  async #sendInput(place: object, source: Readable, path: string, done: AbortSignal): Promise<void> {
    const input = await inputOf(path, done);
    if (input === undefined) return;
    // Closing this end is not enough, because containerd also holds the pipe open until `CloseIO`.
    input.once('finish', () => {
      this.#call('CloseIO', { ...place, stdin: true }).catch(
        harmless('the command or containerd has exited, which Wait reports'),
      );
    });
    if (source.destroyed) input.end();
    else source.once('close', () => input.end()).pipe(input);
  }
}

interface Output {
  readonly socket: Socket;
  /** Closes this process's write end, so that the pipe reaches EOF when the command exits. */
  readonly closeWriter: () => void;
}

/**
 * Opens a named pipe for reading. Also holds a write end open, because the pipe would reach EOF immediately
 * without a writer.
 */
function outputOf(path: string): Output {
  const reader = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  let writer: number | undefined = openSync(path, constants.O_WRONLY | constants.O_NONBLOCK);
  return {
    socket: new Socket({ fd: reader, readable: true, writable: false }),
    closeWriter() {
      if (writer !== undefined) closeSync(writer);
      writer = undefined;
    },
  };
}

/**
 * Opens a named pipe for writing as soon as it has a reader, and closes it at `done`. containerd opens its
 * end in the background, sometimes after `Start` has returned. If this end were already closed by then, the
 * kernel would have dropped the input, and the command would wait for it forever.
 */
async function inputOf(path: string, done: AbortSignal): Promise<Socket | undefined> {
  while (!done.aborted) {
    try {
      const fd = openSync(path, constants.O_WRONLY | constants.O_NONBLOCK);
      const socket = new Socket({ fd, readable: false, writable: true, signal: done });
      return socket.on('error', harmless('the command may exit without reading all of its input'));
    } catch (error) {
      if (!hasCode(error, 'ENXIO')) throw error;
    }
    await delay(READER_POLL_MS);
  }
  return undefined;
}
