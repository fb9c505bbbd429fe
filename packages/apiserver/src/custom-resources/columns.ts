/** The columns of a custom resource in `kubectl get`. */
import type { CustomResourceColumnDefinition, KubeObject } from '@kubelab/api';
import { ageOf, type ColumnDefinition, type TablePrinter } from '@kubelab/api/server';
import { parseJsonPath, textOf } from './json-path.ts';

type Cell = ReturnType<TablePrinter<KubeObject>['cells']>[number];

const NAME: ColumnDefinition = {
  name: 'Name',
  type: 'string',
  format: 'name',
  description: 'Name of the object, unique among its kind in its namespace.',
  priority: 0,
};
const AGE: CustomResourceColumnDefinition = {
  name: 'Age',
  type: 'date',
  description: 'Time since the object was created.',
  jsonPath: '.metadata.creationTimestamp',
};

/** Returns the table printer for a custom resource. If the CRD defines no columns, an Age column is used. */
export function printerOf(columns: readonly CustomResourceColumnDefinition[] = []): TablePrinter<KubeObject> {
  const shown = columns.length === 0 ? [AGE] : columns;
  const paths = shown.map(({ jsonPath }) => parseJsonPath(jsonPath) ?? ((): unknown[] => []));
  return {
    columns: [NAME, ...shown.map(columnOf)],
    cells: (object, nowMs) => [
      object.metadata.name,
      ...shown.map(({ type }, i) => cellOf(type, paths[i]?.(object) ?? [], nowMs)),
    ],
  };
}

function columnOf({
  name,
  type,
  format = '',
  description,
  jsonPath,
  priority = 0,
}: CustomResourceColumnDefinition): ColumnDefinition {
  const text = description ?? `Custom resource definition column (in JSONPath format): ${jsonPath}`;
  return { name, type: type as ColumnDefinition['type'], format, description: text, priority };
}

/**
 * Converts the first matched value to a table cell. Returns null if there is no value of the column's type;
 * kubectl leaves the cell empty.
 */
function cellOf(type: string, values: readonly unknown[], nowMs: number): Cell {
  const nothing = null as unknown as Cell;
  const [value] = values;
  if (value === undefined || value === null) return nothing;
  // A 64-bit integer is written to JSON like a number.
  if (typeof value === 'bigint' && (type === 'integer' || type === 'number')) return value as unknown as Cell;
  switch (type) {
    case 'string':
      return typeof value === 'object' ? JSON.stringify(value) : textOf(value);
    case 'integer':
      return typeof value === 'number' ? Math.trunc(value) : nothing;
    case 'number':
      return typeof value === 'number' ? value : nothing;
    case 'boolean':
      return typeof value === 'boolean' ? value : nothing;
    case 'date':
      return typeof value === 'string' && !Number.isNaN(Date.parse(value))
        ? ageOf(value, nowMs)
        : '<invalid>';
    default:
      return nothing;
  }
}
