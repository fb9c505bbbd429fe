/** The format of a server-side table (`meta.k8s.io/v1 Table`), and helpers to format its cells. */
import type { ListMeta, ObjectMeta } from '../../generated/types.ts';
import type { KubeObject } from '../../meta.ts';
import { ageOf } from './age.ts';

export type Cell = string | number | boolean;

export interface ColumnDefinition {
  readonly name: string;
  readonly type: 'string' | 'integer' | 'boolean' | 'date';
  /** The column's format. It is `name` for the column that shows the object's name. */
  readonly format: string;
  readonly description: string;
  /** Priority 0 columns are always shown. Priority 1 columns are only shown with `-o wide`. */
  readonly priority: number;
}

export interface RowCondition {
  readonly type: 'Completed';
  readonly status: 'True';
  readonly reason: string;
  readonly message: string;
}

export interface TableRow {
  cells: Cell[];
  conditions?: RowCondition[];
  object: unknown;
}

export interface Table {
  kind: 'Table';
  apiVersion: 'meta.k8s.io/v1';
  metadata: ListMeta;
  columnDefinitions: readonly ColumnDefinition[];
  rows: TableRow[];
}

/** Prints one kind. The number of cells must be equal to the number of columns. */
export interface TablePrinter<T extends KubeObject> {
  readonly columns: readonly ColumnDefinition[];
  cells(object: T, nowMs: number): Cell[];
  /** Sorts the rows. Without it, they keep the order of the list. */
  order?(a: T, b: T): number;
  /** Returns the name of the listed object whose row is marked `(default)`. */
  defaultOf?(objects: readonly T[]): string | undefined;
  /** The row's conditions. kubectl greys out a row that has the Completed condition. */
  conditions?(object: T): RowCondition[];
}

/**
 * Parses column definitions such as `Name`, `Desired:integer` and `|IP` (shown only with `-o wide`). The
 * first column contains the object's name.
 */
export function columns(...words: string[]): ColumnDefinition[] {
  return words.map((word, index) => {
    const isWide = word.startsWith('|');
    const [name = '', type = 'string'] = word.replace('|', '').split(':');
    return {
      name,
      type: type as ColumnDefinition['type'],
      format: index === 0 ? 'name' : '',
      description: DESCRIPTIONS[name] ?? '',
      priority: isWide ? 1 : 0,
    };
  });
}

const DESCRIPTIONS: Readonly<Record<string, string>> = {
  Name: 'Name of the object, unique among its kind in its namespace.',
  Age: 'Time since the object was created.',
  'Created At': 'When the server accepted the object.',
};

export const NONE = '<none>';
export const UNSET = '<unset>';
export const UNKNOWN = '<unknown>';

/** Joins the values, or returns `<none>` if the list is empty. */
export function joined(values: readonly string[] | undefined): string {
  return values === undefined || values.length === 0 ? NONE : values.join(',');
}

/** Formats labels as a sorted list such as `a=1,b=2`, or as `<none>` if there are none. */
export function labelsText(labels: Readonly<Record<string, string>> | undefined): string {
  return joined(
    Object.entries(labels ?? {})
      .map(([key, value]) => `${key}=${value}`)
      .sort(),
  );
}

/** Formats an optional boolean the way upstream prints a `*bool`: `True`, `False` or `<unset>`. */
export function boolText(value: boolean | undefined): string {
  return value === undefined ? UNSET : value ? 'True' : 'False';
}

/**
 * Returns the cells of a workload's Containers and Images columns (`-o wide`), each as a comma-separated
 * list.
 */
export function containerCells(
  spec: { containers?: { name: string; image?: string | undefined }[] } | undefined,
): [string, string] {
  const containers = spec?.containers ?? [];
  return [containers.map((c) => c.name).join(','), containers.map((c) => c.image ?? '').join(',')];
}

export function partialMetadata(metadata: ObjectMeta): object {
  return { kind: 'PartialObjectMetadata', apiVersion: 'meta.k8s.io/v1', metadata };
}

const SHOWN_MAX = 3;

/** Shows the first three values, and how many more there are. */
export function shortened(values: readonly string[], empty: string): string {
  if (values.length === 0) return empty;
  const more = values.length - SHOWN_MAX;
  return values.slice(0, SHOWN_MAX).join(',') + (more > 0 ? ` + ${more} more...` : '');
}

/**
 * Returns a table printer that fills in the Name and Age columns. `others` returns the cells of the remaining
 * columns.
 */
export function withNameAndAge<T extends KubeObject>(
  words: readonly string[],
  others: (object: T, nowMs: number) => Cell[],
): TablePrinter<T> {
  return {
    columns: columns(...words),
    cells: (object, nowMs) => {
      const { name, creationTimestamp } = object.metadata;
      return [name, ...others(object, nowMs)].toSpliced(
        words.indexOf('Age'),
        0,
        ageOf(creationTimestamp, nowMs),
      );
    },
  };
}

export const agePrinter: TablePrinter<KubeObject> = withNameAndAge(['Name', 'Age'], () => []);
