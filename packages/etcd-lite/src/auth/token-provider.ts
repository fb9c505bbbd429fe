import { EtcdError } from '../core/errors.ts';
import type { AuthInfo } from '../wire.ts';

/**
 * Issues a token once a user's password has been checked, and identifies the user by that token in later
 * calls. This is etcd's `TokenProvider` (server/auth/store.go).
 */
export interface TokenProvider {
  /**
   * Returns a new token prefix, to which the log entry's index is later appended. Returns '' if tokens do not
   * depend on the log.
   */
  newPrefix(): string;
  /**
   * Returns the token for a user whose password has been verified. `assigned` consists of the prefix from
   * `newPrefix` and the index of the log entry that recorded the authentication.
   */
  issue(username: string, authRevision: number, assigned: string): Promise<string>;
  /**
   * Returns the user of a token, or undefined if it is not valid. `authRevision` is the current auth
   * revision.
   */
  identify(token: string, authRevision: number): Promise<AuthInfo | undefined>;
  // The remaining methods are needed only by providers whose tokens are stored on the etcd members.
  /** Returns the index of the log entry that issued the token, or undefined if there is none. */
  entryOf?(token: string): number | undefined;
  /** Records that a log entry assigned the token to the user. */
  assigned?(token: string, username: string): void;
  /** Called when the user was deleted or the password changed. */
  forgetUser?(username: string): void;
  /** Called when auth was turned off, or the state was replaced by a snapshot. */
  forgetAll?(): void;
}

/** `--auth-token=''`: no tokens are issued, so only certificates identify a user. */
export const noTokens: TokenProvider = {
  newPrefix: () => '',
  issue() {
    throw new EtcdError('authFailed');
  },
  identify: () => Promise.resolve(undefined),
};
