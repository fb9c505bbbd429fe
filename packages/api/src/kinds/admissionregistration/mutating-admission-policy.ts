import type { MutatingAdmissionPolicy } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { ageOf } from '../shared/age.ts';
import { columns, UNSET } from '../shared/table.ts';
import { policyRules } from './policies.ts';

export const mutatingPolicyRules: KindRules<MutatingAdmissionPolicy> = {
  ...policyRules,
  printer: {
    columns: columns('Name', 'Mutations:integer', 'ParamKind', 'Age'),
    cells: ({ metadata, spec }, nowMs) => {
      const kind = spec?.paramKind;
      return [
        metadata.name,
        (spec?.mutations ?? []).length,
        kind === undefined ? UNSET : `${kind.apiVersion}/${kind.kind}`,
        ageOf(metadata.creationTimestamp, nowMs),
      ];
    },
  },
};
