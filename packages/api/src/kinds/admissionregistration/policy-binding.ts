import type {
  MutatingAdmissionPolicyBinding,
  ParamRef,
  ValidatingAdmissionPolicyBinding,
} from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { formatLabelSelector } from '../../selectors/labels.ts';
import { UNSET, withNameAndAge } from '../shared/table.ts';
import { defaultMatch } from './policies.ts';

/**
 * The rules for both MutatingAdmissionPolicyBinding and ValidatingAdmissionPolicyBinding. They include no
 * validation, which is in the API server's admission policy code.
 */
export const policyBindingRules: KindRules<
  MutatingAdmissionPolicyBinding | ValidatingAdmissionPolicyBinding
> = {
  acceptsAnyFinalizer: true,
  allowsUnconditionalUpdate: false,
  applyDefaults: ({ spec }) => defaultMatch(spec?.matchResources),
  desiredState: ({ spec }) => spec,
  printer: withNameAndAge(['Name', 'PolicyName', 'ParamRef', 'Age'], ({ spec }) => {
    const ref = spec?.paramRef;
    return [spec?.policyName ?? '', paramText(ref)];
  }),
};

// Formats a paramRef as `ns/limits`, as `*/limits` if it uses the request's namespace, or as its selector.
function paramText(ref: ParamRef | undefined): string {
  if (ref?.name) return `${ref.namespace || '*'}/${ref.name}`;
  return ref?.selector === undefined ? UNSET : formatLabelSelector(ref.selector);
}
