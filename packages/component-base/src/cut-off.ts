import { existsSync } from 'node:fs';
import { Server, Socket } from 'node:net';
import type { Logger } from './log.ts';

/**
 * Simulates a network partition for a process that shares a machine with the rest of the lab. While the file
 * exists, open TCP connections are closed and new ones fail as if there were no route. Unix sockets keep
 * working. SIGUSR2 tells the process that the file was created or removed. This affects the whole process, so
 * only `runComponent` calls it.
 */
export function followCutFile(path: string | undefined, log: Logger): void {
  if (path === undefined) return;
  let isCut = false;
  let isPrepared = false;
  const look = () => {
    const next = existsSync(path);
    if (next === isCut) return;
    isCut = next;
    tellCut(log, isCut);
    // Patch the sockets on the first simulated network partition, so that a process that is never partitioned
    // stays unpatched.
    if (!isPrepared) guardSockets(() => (isCut ? REFUSE_ALL : undefined));
    isPrepared = true;
    if (isCut) for (const socket of openConnections()) socket.destroy();
  };
  process.on('SIGUSR2', look);
  look();
}

const REFUSE_ALL: SocketGuard = { mayConnect: () => false, accept: (socket) => void socket.destroy() };

export function tellCut(log: Logger, isCut: boolean): void {
  log.warn(
    isCut
      ? 'simulating a network partition: disconnected from the other components'
      : 'reconnected to the other components',
  );
}

function openConnections(): Socket[] {
  // This Node function is undocumented, but it is the only way to find the sockets that libraries have
  // opened.
  const { _getActiveHandles: list } = process as unknown as { _getActiveHandles?: () => unknown[] };
  const handles = list?.call(process) ?? [];
  return handles.filter(
    (handle) => handle instanceof Socket && handle.remoteAddress !== undefined,
  ) as Socket[];
}

/** Allows or blocks TCP connections. */
export interface SocketGuard {
  /** If this returns false, the connection fails as if there were no route. */
  mayConnect(socket: Socket): boolean;
  /**
   * Called for each incoming connection. The server does not see the connection until the guard calls
   * `serve`.
   */
  accept(socket: Socket, serve: () => void): void;
  listening?(server: Server): void;
}

/** Passes each new TCP connection of the process to the guard that `guardNow` currently returns, if any. */
export function guardSockets(guardNow: () => SocketGuard | undefined): void {
  const connect = Reflect.get(Socket.prototype, 'connect') as (...args: unknown[]) => Socket;
  const guarded = function (this: Socket, ...args: unknown[]): Socket {
    if (isPath(args) || guardNow()?.mayConnect(this) !== false) return Reflect.apply(connect, this, args);
    const error = Object.assign(new Error('connect EHOSTUNREACH (simulated network partition)'), {
      code: 'EHOSTUNREACH',
    });
    process.nextTick(() => this.destroy(error));
    return this;
  };
  Socket.prototype.connect = guarded;
  const emit = Reflect.get(Server.prototype, 'emit') as (...args: unknown[]) => boolean;
  Server.prototype.emit = function (this: Server, event: string, ...args: unknown[]): boolean {
    const [socket] = args;
    const goOn = () => Reflect.apply(emit, this, [event, ...args]);
    if (event === 'listening') guardNow()?.listening?.(this);
    if (event !== 'connection' || !(socket instanceof Socket) || socket.remoteAddress === undefined)
      return goOn();
    const guard = guardNow();
    if (guard === undefined) return goOn();
    guard.accept(socket, goOn);
    return true;
  };
}

/**
 * Reports whether `connect` was called with a Unix socket path: `connect('/run/x.sock')` or
 * `connect({ path })`. Node's internal callers pass the normalized arguments as one array.
 */
function isPath(args: readonly unknown[]): boolean {
  const first: unknown = Array.isArray(args[0]) ? args[0][0] : args[0];
  if (typeof first === 'string') return !/^\d+$/.test(first);
  return typeof first === 'object' && first !== null && 'path' in first && typeof first.path === 'string';
}
