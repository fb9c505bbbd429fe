import type {
  MutatingAdmissionPolicyBinding,
  ParamRef,
  ValidatingAdmissionPolicyBinding,
} from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { formatLabelSelector } from '../../selectors/labels.ts';
import { UNSET, withNameAndAge } from '../shared/table.ts';
import { defaultMatch } from './policies.ts';

/** The bindings of mutating and of validating policies have the same rules. They are validated where the policies are. */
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

// `ns/limits`, `*/limits` if the namespace is that of the judged object, or the selector.
function paramText(ref: ParamRef | undefined): string {
  if (ref?.name) return `${ref.namespace || '*'}/${ref.name}`;
  return ref?.selector === undefined ? UNSET : formatLabelSelector(ref.selector);
}
