import { createHash, timingSafeEqual } from 'node:crypto';
import type { FoundToken, TokenAuthenticator } from '../../contracts/authenticator.ts';
import type { User } from '../../core/user.ts';

/**
 * Authenticates the tokens in `--token-auth-file`, whose lines have the form `token,user,uid,"group1,group2"`. If a line is invalid, throws
 * an Error with its line number.
 */
export class TokenFile implements TokenAuthenticator {
  readonly #users: { readonly digest: Buffer; readonly user: User }[] = [];

  constructor(text: string) {
    for (const { line, fields } of csvRecords(text)) {
      const [token, name, uid, groups] = fields.map((field) => field.trim());
      if (!token || !name || uid === undefined)
        throw new Error(`token file line ${line}: expected token,user,uid[,groups]`);
      this.#users.push({
        digest: digestOf(token),
        user: { name, uid, groups: (groups ?? '').split(',').filter((group) => group !== '') },
      });
    }
  }

  authenticate(token: string): Promise<FoundToken | undefined> {
    const digest = digestOf(token);
    // Compare digests in constant time, so that timing does not reveal how close a wrong token is to a valid token.
    const found = this.#users.filter((entry) => timingSafeEqual(entry.digest, digest))[0];
    return Promise.resolve(found && { user: found.user, audiences: undefined });
  }
}

function digestOf(token: string): Buffer {
  return createHash('sha256').update(token).digest();
}

/**
 * Parses comma-separated values according to RFC 4180: a field may be in double quotes, in which case it may contain line breaks, and `""`
 * stands for one quote. Empty lines and lines that begin with `#` are ignored. Throws an Error for a quote that is not closed, or that ends
 * in the middle of a field.
 */
export function csvRecords(text: string): { readonly line: number; readonly fields: string[] }[] {
  const records: { line: number; fields: string[] }[] = [];
  let line = 1;
  for (let at = 0; at < text.length; ) {
    const start = line;
    const fields: string[] = [];
    for (;;) {
      const { value, end } = field(text, at, start);
      fields.push(value);
      line += text.slice(at, end).split('\n').length - 1;
      at = end + 1;
      if (text[end] !== ',') break;
    }
    line++;
    const isEmpty = fields.length === 1 && fields[0]?.trim() === '';
    if (!isEmpty && fields[0]?.startsWith('#') !== true) records.push({ line: start, fields });
  }
  return records;
}

/** Parses one field. Returns its value and the position of the comma, line break or end of text that follows it. */
function field(text: string, at: number, line: number): { value: string; end: number } {
  const plain = /[^,\n]*/y;
  const quoted = /[ \t]*"((?:[^"]|"")*)"[ \t\r]*(?=[,\n]|$)/y;
  quoted.lastIndex = at;
  const match = quoted.exec(text);
  if (match !== null) return { value: (match[1] ?? '').replaceAll('""', '"'), end: quoted.lastIndex };
  plain.lastIndex = at;
  const value = plain.exec(text)?.[0] ?? '';
  if (value.trimStart().startsWith('"'))
    throw new Error(`token file line ${line}: a quoted field is not closed correctly`);
  return { value, end: plain.lastIndex };
}
