import { createHash, timingSafeEqual } from 'node:crypto';
import { type Info, parse } from 'csv-parse/sync';
import type { FoundToken, TokenAuthenticator } from '../../contracts/authenticator.ts';
import type { User } from '../../core/user.ts';

/**
 * Authenticates the tokens in `--token-auth-file`, whose lines have the form
 * `token,user,uid,"group1,group2"`. If a line is invalid, throws an Error with its line number.
 */
export class TokenFile implements TokenAuthenticator {
  readonly #users: { readonly digest: Buffer; readonly user: User }[] = [];

  constructor(text: string) {
    for (const { record, info } of csvRecords(text)) {
      const [token, name, uid, groups] = record;
      if (!token || !name || uid === undefined)
        throw new Error(`token file line ${info.lines}: expected token,user,uid[,groups]`);
      this.#users.push({
        digest: digestOf(token),
        user: { name, uid, groups: (groups ?? '').split(',').filter((group) => group !== '') },
      });
    }
  }

  authenticate(token: string): Promise<FoundToken | undefined> {
    const digest = digestOf(token);
    // Compare digests in constant time, so that timing does not reveal how close a wrong token is to a valid
    // token.
    const found = this.#users.filter((entry) => timingSafeEqual(entry.digest, digest))[0];
    return Promise.resolve(found && { user: found.user, audiences: undefined });
  }
}

function digestOf(token: string): Buffer {
  return createHash('sha256').update(token).digest();
}

/** Parses CSV. Empty lines and lines that begin with `#` are ignored. */
function csvRecords(text: string) {
  return parse(text, {
    info: true,
    trim: true,
    comment: '#',
    comment_no_infix: true,
    skip_empty_lines: true,
    relax_column_count: true,
    record_delimiter: ['\r\n', '\n', '\r'],
  }) as unknown as { readonly record: string[]; readonly info: Info }[];
}
