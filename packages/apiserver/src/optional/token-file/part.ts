/** Static tokens from a file, which `token-file.ts` reads and checks. */
import type { Flags, FlagSpecs } from '@kubelab/component-base';
import { readText } from '../../flag-files.ts';
import type { OptionalPart } from '../part.ts';

const FLAGS = {
  'token-auth-file': {
    type: 'string',
    description: 'a CSV file of static tokens: token,user,uid,"group1,group2"',
  },
} as const satisfies FlagSpecs;

export const tokenFile: OptionalPart<Flags<typeof FLAGS>> = {
  flags: FLAGS,
  async joinAuthenticator(authenticator, { flags }) {
    const path = flags['token-auth-file'];
    if (path === undefined) return;
    const { TokenFile } = await import('./token-file.ts');
    // As in upstream, static tokens are checked before service account tokens.
    authenticator.tokens.unshift(new TokenFile(readText(path)));
  },
};
