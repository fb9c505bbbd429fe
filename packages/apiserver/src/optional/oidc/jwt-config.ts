import { fieldErrorsMessage, invalid } from '@kubelab/api';
import type { AnonymousRule } from '../../contracts/authenticator.ts';
import { checkConfiguration, type Shape } from '../../core/unknown-fields.ts';
import type { JwtIssuer } from './jwt-issuer.ts';
import { issuerProblems } from './jwt-problems.ts';

export interface Authentication {
  readonly jwtIssuers: readonly JwtIssuer[];
  /** If this is undefined, `--anonymous-auth` applies. */
  readonly anonymous: AnonymousRule | undefined;
}

const CLAIM: Shape = { claim: true, prefix: true, expression: true };
const SHAPE: Shape = {
  apiVersion: true,
  kind: true,
  jwt: [
    {
      issuer: {
        url: true,
        discoveryURL: true,
        certificateAuthority: true,
        audiences: true,
        audienceMatchPolicy: true,
        egressSelectorType: true,
      },
      claimValidationRules: [{ claim: true, requiredValue: true, expression: true, message: true }],
      claimMappings: {
        username: CLAIM,
        groups: CLAIM,
        uid: { claim: true, expression: true },
        extra: [{ key: true, valueExpression: true }],
      },
      userValidationRules: [{ expression: true, message: true }],
    },
  ],
  anonymous: { enabled: true, conditions: [{ path: true }] },
};

/**
 * Reads an AuthenticationConfiguration. Throws an Error that lists the invalid fields. `ownIssuers` are the
 * service account token issuers, which cannot also be JWT issuers.
 */
export function authenticationOf(value: unknown, ownIssuers: readonly string[] = []): Authentication {
  const config = (value ?? {}) as {
    apiVersion?: string;
    kind?: string;
    jwt?: JwtIssuer[];
    anonymous?: AnonymousRule;
  };
  checkConfiguration(config, 'AuthenticationConfiguration', SHAPE);
  const { jwt: issuers = [], anonymous } = config;
  const problems = [...issuerProblems(issuers, ownIssuers)];
  if (anonymous?.enabled !== true && (anonymous?.conditions ?? []).length > 0) {
    const why = 'enabled should be set to true when conditions are defined';
    problems.push(invalid('anonymous.conditions', anonymous?.conditions, why));
  }
  if (problems.length > 0) throw new Error(fieldErrorsMessage(problems));
  return { jwtIssuers: issuers, anonymous };
}
