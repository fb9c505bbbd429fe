/**
 * Runs commands in containers and sends signals through containerd's own API. CRI is not used, because it has fewer options for running
 * commands and cannot send signals.
 */
import { execFile } from 'node:child_process';
import { closeSync, constants, openSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { Socket } from 'node:net';
import { join } from 'node:path';
import { finished } from 'node:stream/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { loadProto } from '@kubelab/rpc';
import type { Channel } from '@kubelab/rpc/client';
import type { StreamIo } from '../types.ts';
import { withReason } from './client.ts';

const run = promisify(execFile);
/** containerd's namespace for Kubernetes. */
const METADATA = { 'containerd-namespace': 'k8s.io' };
/** How long to keep reading a command's output after the command has exited. Docker does the same. */
const OUTPUT_GRACE_MS = 2000;
const PROCESS_TYPE = 'types.containerd.io/opencontainers/runtime-spec/1/Process';

/** The `process` section of an OCI runtime specification. Fields that are not listed here are passed on unchanged. */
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
   * Runs a command in the container, and resolves with its exit code. The named pipes for the command's standard streams are created under
   * `folder`.
   */
  async exec(containerId: string, spec: ProcessSpec, io: StreamIo, folder: string): Promise<number> {
    const pipes = await mkdtemp(join(folder, 'exec-'));
    const place = { containerId, execId: pipes.slice(pipes.lastIndexOf('/') + 1) };
    const [stdin, stdout, stderr] = [join(pipes, 'stdin'), join(pipes, 'stdout'), join(pipes, 'stderr')];
    const isTerminal = spec.terminal === true;
    await run('mkfifo', ['-m', '600', stdin, stdout, stderr]);
    const outputs = [outputOf(stdout), ...(isTerminal ? [] : [outputOf(stderr)])];
    const sinks = [io.stdout, io.stderr];
    const input = io.stdin === undefined ? undefined : inputOf(stdin);
    const stop = () => void this.#call('Kill', { ...place, signal: 9, all: true }).catch(() => undefined);
    try {
      await this.#call('Exec', {
        ...place,
        stdin: input === undefined ? '' : stdin,
        stdout,
        stderr: isTerminal ? '' : stderr,
        terminal: isTerminal,
        spec: { typeUrl: PROCESS_TYPE, value: Buffer.from(JSON.stringify(spec)) },
      });
      const ends = outputs.map(({ socket }, i) => {
        const sink = sinks[i];
        if (sink === undefined) socket.resume();
        else socket.pipe(sink, { end: false }).once('close', () => socket.resume());
        return finished(socket).catch(() => undefined);
      });
      try {
        await this.#call('Start', place);
        for (const { closeWriter } of outputs) closeWriter();
        if (io.signal.aborted) stop();
        io.signal.addEventListener('abort', stop, { once: true });
        if (input !== undefined && io.stdin !== undefined) {
          io.stdin.once('close', () => input.end()).pipe(input);
          // Closing this end of the stdin pipe is not enough, because containerd also holds the pipe open. `CloseIO` makes containerd close
          // it too.
          input.once('finish', () => {
            this.#call('CloseIO', { ...place, stdin: true }).catch(() => undefined); // the command has just exited
          });
        }
        io.onResize(({ width, height }) => {
          this.#call('ResizePty', { ...place, width, height }).catch(() => undefined); // the command has just exited
        });
        const { exitStatus } = await this.#call<{ exitStatus: number }>('Wait', place);
        // Wait only briefly for the pipes to close, because a background process may keep them open. Wait longer if a slow client is still
        // reading.
        const ended = Promise.all(ends).then(() => true);
        const isWaiting = () => outputs.some(({ socket }) => socket.readable && socket.isPaused());
        while (!(await Promise.race([ended, delay(OUTPUT_GRACE_MS, false, { ref: false })])))
          if (!isWaiting()) break;
        return exitStatus;
      } finally {
        io.signal.removeEventListener('abort', stop);
        await this.#call('DeleteProcess', place).catch(() => undefined); // fails if the process never started
      }
    } finally {
      io.stdin?.unpipe();
      input?.destroy();
      for (const { socket, closeWriter } of outputs) {
        closeWriter();
        socket.destroy();
      }
      await rm(pipes, { recursive: true, force: true });
    }
  }
}

interface Output {
  readonly socket: Socket;
  /** Closes this process's write end, so that the pipe reaches EOF when the command exits. */
  readonly closeWriter: () => void;
}

/** Opens a named pipe for reading. Also holds a write end open, because the pipe would reach EOF immediately without a writer. */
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

/** Opens a named pipe for writing, even if it has no reader yet. */
function inputOf(path: string): Socket {
  const socket = new Socket({
    fd: openSync(path, constants.O_RDWR | constants.O_NONBLOCK),
    readable: false,
    writable: true,
  });
  socket.on('error', () => undefined); // the command may end without reading all of its input
  return socket;
}
