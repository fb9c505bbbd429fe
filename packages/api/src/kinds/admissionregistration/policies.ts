import { invalid, withPaths } from '../../field-errors.ts';
import type {
  MatchResources,
  MutatingAdmissionPolicy,
  ParamKind,
  ValidatingAdmissionPolicy,
} from '../../generated/types.ts';
import { CLIENT_METADATA, type KindRules } from '../../kind-rules.ts';
import { type Errors, present } from '../shared/checks.ts';
import { validateConditions } from '../shared/conditions.ts';
import { UNSET, withNameAndAge } from '../shared/table.ts';

/**
 * Rules shared by mutating and validating policies. The API server validates them in
 * `admission/policies/configuration.ts`, as that needs CEL.
 */
const policyRules: KindRules<MutatingAdmissionPolicy | ValidatingAdmissionPolicy> = {
  acceptsAnyFinalizer: true,
  allowsUnconditionalUpdate: false,
  applyDefaults: defaultPolicy,
  desiredState: ({ spec }) => spec,
};

export const mutatingPolicyRules: KindRules<MutatingAdmissionPolicy> = {
  ...policyRules,
  printer: withNameAndAge(['Name', 'Mutations:integer', 'ParamKind', 'Age'], ({ spec }) => [
    (spec?.mutations ?? []).length,
    kindText(spec?.paramKind),
  ]),
};

export const validatingPolicyRules: KindRules<ValidatingAdmissionPolicy> = {
  ...policyRules,
  statusIgnores: CLIENT_METADATA,
  validateStatus: validatePolicyStatus,
  printer: withNameAndAge(['Name', 'Validations:integer', 'ParamKind', 'Age'], ({ spec }) => [
    (spec?.validations ?? []).length,
    kindText(spec?.paramKind),
  ]),
};

function* validatePolicyStatus({ status }: ValidatingAdmissionPolicy): Errors {
  const path = 'status.typeChecking.expressionWarnings';
  for (const [{ warning, fieldRef }, at] of withPaths(status?.typeChecking?.expressionWarnings, path)) {
    yield* present(`${at}.warning`, warning);
    yield* present(`${at}.fieldRef`, fieldRef.trim());
    const index = /\[([a-z]\w*)\]/i.exec(fieldRef)?.[1];
    if (index !== undefined)
      yield invalid(`${at}.fieldRef`, fieldRef, `invalid JSONPath: invalid array index ${index}`);
  }
  yield* validateConditions(status?.conditions, 'status.conditions');
}

function kindText(kind: ParamKind | undefined): string {
  return kind === undefined ? UNSET : `${kind.apiVersion}/${kind.kind}`;
}

function defaultPolicy(policy: MutatingAdmissionPolicy | ValidatingAdmissionPolicy): void {
  policy.spec ??= {};
  policy.spec.failurePolicy ??= 'Fail';
  defaultMatch(policy.spec.matchConstraints);
}

export function defaultMatch(match: MatchResources | undefined): void {
  if (match === undefined) return;
  match.matchPolicy ??= 'Equivalent';
  match.namespaceSelector ??= {};
  match.objectSelector ??= {};
  for (const rule of [...(match.resourceRules ?? []), ...(match.excludeResourceRules ?? [])])
    rule.scope ??= '*';
}
