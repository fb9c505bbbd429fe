import type { Flags, FlagSpecs } from '@kubelab/component-base';

export const FLAGS = {
  'authentication-config': {
    type: 'string',
    description: 'an AuthenticationConfiguration file with the issuers of ID tokens; changes are reloaded',
  },
  'oidc-issuer-url': {
    type: 'string',
    description: 'the URL of an OpenID Connect issuer whose ID tokens are accepted',
  },
  'oidc-client-id': { type: 'string', description: 'the required audience of ID tokens' },
  'oidc-ca-file': {
    type: 'string',
    description: "the CA that verifies the issuer's certificate; by default the system's CAs",
  },
  'oidc-username-claim': { type: 'string', default: 'sub', description: "the claim with the user's name" },
  'oidc-username-prefix': {
    type: 'string',
    description:
      "the prefix of user names, or '-' for none; by default the issuer's URL, except for the claim email",
  },
  'oidc-groups-claim': { type: 'string', description: "the claim with the user's groups" },
  'oidc-groups-prefix': { type: 'string', default: '', description: 'the prefix of group names' },
  'oidc-signing-algs': {
    type: 'list',
    description: 'the accepted signature algorithms, such as RS256; by default all asymmetric ones',
  },
  'oidc-required-claim': {
    type: 'list',
    default: [],
    description: 'claims that an ID token must have, as key=value',
  },
} as const satisfies FlagSpecs;

/** The OIDC flags, plus two general API server flags that are needed to validate the configuration file. */
export type OidcFlags = Flags<typeof FLAGS> & {
  readonly 'anonymous-auth': boolean | undefined;
  readonly 'service-account-issuer': readonly string[];
};
