import { childrenOf } from './check/checker.ts';
import { callCost, COST, formulaOf } from './cost.ts';
import { CostLimitError, EvaluationError } from './errors.ts';
import { accepts, type Overload } from './functions/declare.ts';
import { findOptional } from './functions/optional.ts';
import type {
  CallNode,
  ComprehensionNode,
  Expression,
  Item,
  ListNode,
  MapNode,
  SelectNode,
  StructNode,
} from './syntax/ast.ts';
import { type CelType, isDynamic } from './types.ts';
import {
  CelMap,
  CelStruct,
  type CelValue,
  isList,
  LiteralMap,
  LiteralStruct,
  Optional,
  sizeOf,
  TypeValue,
} from './values.ts';

/** A node compiled to a function. That is faster than interpreting the tree for each object. */
export type Step = (run: Run) => CelValue;

/** The state of one evaluation. */
export class Run {
  readonly #variables: Readonly<Record<string, CelValue | (() => CelValue)>>;
  readonly #costMax: number;
  /**
   * The values of comprehension variables, by index. An error is stored like a value, and is only thrown when
   * the variable is used.
   */
  readonly locals: (CelValue | EvaluationError)[] = [];
  cost = 0;

  constructor(variables: Readonly<Record<string, CelValue | (() => CelValue)>>, costMax: number) {
    this.#variables = variables;
    this.#costMax = costMax;
  }

  spend(cost: number): void {
    this.cost += cost;
    if (this.cost > this.#costMax) throw new CostLimitError();
  }

  /**
   * Returns a variable's value. A variable given as a function is evaluated lazily, only if the expression
   * uses it.
   */
  variable(name: string): CelValue {
    const value = Object.hasOwn(this.#variables, name) ? this.#variables[name] : undefined;
    if (value === undefined) throw new EvaluationError(`no such attribute(s): ${name}`);
    return typeof value === 'function' ? value() : value;
  }
}

type Places = ReadonlyMap<string, number>;

export function toSteps(node: Expression, places: Places = new Map()): Step {
  switch (node.kind) {
    case 'literal': {
      const { value } = node;
      return () => value;
    }
    case 'identifier':
      return readName(node.name, node, places);
    case 'select':
      return node.qualifiedName === undefined
        ? select(node, places)
        : readName(node.qualifiedName, node, places);
    case 'call':
      return call(node, places);
    case 'list':
      return makeList(node, places);
    case 'map':
      return makeMap(node, places);
    case 'struct':
      return makeStruct(node, places);
    case 'comprehension':
      return fold(node, places);
  }
}

function readName(name: string, { type }: Expression, places: Places): Step {
  const place = places.get(name);
  if (place !== undefined) {
    return (run) => {
      run.spend(COST.name);
      const value = run.locals[place];
      if (value instanceof EvaluationError) throw value;
      return value ?? null;
    };
  }
  const named = type?.kind === 'type' ? type.params[0] : undefined;
  if (named !== undefined) return () => new TypeValue(named);
  return (run) => {
    run.spend(COST.name);
    return run.variable(name);
  };
}

function select({ operand, field, isTest }: SelectNode, places: Places): Step {
  const target = toSteps(operand, places);
  const find = (value: CelValue): CelValue | undefined => {
    if (value instanceof CelMap || value instanceof CelStruct) return value.find(field);
    throw new EvaluationError(value === null ? `no such key: ${field}` : 'no such overload');
  };
  if (isTest) {
    return (run) => {
      const value = target(run);
      const inner = value instanceof Optional ? value.value : value;
      // As in cel-go, a value without fields, such as null, does not cause an error here.
      return (inner instanceof CelMap || inner instanceof CelStruct) && inner.find(field) !== undefined;
    };
  }
  return (run) => {
    const value = target(run);
    run.spend(COST.name);
    if (value instanceof Optional) return findOptional(value, field);
    const found = find(value);
    if (found === undefined) throw new EvaluationError(`no such key: ${field}`);
    return found;
  };
}

function call(node: CallNode, places: Places): Step {
  const { name } = node;
  const operands = childrenOf(node);
  const steps = operands.map((operand) => toSteps(operand, places));
  const [a, b, c] = steps;
  if (a !== undefined && b !== undefined) {
    if (name === '_&&_') return either(a, b, false);
    if (name === '_||_') return either(a, b, true);
    if (name === '_?_:_' && c !== undefined) return (run) => (asBool(a(run)) ? b(run) : c(run));
    if (name === '_?._') return (run) => findOptional(a(run), b(run));
    if (name === '_+_' && isAccumulator(operands[0]) && operands[1]?.kind === 'list') return append(a, b);
  }
  if (name === '@not_strictly_false' && a !== undefined) return notStrictlyFalse(a);

  const overloads = node.overloads ?? [];
  const [only] = overloads;
  if (only !== undefined && overloads.length === 1 && operands.every(({ type }) => isKnown(type))) {
    return callOne(only, steps);
  }
  return (run) => {
    const args = steps.map((step) => step(run));
    const overload = overloads.find((candidate) => fits(candidate, args));
    if (overload === undefined) throw new EvaluationError('no such overload');
    run.spend(callCost(name, overload.id, args.map(costSize)).cost);
    return overload.run(...args);
  };
}

/**
 * Compiles a call for which the checker found exactly one overload, so that none has to be selected at run
 * time.
 */
function callOne({ name, id, run: apply }: Overload, steps: readonly Step[]): Step {
  const formula = formulaOf(name, id);
  const [a, b] = steps;
  if (formula === undefined && steps.length === 2 && a !== undefined && b !== undefined) {
    return (run) => {
      run.spend(1);
      return apply(a(run), b(run));
    };
  }
  return (run) => {
    const args = steps.map((step) => step(run));
    run.spend(formula?.(args.map(costSize)).cost ?? 1);
    return apply(...args);
  };
}

const costSize = (value: CelValue): number => sizeOf(value) ?? 1;
const isKnown = (type: CelType | undefined): boolean => type !== undefined && !isDynamic(type);

const fits = ({ args }: Overload, values: readonly CelValue[]): boolean =>
  args.every((type, i) => accepts(type, values[i] ?? null));

const isAccumulator = (node: Expression | undefined): boolean =>
  node?.kind === 'identifier' && node.name.startsWith('@');

/**
 * Appends items to a comprehension's accumulator in place. No copy is needed, because nothing else references
 * the accumulator.
 */
function append(accumulated: Step, more: Step): Step {
  return (run) => {
    const list = accumulated(run) as CelValue[];
    list.push(...(more(run) as readonly CelValue[]));
    run.spend(1);
    return list;
  };
}

function asBool(value: CelValue): boolean {
  if (typeof value !== 'boolean') throw new EvaluationError('no such overload');
  return value;
}

/**
 * Implements `||` if `decisive` is true, and `&&` if it is false. If one operand determines the result, an
 * error in the other is ignored.
 */
function either(left: Step, right: Step, decisive: boolean): Step {
  return (run) => {
    const a = attempt(left, run);
    if (a === decisive) return decisive;
    const b = attempt(right, run);
    if (b === decisive) return decisive;
    if (a instanceof EvaluationError) throw a;
    if (b instanceof EvaluationError) throw b;
    return !decisive;
  };
}

function attempt(step: Step, run: Run): boolean | EvaluationError {
  try {
    return asBool(step(run));
  } catch (err) {
    if (err instanceof EvaluationError) return err;
    throw err;
  }
}

function notStrictlyFalse(condition: Step): Step {
  return (run) => {
    run.spend(1);
    return attempt(condition, run) !== false;
  };
}

/**
 * Compiles an item of a list, map or struct. The step returns undefined for an optional item that has no
 * value.
 */
function itemStep(node: Item, places: Places): (run: Run) => CelValue | undefined {
  const step = toSteps(node.value, places);
  if (!node.isOptional) return step;
  return (run) => {
    const value = step(run);
    return value instanceof Optional ? value.value : undefined;
  };
}

function makeList({ items }: ListNode, places: Places): Step {
  const steps = items.map((each) => itemStep(each, places));
  return (run) => {
    const list = steps.map((step) => step(run)).filter((value) => value !== undefined);
    run.spend(COST.list);
    return list;
  };
}

function makeMap({ entries }: MapNode, places: Places): Step {
  const steps = entries.map((entry) => ({ key: toSteps(entry.key, places), step: itemStep(entry, places) }));
  return (run) => {
    const map = new LiteralMap();
    for (const { key, step } of steps) {
      const value = step(run);
      if (value !== undefined) map.set(key(run), value);
    }
    run.spend(COST.map);
    return map;
  };
}

function makeStruct({ fields, type }: StructNode, places: Places): Step {
  const steps = fields.map((field) => ({ name: field.name, step: itemStep(field, places) }));
  return (run) => {
    const values = new Map<string, CelValue>();
    for (const { name, step } of steps) {
      const value = step(run);
      if (value !== undefined) values.set(name, value);
    }
    run.spend(COST.struct);
    if (type === undefined) throw new Error('a struct was evaluated before it was type-checked');
    return new LiteralStruct(type, values);
  };
}

function fold(node: ComprehensionNode, places: Places): Step {
  const range = toSteps(node.range, places);
  const start = toSteps(node.start, places);
  // Allocate new indexes, so that a variable that shadows an outer variable does not overwrite it.
  const next = Math.max(-1, ...places.values()) + 1;
  const withAccumulator = new Map(places).set(node.accumulator, next);
  const withVariables = new Map(withAccumulator);
  for (const [i, name] of node.variables.entries()) withVariables.set(name, next + 1 + i);
  const condition = toSteps(node.condition, withVariables);
  const step = toSteps(node.step, withVariables);
  const result = toSteps(node.result, withAccumulator);
  const hasTwo = node.variables.length === 2;
  return (run) => {
    const items = range(run);
    run.locals[next] = start(run);
    for (const [first, second] of pairsOf(items, hasTwo)) {
      run.locals[next + 1] = first;
      if (hasTwo) run.locals[next + 2] = second;
      if (condition(run) === false) break;
      try {
        run.locals[next] = step(run);
      } catch (err) {
        if (!(err instanceof EvaluationError)) throw err;
        run.locals[next] = err;
      }
    }
    return result(run);
  };
}

function* pairsOf(items: CelValue, hasTwo: boolean): Generator<[CelValue, CelValue]> {
  if (isList(items)) {
    for (const [i, item] of items.entries()) yield hasTwo ? [BigInt(i), item] : [item, null];
  } else if (items instanceof CelMap) {
    for (const key of items.keys()) yield [key, hasTwo ? (items.find(key) ?? null) : null];
  } else {
    throw new EvaluationError('no such overload');
  }
}
