import { ownValue } from '../helpers/own-value.ts';

/**
 * A set of field paths, as a tree. Path elements are written as FieldsV1 writes them:
 *
 *   f:spec             a field or map key
 *   k:{"name":"web"}   the list element that has these keys
 *   v:"x"              a value of a set
 *
 * Sets are never changed once built, except by the builder functions here.
 */
export interface FieldSet {
  /** Whether the path to this node is itself in the set. */
  isMember: boolean;
  readonly children: Map<string, FieldSet>;
}

export function emptySet(): FieldSet {
  return { isMember: false, children: new Map() };
}

export function isEmpty(set: FieldSet): boolean {
  if (set.isMember) return false;
  for (const child of set.children.values()) if (!isEmpty(child)) return false;
  return true;
}

export function pathsOf(set: FieldSet): string[][] {
  return set.isMember ? [[], ...pathsBelow(set, [])] : pathsBelow(set, []);
}

/** Lists the paths below a node in upstream's order: the direct members first, then their descendants. */
function pathsBelow({ children }: FieldSet, prefix: readonly string[]): string[][] {
  const elements = inOrder(children.keys());
  const members = elements.filter((element) => children.get(element)?.isMember === true);
  const below = elements.flatMap((element) =>
    pathsBelow(children.get(element) ?? emptySet(), [...prefix, element]),
  );
  return [...members.map((element) => [...prefix, element]), ...below];
}

/** Returns the child with that name, and creates it if necessary. */
export function childOf(set: FieldSet, element: string): FieldSet {
  let child = set.children.get(element);
  if (child === undefined) set.children.set(element, (child = emptySet()));
  return child;
}

/** Removes empty branches in place. Only for a set that is still being built. */
export function dropEmpty(set: FieldSet): FieldSet {
  for (const [element, child] of set.children) {
    if (dropEmpty(child).children.size === 0 && !child.isMember) set.children.delete(element);
  }
  return set;
}

export function union(a: FieldSet, b: FieldSet): FieldSet {
  const children = new Map(a.children);
  for (const [element, child] of b.children) {
    const own = a.children.get(element);
    children.set(element, own === undefined ? child : union(own, child));
  }
  return { isMember: a.isMember || b.isMember, children };
}

/** Returns the paths of `a` that are not in `b`, without empty branches. */
export function difference(a: FieldSet, b: FieldSet): FieldSet {
  const children = new Map<string, FieldSet>();
  for (const [element, child] of a.children) {
    const other = b.children.get(element);
    const left = other === undefined ? child : difference(child, other);
    if (!isEmpty(left)) children.set(element, left);
  }
  return { isMember: a.isMember && !b.isMember, children };
}

/** Returns the paths that are in both `a` and `b`, without empty branches. */
export function intersection(a: FieldSet, b: FieldSet): FieldSet {
  const children = new Map<string, FieldSet>();
  for (const [element, child] of a.children) {
    const other = b.children.get(element);
    const common = other === undefined ? emptySet() : intersection(child, other);
    if (!isEmpty(common)) children.set(element, common);
  }
  return { isMember: a.isMember && b.isMember, children };
}

export function isEqual(a: FieldSet, b: FieldSet): boolean {
  return isEmpty(difference(a, b)) && isEmpty(difference(b, a));
}

/**
 * Converts a field set to the FieldsV1 format, such as `{"f:spec":{"f:replicas":{}}}`. If a path with
 * children is itself in the set, it also gets the key `.`.
 */
export function toFieldsV1(set: FieldSet): Record<string, unknown> {
  return fieldsV1Of(set, false);
}

function fieldsV1Of({ children }: FieldSet, isMember: boolean): Record<string, unknown> {
  // A plain object is safe: every key has a prefix such as `f:`, so no key can be `__proto__`.
  const json: Record<string, unknown> = isMember && children.size > 0 ? { '.': {} } : {};
  for (const element of inOrder(children.keys())) {
    const child = children.get(element);
    if (child !== undefined) json[element] = fieldsV1Of(child, child.isMember);
  }
  return json;
}

/**
 * Sorts fields by name, and list elements by their key values. Numbers are compared numerically, so 80 comes
 * before 443.
 */
export function inOrder(elements: Iterable<string>): string[] {
  const sorted = [...elements].sort();
  const last = sorted.at(-1);
  const hasKeys = sorted.length > 1 && (last?.startsWith('k:') === true || last?.startsWith('v:') === true);
  return hasKeys && sorted.some((element) => HAS_NUMBER.test(element))
    ? sorted.sort(compareElements)
    : sorted;
}

const HAS_NUMBER = /^v:-?\d|^k:.*:-?\d/;

function compareElements(a: string, b: string): number {
  const [left, right] = [a, b].map(valuesOf);
  for (const [index, value] of (left ?? []).entries()) {
    const other = right?.[index];
    if (value === other) continue;
    if (typeof value === 'number' && typeof other === 'number') return value - other;
    return String(value) < String(other) ? -1 : 1;
  }
  return 0;
}

function valuesOf(element: string): unknown[] {
  if (element.startsWith('f:')) return [element];
  const value: unknown = JSON.parse(element.slice(2));
  return typeof value === 'object' && value !== null ? Object.values(value) : [value];
}

/** Parses a field set from FieldsV1 format. Keys with an unknown prefix are ignored. */
export function fromFieldsV1(json: unknown): FieldSet {
  const set = emptySet();
  if (typeof json !== 'object' || json === null) return set;
  for (const [element, below] of Object.entries(json)) {
    if (!/^[fkvi]:/.test(element)) continue;
    const child = fromFieldsV1(below);
    child.isMember = isLeaf(below);
    set.children.set(element, child);
  }
  return set;
}

/** Whether `json`, a field set in FieldsV1 format, contains any path of `set`. */
export function overlaps(json: unknown, set: FieldSet): boolean {
  if (typeof json !== 'object' || json === null) return false;
  for (const [element, child] of set.children) {
    const below = ownValue(json as Record<string, unknown>, element);
    if (below !== undefined && ((child.isMember && isLeaf(below)) || overlaps(below, child))) return true;
  }
  return false;
}

/** Whether `json`, a field set in FieldsV1 format, contains all paths of `set`. */
export function holds(json: unknown, set: FieldSet): boolean {
  if (typeof json !== 'object' || json === null) return isEmpty(set);
  for (const [element, child] of set.children) {
    const below = ownValue(json as Record<string, unknown>, element);
    if (below === undefined ? !isEmpty(child) : (child.isMember && !isLeaf(below)) || !holds(below, child))
      return false;
  }
  return true;
}

/** Reports whether a FieldsV1 node is itself a member of the set: it is empty or has the key `.`. */
function isLeaf(below: unknown): boolean {
  const keys = Object.keys(below ?? {});
  return keys.length === 0 || keys.includes('.');
}

/** Formats a path for conflict messages, such as `.spec.template.spec.containers[name="web"].image`. */
export function pathText(path: readonly string[]): string {
  return path.map(elementText).join('');
}

function elementText(element: string): string {
  const text = element.slice(2);
  if (element.startsWith('f:')) return `.${text}`;
  if (element.startsWith('v:')) return `[=${text}]`;
  if (element.startsWith('i:')) return `[${text}]`;
  const keys = Object.entries(JSON.parse(text) as object);
  return `[${keys.map(([key, value]) => `${key}=${JSON.stringify(value)}`).join(',')}]`;
}
