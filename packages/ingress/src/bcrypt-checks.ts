import { createHash } from 'node:crypto';

/** Limits the queue, because any client can send passwords and each check takes tens of milliseconds. */
const WAITING_MAX = 32;
const ANSWERS_MAX = 10_000;

/** Checks passwords against bcrypt hashes one at a time. Results are cached, because browsers send the password with every request. */
export class BcryptChecks {
  readonly #answers = new Map<string, boolean>();
  #last: Promise<unknown> = Promise.resolve();
  #waitingCount = 0;

  /** The cached result of an earlier `ask`; undefined if there is none. */
  answer(password: string, hash: string): boolean | undefined {
    return this.#answers.get(keyOf(password, hash));
  }

  /** Resolves when the result is cached, or at once if the queue is full. */
  async ask(password: string, hash: string): Promise<void> {
    if (this.answer(password, hash) !== undefined || this.#waitingCount >= WAITING_MAX) return;
    this.#waitingCount += 1;
    const mine = this.#last.then(() => this.#compare(password, hash));
    this.#last = mine;
    await mine;
    this.#waitingCount -= 1;
  }

  async #compare(password: string, hash: string): Promise<void> {
    if (this.answer(password, hash) !== undefined) return;
    // Imported lazily, because few routes require passwords.
    const { compare } = await import('bcryptjs');
    const isRight = await compare(password, hash).catch(() => false);
    const [first] = this.#answers.keys();
    if (this.#answers.size >= ANSWERS_MAX && first !== undefined) this.#answers.delete(first);
    this.#answers.set(keyOf(password, hash), isRight);
  }
}

/** Hashes the cache key so that the password itself is not stored. */
function keyOf(password: string, hash: string): string {
  return createHash('sha256').update(`${hash}\n${password}`).digest('base64');
}
