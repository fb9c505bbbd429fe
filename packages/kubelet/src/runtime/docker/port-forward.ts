import { type ChildProcess, spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { fileURLToPath } from 'node:url';
import { type Clock, errorMessage, type Timer } from '@kubelab/component-base';
import { RuntimeError } from '../../core/runtime.ts';
import { connectToLocalhost } from './localhost.ts';

/**
 * How long an idle `Connector` process keeps running. It does not exit at once, because another connection
 * often follows.
 */
const IDLE_MS = 30_000;

/** The network namespace of a pod. */
export interface SandboxPlace {
  /** The pid of the sandbox's process; 0 if it is not running. */
  readonly pid: number;
  readonly isOnHost: boolean;
}

/**
 * Connects to a pod's `localhost` for port forwarding. A helper process (`Connector`) in the pod's network
 * namespace opens the connection and passes the socket back.
 */
export class PodPorts {
  readonly #place: (sandboxId: string) => Promise<SandboxPlace>;
  readonly #clock: Clock;
  readonly #connectors = new Map<number, Connector>();

  constructor(place: (sandboxId: string) => Promise<SandboxPlace>, clock: Clock) {
    this.#place = place;
    this.#clock = clock;
  }

  /** Connects to a port of the pod. On failure, throws a RuntimeError with the message that kubectl shows. */
  async connect(sandboxId: string, port: number): Promise<Socket> {
    const { pid, isOnHost } = await this.#place(sandboxId);
    if (pid === 0) throw new RuntimeError('refused', 'the pod is not running');
    if (!isOnHost) return this.#connector(pid).connect(port);
    return connectToLocalhost(port).catch((error: unknown) => Promise.reject(refused(port, error)));
  }

  close(): void {
    for (const connector of this.#connectors.values()) connector.stop();
  }

  #connector(pid: number): Connector {
    let connector = this.#connectors.get(pid);
    if (connector === undefined) {
      connector = new Connector(pid, this.#clock, () => this.#connectors.delete(pid));
      this.#connectors.set(pid, connector);
    }
    return connector;
  }
}

function refused(port: number, error: unknown): RuntimeError {
  return new RuntimeError(
    'refused',
    `failed to connect to localhost:${port} inside the pod: ${errorMessage(error)}`,
  );
}

interface Answer {
  readonly id: number;
  readonly error?: string;
}

/** A helper process that opens connections from inside a pod's network namespace. */
class Connector {
  readonly #child: ChildProcess;
  readonly #clock: Clock;
  readonly #waiting = new Map<
    number,
    { port: number; resolve: (socket: Socket) => void; reject: (error: Error) => void }
  >();
  #nextId = 0;
  #idle: Timer | undefined;

  constructor(pid: number, clock: Clock, onExit: () => void) {
    this.#clock = clock;
    // The bundler recognizes this form, and ships the program as JavaScript.
    const program = fileURLToPath(new URL('./connector.ts', import.meta.url));
    const words = [`--net=/proc/${pid}/ns/net`, process.execPath, ...process.execArgv, program];
    this.#child = spawn('nsenter', words, { stdio: ['ignore', 'ignore', 'ignore', 'ipc'] });
    const end = (error: Error) => {
      onExit();
      for (const { port, reject } of this.#waiting.values()) reject(refused(port, error));
      this.#waiting.clear();
    };
    this.#child.once('error', end);
    this.#child.once('exit', () => end(new Error('the port-forward helper process exited')));
    this.#child.on('message', (message, socket) =>
      this.#answer(message as Answer, socket as Socket | undefined),
    );
  }

  connect(port: number): Promise<Socket> {
    this.#idle?.cancel();
    const id = this.#nextId++;
    return new Promise((resolve, reject) => {
      this.#waiting.set(id, { port, resolve, reject });
      this.#child.send({ id, port }, (error) => {
        if (error) reject(refused(port, error));
      });
    });
  }

  stop(): void {
    this.#idle?.cancel();
    this.#child.kill();
  }

  #answer({ id, error }: Answer, socket: Socket | undefined): void {
    const waiting = this.#waiting.get(id);
    this.#waiting.delete(id);
    if (this.#waiting.size === 0) this.#idle = this.#clock.setTimer(IDLE_MS, () => this.stop());
    if (waiting === undefined) socket?.destroy();
    else if (socket === undefined) waiting.reject(refused(waiting.port, error ?? 'no connection'));
    // A socket loses its options on the way between processes.
    else waiting.resolve(Object.assign(socket, { allowHalfOpen: true }));
  }
}
