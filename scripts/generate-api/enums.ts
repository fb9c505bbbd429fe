import type { GoTypes } from './go-types.ts';

/**
 * The content of `generated/enums.json`: the sorted values of each enum field, keyed by the definition's full
 * name and then by the field's name.
 */
export type EnumTable = Record<string, Record<string, readonly string[]>>;

export function enumTable(go: GoTypes, ids: Iterable<string>): EnumTable {
  const enumsOf = (id: string) =>
    go
      .fieldsOf(id)
      .map(({ name, type }) => [name, go.valuesOf(type)] as const)
      .filter(([, values]) => values.length > 0);
  const rows = [...ids]
    .filter((id) => id.startsWith('io.k8s.api.'))
    .sort()
    .map((id) => [id, Object.fromEntries(enumsOf(id))] as const);
  return Object.fromEntries(rows.filter(([, fields]) => Object.keys(fields).length > 0));
}
