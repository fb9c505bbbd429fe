import { existsSync } from 'node:fs';
import { Server, Socket } from 'node:net';
import type { Logger } from './log.ts';

/**
 * Cuts a member off from the others, for labs whose members share one machine and so have no cable to pull. While the file exists, the
 * process has no TCP connections: open ones are closed, and new ones fail as they do without a route. Unix sockets keep working. SIGUSR2
 * tells the process that the file was created or removed.
 *
 * It acts on the whole process, because Node's sockets do not say which member opened them. So only `runComponent` calls it.
 */
export function followCutFile(path: string | undefined, log: Logger): void {
  if (path === undefined) return;
  let isCut = false;
  let isPrepared = false;
  const look = () => {
    const next = existsSync(path);
    if (next === isCut) return;
    isCut = next;
    log.warn(isCut ? 'cut off from the other members by request' : 'reconnected to the other members');
    // The sockets are only patched in processes that are cut off at least once.
    if (!isPrepared) guardSockets(() => isCut);
    isPrepared = true;
    if (isCut) for (const socket of openConnections()) socket.destroy();
  };
  process.on('SIGUSR2', look);
  look();
}

function openConnections(): Socket[] {
  // An undocumented function of Node, but the only way to reach the sockets that libraries have opened.
  const { _getActiveHandles: list } = process as unknown as { _getActiveHandles?: () => unknown[] };
  const handles = list?.call(process) ?? [];
  return handles.filter(
    (handle) => handle instanceof Socket && handle.remoteAddress !== undefined,
  ) as Socket[];
}

function guardSockets(isCut: () => boolean): void {
  const connect = Reflect.get(Socket.prototype, 'connect') as (...args: unknown[]) => Socket;
  const guarded = function (this: Socket, ...args: unknown[]): Socket {
    if (!isCut() || isPath(args)) return Reflect.apply(connect, this, args);
    const error = Object.assign(new Error('connect EHOSTUNREACH (cut off by request)'), {
      code: 'EHOSTUNREACH',
    });
    process.nextTick(() => this.destroy(error));
    return this;
  };
  Socket.prototype.connect = guarded;
  const emit = Reflect.get(Server.prototype, 'emit') as (...args: unknown[]) => boolean;
  Server.prototype.emit = function (this: Server, event: string, ...args: unknown[]): boolean {
    if (
      event !== 'connection' ||
      !isCut() ||
      !(args[0] instanceof Socket) ||
      args[0].remoteAddress === undefined
    )
      return Reflect.apply(emit, this, [event, ...args]);
    args[0].destroy();
    return true;
  };
}

/** `connect('/run/x.sock')` or `connect({ path })`. Node's own callers pass the normalized arguments as one array. */
function isPath(args: readonly unknown[]): boolean {
  const first: unknown = Array.isArray(args[0]) ? args[0][0] : args[0];
  if (typeof first === 'string') return !/^\d+$/.test(first);
  return typeof first === 'object' && first !== null && 'path' in first && typeof first.path === 'string';
}
