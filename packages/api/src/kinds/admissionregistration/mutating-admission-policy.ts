import type { MutatingAdmissionPolicy } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { UNSET, withNameAndAge } from '../shared/table.ts';
import { policyRules } from './policies.ts';

export const mutatingPolicyRules: KindRules<MutatingAdmissionPolicy> = {
  ...policyRules,
  printer: withNameAndAge(['Name', 'Mutations:integer', 'ParamKind', 'Age'], ({ spec }) => {
    const kind = spec?.paramKind;
    return [(spec?.mutations ?? []).length, kind === undefined ? UNSET : `${kind.apiVersion}/${kind.kind}`];
  }),
};
