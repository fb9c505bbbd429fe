import { ownValue } from '@kubelab/api';
import { childrenOf } from './check/checker.ts';
import type { CallNode, ComprehensionNode, Expression } from './syntax/ast.ts';
import { type CelType, DYN, isOptional } from './types.ts';

/**
 * The cost of each step in cel-go's units (one unit is about 50 ns in cel-go). The runtime cost and the
 * estimated cost use the same formulas. The runtime cost uses the actual sizes of values. The estimate uses
 * the maximum sizes that the schema allows.
 */

export const COST = { name: 1, list: 10, map: 30, struct: 40 } as const;
const PER_CHARACTER = 0.1;
const PER_PATTERN_CHARACTER = 0.25;
const AUTHORIZER_CHECK = 350_000;

export interface CallCost {
  readonly cost: number;
  /** The size of the result, if it can be derived from the arguments. */
  readonly size?: number;
}

const traversal = (size: number): number => Math.ceil(size * PER_CHARACTER);
const ONE: CallCost = { cost: 1 };

type Formula = (sizes: readonly number[]) => CallCost;

const readOnce: Formula = ([size = 0]) => ({ cost: traversal(size) });
const readOnceSameSize: Formula = ([size = 0]) => ({ cost: traversal(size), size });
const readTwice: Formula = ([size = 0]) => ({ cost: traversal(size * 2) });
const readSmaller: Formula = ([a = 0, b = 0]) => ({ cost: traversal(Math.min(a, b)) });
const perItem: Formula = ([size = 0]) => ({ cost: size });
const partOfUrl: Formula = ([size = 0]) => ({ cost: 1, size });
const joined: Formula = ([a = 0, b = 0]) => ({ cost: traversal(a + b), size: a + b });
const pattern: Formula = ([text = 0, regex = 0]) => ({
  cost: traversal(text + 1) * Math.ceil(regex * PER_PATTERN_CHARACTER),
});

/** Cost formulas, keyed by overload or by function. Any other call has a cost of 1. */
const BY_OVERLOAD: Readonly<Record<string, Formula>> = {
  add_bytes: joined,
  add_list: ([a = 0, b = 0]) => ({ cost: 1, size: a + b }),
  add_string: joined,
  bytes_to_string: readOnce,
  cidr_ip: () => ONE,
  compare_text: readSmaller,
  contains_string: ([text = 0, part = 0]) => ({ cost: traversal(text) * traversal(part) }),
  ends_with_string: readOnce,
  equals: readSmaller,
  in_list: ([, list = 0]) => ({ cost: list }),
  matches_string: pattern,
  not_equals: readSmaller,
  starts_with_string: readOnce,
  string_format: readOnce,
  string_to_bytes: readOnce,
  strings_quote: readOnce,
};

const BY_FUNCTION: Readonly<Record<string, Formula>> = {
  check: () => ({ cost: AUTHORIZER_CHECK }),
  cidr: readOnce,
  find: pattern,
  findAll: pattern,
  getEscapedPath: ([size = 0]) => ({ cost: 1, size: size * 3 }),
  getHost: partOfUrl,
  getHostname: partOfUrl,
  getPort: partOfUrl,
  getQuery: partOfUrl,
  getScheme: partOfUrl,
  includes: perItem,
  indexOf: perItem,
  'ip.isCanonical': readTwice,
  ip: readOnce,
  isCIDR: readOnce,
  isIP: readOnce,
  isQuantity: readOnce,
  isSemver: readOnce,
  isSorted: perItem,
  join: readOnce,
  lastIndexOf: perItem,
  lowerAscii: readOnceSameSize,
  max: perItem,
  min: perItem,
  quantity: readOnce,
  replace: ([text = 0, search = 0, replacement = 0]) => ({
    cost: traversal(text * 2),
    size: replacement <= search ? text : text * Math.max(1, replacement),
  }),
  semver: readOnce,
  split: ([size = 0]) => ({ cost: traversal(size * 2), size }),
  substring: readOnceSameSize,
  sum: perItem,
  trim: readOnceSameSize,
  upperAscii: readOnceSameSize,
  url: readOnceSameSize,
  validate: ([, text = 0]) => ({ cost: traversal(text + 1) * 32 }),
};

/**
 * Returns the cost of a call. `sizes` contains the size of the target, followed by the sizes of the
 * arguments. Numbers and booleans have size 1.
 */
export function callCost(name: string, overload: string, sizes: readonly number[]): CallCost {
  return formulaOf(name, overload)?.(sizes) ?? ONE;
}

/** Returns the cost formula for an overload or function, or undefined if its calls always cost 1. */
export function formulaOf(name: string, overload: string): Formula | undefined {
  return ownValue(BY_OVERLOAD, overload) ?? ownValue(BY_FUNCTION, name);
}

/**
 * For these overloads, cel-go's cost estimate uses the size of the argument, although the runtime cost uses
 * the size of the target.
 */
const ESTIMATED_BY_ARGUMENT = new Set(['starts_with_string', 'ends_with_string']);

interface Estimate {
  readonly cost: number;
  /** The size of the value, if it can be derived from the expression. */
  readonly size?: number;
  /** The size of each list item or map value. */
  readonly itemSize?: number;
  /**
   * The type that the schema declares, if the value comes directly from a variable. This type specifies the
   * value's maximum size.
   */
  readonly declared?: CelType | undefined;
}

/**
 * Returns the worst-case cost of a checked expression, assuming that variables are as large as their types
 * allow. For a schema's validation rule, `self` is the type of the value being validated.
 */
export function estimateCost(root: Expression, self?: CelType): number {
  return estimate(root, new Map(self === undefined ? [] : [[SELF, { cost: 0, declared: self }]])).cost;
}

type Locals = ReadonlyMap<string, Estimate>;
/** This is not a valid identifier, so it cannot clash with a variable. */
const SELF = '@self';

function estimate(node: Expression, locals: Locals): Estimate {
  switch (node.kind) {
    case 'literal':
      return { cost: 0, size: typeof node.value === 'string' ? node.value.length : 1 };
    case 'identifier':
      return { ...(locals.get(node.name) ?? { declared: node.type ?? DYN }), cost: COST.name };
    case 'select': {
      if (node.qualifiedName !== undefined) return { cost: COST.name, declared: node.type };
      const operand = estimate(node.operand, locals);
      if (node.isTest) return { cost: operand.cost, size: 1 };
      const isFree = !['map', 'struct', 'param'].includes(node.operand.type?.kind ?? '');
      const declared = operand.declared === undefined ? undefined : fieldType(operand.declared, node.field);
      return { cost: operand.cost + (isFree ? 0 : COST.name), declared };
    }
    case 'call':
      return estimateCall(node, locals);
    case 'list': {
      const items = node.items.map(({ value }) => estimate(value, locals));
      return {
        cost: COST.list + total(items),
        size: items.length,
        itemSize: Math.max(0, ...items.map((item, i) => sizeOf(item, node.items[i]?.value.type))),
      };
    }
    case 'map':
      return {
        cost: COST.map + total(childrenOf(node).map((child) => estimate(child, locals))),
        size: node.entries.length,
      };
    case 'struct':
      return { cost: COST.struct + total(childrenOf(node).map((child) => estimate(child, locals))) };
    case 'comprehension':
      return estimateFold(node, locals);
  }
}

function estimateCall(node: CallNode, locals: Locals): Estimate {
  const operands = childrenOf(node);
  const parts = operands.map((operand) => estimate(operand, locals));
  const sizes = parts.map((part, i) => sizeOf(part, operands[i]?.type));
  const [a, b, c] = parts;
  if (node.name === 'dyn' && a !== undefined) return { ...a, cost: a.cost + 1 };
  if (node.name === '_&&_' || node.name === '_||_') return { cost: total(parts), size: 1 };
  if (node.name === '_?_:_' && a !== undefined && b !== undefined && c !== undefined) {
    return { cost: a.cost + Math.max(b.cost, c.cost), size: Math.max(sizes[1] ?? 0, sizes[2] ?? 0) };
  }
  // Comparing the items of a list of strings reads each of them.
  const item = a?.declared?.kind === 'list' ? a.declared.params[0] : undefined;
  if (formulaOf(node.name, '') === perItem && (item?.kind === 'string' || item?.kind === 'bytes'))
    return { cost: total(parts) + (sizes[0] ?? 0) * (1 + traversal(item.elementsMax ?? 0)) };

  const costs = (node.overloads ?? []).map(({ id }) =>
    callCost(node.name, id, ESTIMATED_BY_ARGUMENT.has(id) ? sizes.slice(1) : sizes),
  );
  const known = costs.map(({ size }) => size).filter((size) => size !== undefined);
  const declared = node.name === '_[_]' && a?.declared !== undefined ? a.declared.params.at(-1) : undefined;
  const itemSize =
    node.name === '_+_' ? Math.max(a?.itemSize ?? Infinity, b?.itemSize ?? Infinity) : Infinity;
  return {
    cost: total(parts) + Math.max(0, ...costs.map(({ cost }) => cost)),
    ...(known.length === 0 ? {} : { size: Math.max(...known) }),
    ...(node.name === '_[_]' && a?.itemSize !== undefined ? { size: a.itemSize } : {}),
    ...(Number.isFinite(itemSize) ? { itemSize } : {}),
    declared,
  };
}

function estimateFold(node: ComprehensionNode, locals: Locals): Estimate {
  const range = estimate(node.range, locals);
  const start = estimate(node.start, locals);
  const inner = new Map(locals).set(node.accumulator, start);
  const isBind = node.condition.kind === 'literal' && node.condition.value === false;
  if (isBind) {
    const result = estimate(node.result, inner);
    return { ...result, cost: range.cost + start.cost + result.cost };
  }
  const rangeType = range.declared ?? node.range.type;
  const withVariables = new Map(inner);
  const computed = isComputed(node.range) ? locals.get(SELF) : undefined;
  for (const [i, name] of node.variables.entries()) {
    const isKey = rangeType?.kind === 'map' ? i === 0 : node.variables.length === 2 && i === 0;
    const declared = rangeType?.kind === 'map' ? rangeType.params[i] : rangeType?.params[0];
    withVariables.set(name, {
      cost: 0,
      ...(isKey && rangeType?.kind !== 'map' ? { size: 1 } : {}),
      ...(!isKey && range.itemSize !== undefined ? { size: range.itemSize } : {}),
      ...(range.declared !== undefined && declared !== undefined ? { declared } : {}),
      ...computed,
    });
  }
  const perItemCost = estimate(node.condition, withVariables).cost + estimate(node.step, withVariables).cost;
  const count = sizeOf(range, node.range.type);
  const isContainer = node.start.kind === 'list' || node.start.kind === 'map';
  const step = isContainer ? estimate(node.step, withVariables).itemSize : undefined;
  return {
    // Treats zero times infinity as zero.
    cost:
      range.cost +
      start.cost +
      (perItemCost === 0 ? 0 : perItemCost * count) +
      estimate(node.result, inner).cost,
    size: isContainer ? count : 1,
    ...(step === undefined ? {} : { itemSize: step }),
  };
}

/**
 * Reports whether a list or map is computed rather than read from a variable's field.
 *
 * This affects the cost estimate, because upstream looks up item sizes by their path from `self`. A computed
 * value has an empty path, so upstream assumes that its items are as large as `self`. If `self` is an object,
 * that size is zero. Published CRDs rely on this behaviour.
 */
function isComputed(range: Expression): boolean {
  if (range.kind === 'call') return range.name !== '_[_]';
  return range.kind !== 'identifier' && range.kind !== 'select';
}

const SCALARS = new Set(['bool', 'double', 'duration', 'int', 'timestamp', 'uint', 'null', 'type']);

function sizeOf({ size, declared }: Estimate, type: CelType | undefined): number {
  if (size !== undefined) return size;
  if (declared?.elementsMax !== undefined) return declared.elementsMax;
  const scalar = type !== undefined && isOptional(type) ? type.params[0] : type;
  return scalar !== undefined && (SCALARS.has(scalar.kind) || scalar.kind === 'opaque') ? 1 : Infinity;
}

function fieldType(type: CelType, field: string): CelType | undefined {
  const target = isOptional(type) ? type.params[0] : type;
  return target?.kind === 'map' ? target.params[1] : target?.field?.(field);
}

const total = (parts: readonly { readonly cost: number }[]): number =>
  parts.reduce((sum, { cost }) => sum + cost, 0);
