import type { Channel, Metadata } from '../channel.ts';
import { isRpcError } from '../status.ts';
import type { AuthenticateResponse } from './auth-messages.ts';
import { etcdServices } from './services.ts';

export interface EtcdUser {
  readonly name: string;
  readonly password: string;
}

const LOGIN_TIMEOUT_MS = 5000;
/**
 * The errors that a new token may fix. They mean that the token has expired, that it belongs to an earlier
 * auth revision, or that authentication has since been enabled.
 */
const STALE = [
  'etcdserver: invalid auth token',
  'etcdserver: revision of auth store is old',
  'etcdserver: user name is empty',
];

/** The token of one user, valid on every member of the cluster. */
export class Login {
  readonly #user: EtcdUser;
  /** An empty token means that authentication is disabled. */
  #token: Promise<string> | undefined;

  constructor(user: EtcdUser) {
    this.#user = user;
  }

  /**
   * Makes a call with the current token, and retries once with a new token if the current one is no longer
   * valid.
   */
  async ask<Res>(
    channel: Channel,
    metadata: Metadata,
    ask: (metadata: Metadata) => Promise<Res>,
  ): Promise<Res> {
    try {
      return await ask(await this.addTo(metadata, channel));
    } catch (error) {
      if (!isRpcError(error) || !this.forgetAfter(error.details)) throw error;
      return ask(await this.addTo(metadata, channel));
    }
  }

  /** Adds the token to `metadata`. Rejects with `RpcError` if the login fails. */
  async addTo(metadata: Metadata, channel: Channel): Promise<Metadata> {
    this.#token ??= this.#authenticate(channel);
    const token = await this.#token;
    return token === '' ? metadata : { ...metadata, token };
  }

  /**
   * Discards the auth token if a new token could fix the error whose message is `text`. Returns true if the
   * call should be retried.
   */
  forgetAfter(text: string): boolean {
    // Only compare the end of the text, because the message of a cancelled watch starts with its status code.
    if (!STALE.some((each) => text.endsWith(each))) return false;
    this.#token = undefined;
    return true;
  }

  async #authenticate(channel: Channel): Promise<string> {
    try {
      const { Auth } = etcdServices;
      const options = { timeoutMs: LOGIN_TIMEOUT_MS };
      const answer = await channel.unary<AuthenticateResponse>(Auth, 'Authenticate', this.#user, options);
      return answer.token;
    } catch (error) {
      if (isRpcError(error, 'FAILED_PRECONDITION')) return '';
      this.#token = undefined;
      throw error;
    }
  }
}
