import { AsyncLocalStorage } from 'node:async_hooks';
import type { Server, Socket } from 'node:net';
import { type Clock, sleepOn, type Timer } from '@kubelab/component-base';
import { guardSockets, type SocketGuard } from '@kubelab/component-base/cut-off';

/**
 * Identifies the member whose code is running. Node.js propagates this value to every callback and promise
 * that the code creates.
 */
const running = new AsyncLocalStorage<MemberScope>();
// Whether the socket guard is installed. The flag is process-wide, because the guard patches built-in Node.js
// classes.
let isGuarded = false;

/**
 * The timers and TCP sockets of one member in a shared process. It emulates what the kernel does when it
 * pauses or kills a process.
 * SHARE-1: a fault in one member does not affect another's timers or sockets.
 */
export class MemberScope implements SocketGuard {
  /** The member's clock. Its timers do not fire while the member is paused or after it has exited. */
  readonly clock: Clock;
  readonly fatal: (msg: string, err?: unknown) => void;
  /** Handles an error that the member's code did not catch. */
  onUncaught: MemberScope['fatal'];
  readonly #sockets = new Set<Socket>();
  readonly #servers = new Set<Server>();
  readonly #timers = new Set<Timer>();
  /** The callbacks that became due during the pause. Undefined while the member is not paused. */
  #held: (() => void)[] | undefined;
  #isCut = false;
  #isClosed = false;

  constructor(clock: Clock, fatal: MemberScope['fatal']) {
    if (!isGuarded) guardSockets(MemberScope.current);
    isGuarded = true;
    this.fatal = fatal;
    this.onUncaught = fatal;
    this.clock = {
      now: () => clock.now(),
      monotonic: () => clock.monotonic(),
      setTimer: (delayMs, fn) => this.#setTimer(clock, delayMs, fn),
      sleep: (delayMs, signal) => sleepOn(this.clock, delayMs, signal),
    };
  }

  /** Returns the scope of the member whose code is currently running. */
  static current(this: void): MemberScope | undefined {
    return running.getStore();
  }

  /**
   * Runs `code` in this component's scope. Every socket and timer that the code creates, now or later,
   * belongs to the component.
   */
  run<T>(code: () => T): T {
    return running.run(this, code);
  }

  get isCut(): boolean {
    return this.#isCut;
  }

  setCut(isCut: boolean): void {
    this.#isCut = isCut;
    if (isCut) this.#disconnect();
  }

  /**
   * Pauses the member. Its open connections are closed, because Node keeps reading from paused HTTP/2
   * sockets. New connections get no response.
   */
  pause(): void {
    this.#held ??= [];
    this.#disconnect();
  }

  resume(): void {
    const held = this.#held ?? [];
    this.#held = undefined;
    for (const goOn of held) this.run(() => queueMicrotask(goOn));
  }

  /** Closes the member's remaining servers and timers, so that its ports are free when it restarts. */
  close(): void {
    this.#isClosed = true;
    this.setCut(true);
    for (const server of this.#servers) if (server.listening) server.close();
    for (const timer of this.#timers) timer.cancel();
  }

  mayConnect(socket: Socket): boolean {
    this.#own(socket);
    return !this.#isCut && this.#held === undefined;
  }

  accept(socket: Socket, serve: () => void): void {
    this.#own(socket);
    if (this.#isCut) socket.destroy();
    else if (this.#held === undefined) serve();
    else {
      socket.on('error', () => socket.destroy());
      this.#held.push(() => socket.destroyed || serve());
    }
  }

  listening(server: Server): void {
    if (this.#isClosed) server.close();
    else this.#servers.add(server.once('close', () => this.#servers.delete(server)));
  }

  #own(socket: Socket): void {
    this.#sockets.add(socket.once('close', () => this.#sockets.delete(socket)));
  }

  #disconnect(): void {
    for (const socket of this.#sockets) this.run(() => socket.destroy());
  }

  #setTimer(clock: Clock, delayMs: number, fn: () => void): Timer {
    const fire = () => {
      if (this.#held !== undefined) this.#held.push(fire);
      else if (this.#timers.delete(timer)) fn();
    };
    const inner = clock.setTimer(delayMs, fire);
    const timer: Timer = {
      cancel: () => {
        this.#timers.delete(timer);
        inner.cancel();
      },
    };
    if (this.#isClosed) inner.cancel();
    else this.#timers.add(timer);
    return timer;
  }
}
