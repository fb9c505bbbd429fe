import { parentPort } from 'node:worker_threads';
import { compareSync, hashSync } from 'bcryptjs';

/** The worker thread of `passwords.ts`. Hashes are computed here because each takes tens of milliseconds. */
export interface PasswordJob {
  readonly id: number;
  readonly password: string;
  /** The hash to compare with, or the cost of a new one. */
  readonly against: string | number;
}
export interface PasswordAnswer {
  readonly id: number;
  readonly answer: string | boolean;
}

parentPort?.on('message', ({ id, password, against }: PasswordJob) => {
  const answer = typeof against === 'number' ? hashSync(password, against) : compareSync(password, against);
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a thread is no window
  parentPort?.postMessage({ id, answer } satisfies PasswordAnswer);
});
