import type { MutatingAdmissionPolicy, ValidatingAdmissionPolicy } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';

/**
 * Rules shared by mutating and validating policies. The API server validates them in `admission/policies/configuration.ts`, as that needs
 * CEL.
 */
export const policyRules: KindRules<MutatingAdmissionPolicy | ValidatingAdmissionPolicy> = {
  acceptsAnyFinalizer: true,
  allowsUnconditionalUpdate: false,
  applyDefaults: defaultPolicy,
  desiredState: ({ spec }) => spec,
};

function defaultPolicy(policy: MutatingAdmissionPolicy | ValidatingAdmissionPolicy): void {
  policy.spec ??= {};
  policy.spec.failurePolicy ??= 'Fail';
  defaultMatch(policy.spec.matchConstraints);
}

interface Match {
  matchPolicy?: string | undefined;
  namespaceSelector?: object | undefined;
  objectSelector?: object | undefined;
  resourceRules?: { scope?: string | undefined }[] | undefined;
  excludeResourceRules?: { scope?: string | undefined }[] | undefined;
}

export function defaultMatch(match: Match | undefined): void {
  if (match === undefined) return;
  match.matchPolicy ??= 'Equivalent';
  match.namespaceSelector ??= {};
  match.objectSelector ??= {};
  for (const rule of [...(match.resourceRules ?? []), ...(match.excludeResourceRules ?? [])])
    rule.scope ??= '*';
}
