import { createHash } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import { harmless } from '@kubelab/component-base/errors';
import { Semaphore } from '@kubelab/component-base/semaphore';
import { isSame, shaCrypt } from './core/htpasswd.ts';

/** Limits the queue, because any client can send passwords and each check takes tens of milliseconds. */
const WAITING_MAX = 32;
const ANSWERS_MAX = 10_000;
/**
 * The limit of the system's `crypt`. The cost of SHA-crypt grows with the square of the password's length.
 */
const PASSWORD_BYTES_MAX = 512;

/**
 * Checks passwords against slow hashes one at a time. Results are cached, because browsers send the password
 * with every request.
 */
export class SlowChecks {
  readonly #answers = new Map<string, boolean>();
  readonly #turn = new Semaphore(1);
  #waitingCount = 0;

  /**
   * Returns whether the password matches the hash, or undefined if the result is not cached and the queue is
   * full.
   */
  async check(password: string, hash: string): Promise<boolean | undefined> {
    const key = keyOf(password, hash);
    if (this.#answers.has(key) || this.#waitingCount >= WAITING_MAX) return this.#answers.get(key);
    this.#waitingCount += 1;
    await this.#turn.run(() => this.#compare(key, password, hash));
    this.#waitingCount -= 1;
    return this.#answers.get(key);
  }

  async #compare(key: string, password: string, hash: string): Promise<void> {
    if (this.#answers.has(key)) return;
    const isRight = await (hash.startsWith('$2') ? isBcrypt(password, hash) : isShaCrypt(password, hash));
    const [first] = this.#answers.keys();
    if (this.#answers.size >= ANSWERS_MAX && first !== undefined) this.#answers.delete(first);
    this.#answers.set(key, isRight);
  }
}

async function isBcrypt(password: string, hash: string): Promise<boolean> {
  // Imported lazily, because few routes require passwords.
  const { compare } = await import('bcryptjs');
  return (await compare(password, hash).catch(harmless('a malformed hash matches no password'))) ?? false;
}

async function isShaCrypt(password: string, hash: string): Promise<boolean> {
  if (Buffer.byteLength(password) > PASSWORD_BYTES_MAX) return false;
  const steps = shaCrypt(password, hash);
  for (;;) {
    const { done, value } = steps.next();
    if (done === true) return isSame(value, hash);
    await setImmediate();
  }
}

/** Hashes the cache key so that the password itself is not stored. */
function keyOf(password: string, hash: string): string {
  return createHash('sha256').update(`${hash}\n${password}`).digest('base64');
}
