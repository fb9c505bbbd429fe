/**
 * OpenID Connect authentication. `add-issuers.ts` gets the issuers from the flags or from a file, which
 * `jwt-config.ts` reads and `jwt-problems.ts` validates. `oidc.ts` verifies tokens and maps their claims to
 * users. No other component has code for this feature.
 */
import type { OptionalPart } from '../part.ts';
import { FLAGS, type OidcFlags } from './flags.ts';

/** The other OIDC flags only take effect if one of these is set. */
const SWITCHES = ['authentication-config', 'oidc-issuer-url', 'oidc-client-id', 'oidc-ca-file'] as const;

export const oidc: OptionalPart<OidcFlags> = {
  flags: FLAGS,
  async joinAuthenticator(authenticator, context) {
    if (SWITCHES.every((name) => context.flags[name] === undefined)) return;
    const { addIssuers } = await import('./add-issuers.ts');
    addIssuers(authenticator, context);
  },
  createIssuers: async (context) => new (await import('./oidc.ts')).OidcIssuers(context),
};
