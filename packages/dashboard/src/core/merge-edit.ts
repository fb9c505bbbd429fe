import { deltaOf, type Fields, isFields } from '@kubelab/inspect/recording';
import { type Document, isMap, isSeq } from 'yaml';
import { readDocuments } from './yaml-text.ts';

/**
 * Merges the user's edits with concurrent changes by controllers, using a three-way merge as `git` does. It
 * does no I/O. A field conflicts only if both sides changed it to different values.
 */
export interface Conflict {
  /** The field's path, such as `spec.replicas` or `spec.template.spec.containers[web].image`. */
  readonly field: string;
  readonly mine: unknown;
  readonly theirs: unknown;
}

export interface Merged {
  /**
   * The edited text with the concurrent changes merged in. Conflicting fields take their value from the side
   * selected by `prefer`.
   */
  readonly text: string;
  readonly conflicts: readonly Conflict[];
}

export interface Edit {
  /** The text as it was when editing began. */
  readonly base: string;
  readonly mine: string;
  readonly theirs: string;
  readonly prefer?: 'mine' | 'theirs';
  /** True for a kind without a status subresource, whose `status` is written like any other field. */
  readonly ownsStatus?: boolean;
}

/** The server sets these fields, so an edit of them has no effect and cannot conflict. */
export const SERVER_METADATA = [
  'uid',
  'resourceVersion',
  'generation',
  'creationTimestamp',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
  'managedFields',
];

/** Returns undefined unless each text is one valid YAML map. */
export function mergeEdit({ base, mine, theirs, prefer = 'mine', ownsStatus }: Edit): Merged | undefined {
  const [document, before, after] = [mine, base, theirs].map(onlyMapOf);
  if (document === undefined || before === undefined || after === undefined) return undefined;

  // Give all three versions the server's current value of each field that the user cannot change.
  const fixed = [...SERVER_METADATA.map((name) => ['metadata', name]), ...(ownsStatus ? [] : [['status']])];
  for (const path of fixed)
    for (const each of [document, before]) {
      if (!isMap(each.getIn(path.slice(0, -1)))) continue;
      if (after.hasIn(path)) each.setIn(path, after.getIn(path, true));
      else each.deleteIn(path);
    }

  const merge = new Merge(document, prefer);
  merge.value([], '', before.toJS(), document.toJS(), after.toJS());
  return { text: document.toString({ lineWidth: 0 }), conflicts: merge.conflicts };
}

function onlyMapOf(text: string): Document | undefined {
  const [first, ...others] = readDocuments(text).filter((document) => document.toJS() !== null);
  return others.length === 0 && first?.errors.length === 0 && isMap(first.contents) ? first : undefined;
}

type Path = readonly (string | number)[];

class Merge {
  readonly conflicts: Conflict[] = [];
  readonly #document: Document;
  readonly #prefer: 'mine' | 'theirs';

  constructor(document: Document, prefer: 'mine' | 'theirs') {
    this.#document = document;
    this.#prefer = prefer;
  }

  /** Merges a single value. `undefined` represents a missing value. */
  value(path: Path, field: string, base: unknown, mine: unknown, theirs: unknown): void {
    if (isSame(base, theirs) || isSame(mine, theirs)) return;
    if (isSame(base, mine)) {
      this.#take(path, theirs);
    } else if (isFields(mine) && isFields(theirs) && (isFields(base) || base === undefined)) {
      this.#fields(path, field, base ?? {}, mine, theirs);
    } else if (isNamedList(mine) && isNamedList(theirs) && (isNamedList(base) || base === undefined)) {
      this.#list(path, field, base ?? [], mine, theirs);
    } else {
      this.conflicts.push({ field, mine, theirs });
      if (this.#prefer === 'theirs') this.#take(path, theirs);
    }
  }

  #fields(path: Path, field: string, base: Fields, mine: Fields, theirs: Fields): void {
    for (const key of new Set([...Object.keys(base), ...Object.keys(theirs)])) {
      const name = /^[\w-]+$/.test(key) ? `${field === '' ? '' : '.'}${key}` : `[${key}]`;
      this.value([...path, key], field + name, base[key], mine[key], theirs[key]);
    }
  }

  /** Merges lists, matching their items by name instead of by position. */
  #list(
    path: Path,
    field: string,
    base: readonly Fields[],
    mine: readonly Fields[],
    theirs: readonly Fields[],
  ) {
    const names = new Set([...base, ...theirs].map(nameOf));
    const gone: number[] = [];
    for (const name of names) {
      const find = (list: readonly Fields[]) => list.find((item) => nameOf(item) === name);
      const place = mine.findIndex((item) => nameOf(item) === name);
      const [before, now] = [find(base), find(theirs)];
      if (now === undefined && isSame(before, mine[place])) gone.push(place);
      // Setting the index after the last item appends to the list.
      else
        this.value(
          [...path, place < 0 ? this.#lengthOf(path) : place],
          `${field}[${name}]`,
          before,
          mine[place],
          now,
        );
    }
    for (const place of gone.sort((a, b) => b - a)) if (place >= 0) this.#document.deleteIn([...path, place]);
  }

  #lengthOf(path: Path): number {
    const list = this.#document.getIn(path);
    return isSeq(list) ? list.items.length : 0;
  }

  #take(path: Path, value: unknown): void {
    if (value === undefined) this.#document.deleteIn(path);
    else if (path.length === 0) this.#document.contents = this.#document.createNode(value);
    else this.#document.setIn(this.#existing(path), this.#document.createNode(value));
  }

  /**
   * Turns each ancestor of `path` into a map if needed. An empty field (`labels:`) parses as null, so no key
   * could be added to it.
   */
  #existing(path: Path): Path {
    for (let length = 1; length < path.length; length++) {
      const part = path.slice(0, length);
      const node = this.#document.getIn(part);
      if (!isMap(node) && !isSeq(node)) this.#document.setIn(part, this.#document.createNode({}));
    }
    return path;
  }
}

/**
 * Reports whether the value is a list of uniquely named items, such as containers, environment variables,
 * volumes or conditions.
 */
function isNamedList(value: unknown): value is readonly Fields[] {
  if (!Array.isArray(value) || !value.every(isFields)) return false;
  const names = value.map(nameOf);
  return !names.includes('') && new Set(names).size === names.length;
}

function nameOf(item: Fields): string {
  const name = item.name ?? item.type ?? item.key;
  return typeof name === 'string' ? name : '';
}

function isSame(a: unknown, b: unknown): boolean {
  return Object.is(a, b) || deltaOf(a, b) === undefined;
}
