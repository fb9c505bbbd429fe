import { Worker } from 'node:worker_threads';
import type { Clock, Timer } from '@kubelab/component-base';
import { RpcError, StatusCode } from '@kubelab/rpc';
import { EtcdError } from '../core/errors.ts';
import type { PasswordAnswer, PasswordJob } from './password-worker.ts';

export interface Passwords {
  hash(password: string): Promise<string>;
  /** Reports whether the password matches the hash. */
  matches(password: string, hash: Uint8Array): Promise<boolean>;
  stop(): void;
}

export interface BcryptOptions {
  readonly clock: Clock;
  /** etcd's `--bcrypt-cost`. Each increment doubles the hashing time. */
  readonly cost: number;
}

/** The maximum password length. bcrypt ignores any bytes beyond it. */
const PASSWORD_BYTES_MAX = 72;
/** The maximum length of the hashing queue. A limit is needed, because any client can send passwords. */
const WAITING_MAX = 256;
/** How long the worker thread may be idle before it is stopped. Stopping it frees several megabytes. */
const IDLE_MS = 10_000;

/**
 * Runs bcrypt in a thread of its own, one password at a time, so that heartbeats and other clients' requests
 * do not have to wait.
 */
export class BcryptPasswords implements Passwords {
  readonly #options: BcryptOptions;
  readonly #waiters = new Map<number, PromiseWithResolvers<string | boolean>>();
  #worker: Worker | undefined;
  #idle: Timer | undefined;
  #lastId = 0;

  constructor(options: BcryptOptions) {
    this.#options = options;
  }

  async hash(password: string): Promise<string> {
    if (Buffer.byteLength(password) > PASSWORD_BYTES_MAX) {
      throw new RpcError(StatusCode.UNKNOWN, 'bcrypt: password length exceeds 72 bytes');
    }
    return String(await this.#ask(password, this.#options.cost));
  }

  async matches(password: string, hash: Uint8Array): Promise<boolean> {
    if (hash.length === 0) return false;
    return (await this.#ask(password, Buffer.from(hash).toString())) === true;
  }

  stop(): void {
    this.#end(new EtcdError('stopped'));
  }

  async #ask(password: string, against: string | number): Promise<string | boolean> {
    if (this.#waiters.size >= WAITING_MAX) throw new EtcdError('tooManyRequests');
    this.#idle?.cancel();
    this.#worker ??= this.#start();
    const answer = Promise.withResolvers<string | boolean>();
    this.#waiters.set(++this.#lastId, answer);
    // oxlint-disable-next-line unicorn/require-post-message-target-origin -- this is a worker thread, not a browser window
    this.#worker.postMessage({ id: this.#lastId, password, against } satisfies PasswordJob);
    return answer.promise;
  }

  #start(): Worker {
    const worker = new Worker(new URL('./password-worker.ts', import.meta.url));
    worker.unref();
    worker.on('message', ({ id, answer }: PasswordAnswer) => {
      this.#waiters.get(id)?.resolve(answer);
      this.#waiters.delete(id);
      if (this.#waiters.size > 0) return;
      this.#idle = this.#options.clock.setTimer(IDLE_MS, () => this.stop());
    });
    worker.on('error', (error) => this.#end(error));
    return worker;
  }

  #end(error: unknown): void {
    this.#idle?.cancel();
    void this.#worker?.terminate();
    this.#worker = undefined;
    for (const waiter of this.#waiters.values()) waiter.reject(error);
    this.#waiters.clear();
  }
}
