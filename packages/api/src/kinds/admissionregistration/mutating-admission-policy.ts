import type { MutatingAdmissionPolicy } from '../../generated/types.ts';
import { ageOf } from '../shared/age.ts';
import { columns, type TablePrinter, UNSET } from '../shared/table.ts';

export const mutatingPolicyPrinter: TablePrinter<MutatingAdmissionPolicy> = {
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
};
