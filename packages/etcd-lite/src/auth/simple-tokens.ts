import { assert, type Clock, type Random } from '@kubelab/component-base';
import type { AuthInfo } from '../wire.ts';
import type { TokenProvider } from './token-provider.ts';

interface Token {
  readonly username: string;
  readonly expiryMs: number;
}

export interface SimpleTokensOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** Time since the last use after which a token expires. */
  readonly ttlMs: number;
}

/**
 * Random tokens that members have to store: `<16 letters>.<index of the log entry that issued it>`. All
 * members learn each token from the log, so a client can use it with any member. Tokens are kept in memory
 * only: after a restart or a snapshot, clients have to log in again.
 * Invariants
 *   AUTH-4  a token belongs to one user, and becomes invalid when the user is deleted, the password changes,
 *           or the token is unused for its TTL
 */
export class SimpleTokens implements TokenProvider {
  readonly #options: SimpleTokensOptions;
  /** The stored tokens, in order of expiry. */
  readonly #tokens = new Map<string, Token>();

  constructor(options: SimpleTokensOptions) {
    this.#options = options;
  }

  newPrefix(): string {
    let prefix = '';
    while (prefix.length < PREFIX_LENGTH) {
      // Only use bytes below `UNBIASED_BELOW`, which is a multiple of `LETTERS.length`. Larger values would
      // make some letters more likely than others (modulo bias).
      for (const byte of this.#options.random.bytes(PREFIX_LENGTH))
        if (byte < UNBIASED_BELOW) prefix += LETTERS[byte % LETTERS.length];
    }
    return prefix.slice(0, PREFIX_LENGTH);
  }

  issue(_username: string, _authRevision: number, assigned: string): Promise<string> {
    return Promise.resolve(assigned);
  }

  identify(text: string, authRevision: number): Promise<AuthInfo | undefined> {
    const token = this.#tokens.get(text);
    if (token === undefined) return Promise.resolve(undefined);
    this.#tokens.delete(text);
    if (token.expiryMs <= this.#options.clock.monotonic()) return Promise.resolve(undefined);
    this.#remember(text, token.username);
    return Promise.resolve({ username: token.username, authRevision });
  }

  entryOf(text: string): number | undefined {
    const index = /^[^.]+\.(\d{1,15})$/.exec(text)?.[1];
    return index === undefined ? undefined : Number(index);
  }

  assigned(text: string, username: string): void {
    assert(!this.#tokens.has(text), 'AUTH-4', 'a token was issued twice');
    this.#dropExpired();
    this.#remember(text, username);
  }

  forgetUser(username: string): void {
    for (const [text, token] of this.#tokens) if (token.username === username) this.#tokens.delete(text);
  }

  forgetAll(): void {
    this.#tokens.clear();
  }

  #remember(text: string, username: string): void {
    const { clock, ttlMs } = this.#options;
    this.#tokens.set(text, { username, expiryMs: clock.monotonic() + ttlMs });
  }

  #dropExpired(): void {
    const nowMs = this.#options.clock.monotonic();
    for (const [text, { expiryMs }] of this.#tokens) {
      if (expiryMs > nowMs) return;
      this.#tokens.delete(text);
    }
  }
}

const LETTERS = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ';
const PREFIX_LENGTH = 16;
const UNBIASED_BELOW = 256 - (256 % LETTERS.length);
