import type { ValidatingAdmissionPolicy } from '../../generated/types.ts';
import { CLIENT_METADATA, type KindRules } from '../../kind-rules.ts';
import { UNSET, withNameAndAge } from '../shared/table.ts';
import { policyRules } from './policies.ts';

export const validatingPolicyRules: KindRules<ValidatingAdmissionPolicy> = {
  ...policyRules,
  statusIgnores: CLIENT_METADATA,
  printer: withNameAndAge(['Name', 'Validations:integer', 'ParamKind', 'Age'], ({ spec }) => {
    const kind = spec?.paramKind;
    return [(spec?.validations ?? []).length, kind === undefined ? UNSET : `${kind.apiVersion}/${kind.kind}`];
  }),
};
