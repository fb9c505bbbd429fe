import type { Decision, Authorizer } from '../contracts/authorizer.ts';
import { EVERYTHING } from './rules.ts';

/** The modes `AlwaysAllow` and `AlwaysDeny` of `--authorization-mode`. */
export const alwaysAllow: Authorizer = {
  authorize: (): Decision => ({ allowed: true, reason: '' }),
  listRules: () => ({ rules: EVERYTHING }),
};

export const alwaysDeny: Authorizer = {
  authorize: (): Decision => ({ allowed: false, reason: 'Everything is forbidden.' }),
};

export const AUTHORIZATION_MODES = ['Node', 'RBAC', 'ABAC', 'Webhook', 'AlwaysAllow', 'AlwaysDeny'] as const;
export type AuthorizationMode = (typeof AUTHORIZATION_MODES)[number];

/** Parses `--authorization-mode`. Throws an Error for an unknown or repeated mode. */
export function modesOf(names: readonly string[]): AuthorizationMode[] {
  if (names.length === 0) throw new Error('at least one authorization-mode must be passed');
  return names.map((name, index) => {
    const mode = AUTHORIZATION_MODES.find((one) => one === name);
    if (mode === undefined) throw new Error(`authorization-mode ${JSON.stringify(name)} is not a valid mode`);
    if (names.indexOf(name) !== index)
      throw new Error(`authorization-mode ${JSON.stringify(name)} is specified more than once`);
    return mode;
  });
}
