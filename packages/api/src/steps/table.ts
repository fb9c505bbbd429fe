/**
 * Server-side tables with the columns that kubectl prints (upstream's `pkg/printers/internalversion`).
 * Invariants
 *   TAB-1  a row has as many cells as the table has columns
 */
import { assert } from '@kubelab/component-base';
import type { NamedResource } from '../errors.ts';
import type { ListMeta } from '../generated/types.ts';
import type { WithRules } from '../kind-rules.ts';
import { rulesOf } from '../kinds/index.ts';
import {
  columns,
  partialMetadata,
  type Table,
  type TablePrinter,
  type TableRow,
} from '../kinds/shared/table.ts';
import type { KubeObject } from '../meta.ts';

/** The printer for Roles, LimitRanges and all other kinds that define no columns. */
const fallback: TablePrinter<KubeObject> = {
  columns: columns('Name', 'Created At:date'),
  cells: ({ metadata }) => [metadata.name, metadata.creationTimestamp],
};

export interface TableOptions {
  readonly listMeta?: ListMeta | undefined;
  /** How much of the object each row includes. */
  readonly includeObject?: 'Metadata' | 'Object' | 'None' | undefined;
  readonly nowMs: number;
  /** Whether the table is for one object, as opposed to a list. */
  readonly isSingle?: boolean;
}

export function tableOf(
  rt: NamedResource & WithRules,
  objects: readonly KubeObject[],
  options: TableOptions,
): Table {
  const printer = rulesOf(rt).printer ?? fallback;
  const defaultName = options.isSingle === true ? undefined : printer.defaultOf?.(objects);
  return {
    kind: 'Table',
    apiVersion: 'meta.k8s.io/v1',
    metadata: options.listMeta ?? {},
    columnDefinitions: printer.columns,
    rows: sorted(printer, objects).map((object) => rowOf(printer, object, defaultName, options)),
  };
}

function sorted(printer: TablePrinter<KubeObject>, objects: readonly KubeObject[]): readonly KubeObject[] {
  if (printer.order === undefined) return objects;
  return objects.toSorted((a, b) => printer.order?.(a, b) ?? 0);
}

function rowOf(
  printer: TablePrinter<KubeObject>,
  object: KubeObject,
  defaultName: string | undefined,
  options: TableOptions,
): TableRow {
  const cells = printer.cells(object, options.nowMs);
  assert(cells.length === printer.columns.length, 'TAB-1', object.metadata.name);
  if (defaultName !== undefined && object.metadata.name === defaultName)
    cells[0] = `${defaultName} (default)`;
  const row: TableRow = { cells, object: rowObject(object, options) };
  const conditions = printer.conditions?.(object) ?? [];
  if (conditions.length > 0) row.conditions = conditions;
  return row;
}

function rowObject(object: KubeObject, options: TableOptions): unknown {
  switch (options.includeObject ?? 'Metadata') {
    case 'None':
      return null;
    case 'Object':
      return object;
    case 'Metadata':
      return partialMetadata(object.metadata);
  }
}
