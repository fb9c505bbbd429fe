import type { OptionalPart } from '../part.ts';
import { FLAGS, type OidcFlags } from './flags.ts';

/** The other flags only have a meaning together with one of these. */
const SWITCHES = ['authentication-config', 'oidc-issuer-url', 'oidc-client-id', 'oidc-ca-file'] as const;

export const oidc: OptionalPart<OidcFlags> = {
  flags: FLAGS,
  async joinAuthenticator(authenticator, context) {
    if (SWITCHES.every((name) => context.flags[name] === undefined)) return;
    const { addIssuers } = await import('./add-issuers.ts');
    addIssuers(authenticator, context);
  },
};
