import { plainText } from '@kubelab/inspect/plain-text';
import type { FieldChange } from '../../../src/core/field-changes.ts';

const VALUE_CHARACTERS_MAX = 300;

/** Lists fields with their old and new values. */
export function ChangeList({ changes }: { readonly changes: readonly FieldChange[] }) {
  return (
    <ul class="field-changes">
      {changes.map(({ field, before, after }) => (
        <li key={field}>
          {plainText(field)}: {before !== undefined && <del>{valueText(before)}</del>}
          {before !== undefined && after !== undefined && ' → '}
          {after !== undefined && <ins>{valueText(after)}</ins>}
        </li>
      ))}
    </ul>
  );
}

export function valueText(value: unknown): string {
  if (value === undefined) return 'nothing';
  const json = JSON.stringify(value, (_, each: unknown) => (typeof each === 'bigint' ? String(each) : each));
  return plainText(json, VALUE_CHARACTERS_MAX);
}
