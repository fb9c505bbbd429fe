import type { ValidatingAdmissionPolicy } from '../../generated/types.ts';
import { ageOf } from '../shared/age.ts';
import { columns, type TablePrinter, UNSET } from '../shared/table.ts';

export const admissionPolicyPrinter: TablePrinter<ValidatingAdmissionPolicy> = {
  columns: columns('Name', 'Validations:integer', 'ParamKind', 'Age'),
  cells: ({ metadata, spec }, nowMs) => {
    const kind = spec?.paramKind;
    return [
      metadata.name,
      (spec?.validations ?? []).length,
      kind === undefined ? UNSET : `${kind.apiVersion}/${kind.kind}`,
      ageOf(metadata.creationTimestamp, nowMs),
    ];
  },
};
