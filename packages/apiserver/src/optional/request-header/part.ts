/**
 * Request header authentication: a trusted proxy authenticates the user and passes the identity in headers.
 * `request-header.ts` reads them.
 */
import { readFileSync } from 'node:fs';
import type { OptionalPart } from '../part.ts';
import { FLAGS, type RequestHeaderFlags } from './flags.ts';

export const requestHeader: OptionalPart<RequestHeaderFlags> = {
  flags: FLAGS,
  async joinAuthenticator(authenticator, { flags }) {
    const path = flags['requestheader-client-ca-file'];
    if (path === undefined) return;
    const { userOfHeaders } = await import('./request-header.ts');
    authenticator.frontProxy = {
      ca: readFileSync(path, 'utf8'),
      userOf: (request) => userOfHeaders(request, flags),
    };
  },
};
