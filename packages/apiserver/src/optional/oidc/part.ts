/**
 * ID tokens of OpenID Connect issuers. `add-issuers.ts` takes the issuers from the flags or from the file that `jwt-config.ts` reads and
 * `jwt-problems.ts` validates; `oidc.ts` verifies tokens and makes users of their claims. The feature has no other part.
 */
import type { OptionalPart } from '../part.ts';
import { FLAGS, type OidcFlags } from './flags.ts';
import type { JwtIssuer } from './jwt-issuer.ts';

/** The other flags only have a meaning together with one of these. */
const SWITCHES = ['authentication-config', 'oidc-issuer-url', 'oidc-client-id', 'oidc-ca-file'] as const;

export const oidc: OptionalPart<OidcFlags> = {
  flags: FLAGS,
  async joinAuthenticator(authenticator, context) {
    const { released } = context;
    if (released !== undefined) {
      const issuers = new (await import('./oidc.ts')).OidcIssuers(context);
      released.useIssuers = (list) => issuers.use(list as readonly JwtIssuer[]);
      released.useIssuers(released.jwtIssuers);
      authenticator.tokens.push(issuers);
    }
    if (SWITCHES.every((name) => context.flags[name] === undefined)) return;
    const { addIssuers } = await import('./add-issuers.ts');
    addIssuers(authenticator, context);
  },
};
