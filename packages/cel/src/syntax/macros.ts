import type { CallNode, ComprehensionNode, Expression, IdentifierNode, Literal } from './ast.ts';
import { SyntaxIssue } from './lexer.ts';

/** This name cannot be written in an expression, so it cannot shadow a user's variable. */
const ACCUMULATOR = '@result';

/** Expands a macro in the same way as cel-go, so that it has the same cost. */
export function expandMacro(node: CallNode): Expression {
  const { name, target, args, position } = node;
  if (target === undefined) return name === 'has' && args.length === 1 ? presenceTest(node) : node;
  if (name === 'bind' && target.kind === 'identifier' && target.name === 'cel' && args.length === 3)
    return bind(args, position);
  if (name === 'optMap' && args.length === 2)
    return optionalMap(node, (value) => call('optional.of', position, value));
  if (name === 'optFlatMap' && args.length === 2) return optionalMap(node, (value) => value);
  if (name === 'sortBy' && args.length === 2) {
    const keys = expandMacro({ ...node, name: 'map' });
    return { kind: 'call', position, name: '@sortByAssociatedKeys', target, args: [keys] };
  }
  const make = MACROS[`${name}/${args.length}`];
  if (make === undefined) return node;
  const two = /^(all|exists|exists_one|existsOne)$/.test(name)
    ? args.length === 3
    : name.startsWith('transform');
  const variables = args.slice(0, two ? 2 : 1).map(variableName);
  if (new Set(variables).size < variables.length) {
    throw new SyntaxIssue(args[1]?.position ?? position, `duplicate variable name: ${variables[0]}`);
  }
  const parts = make(args.slice(variables.length), args, position);
  return {
    kind: 'comprehension',
    position,
    range: target,
    variables,
    accumulator: ACCUMULATOR,
    result: identifier(ACCUMULATOR, position),
    ...parts,
  };
}

type Fold = Pick<ComprehensionNode, 'start' | 'condition' | 'step'> & { readonly result?: Expression };

/** Builds the loop that a macro expands to. `rest` contains the arguments that follow the loop variables. */
type Make = (rest: readonly Expression[], args: readonly Expression[], position: number) => Fold;

const all: Make = ([predicate], _args, at) => ({
  start: literal(true, at),
  condition: call('@not_strictly_false', at, accumulated(at)),
  step: call('_&&_', at, accumulated(at), given(predicate)),
});

const exists: Make = ([predicate], _args, at) => ({
  start: literal(false, at),
  condition: call('@not_strictly_false', at, call('!_', at, accumulated(at))),
  step: call('_||_', at, accumulated(at), given(predicate)),
});

const add = (value: Expression, at: number) => call('_+_', at, accumulated(at), value);
const onlyIf = (predicate: Expression | undefined, step: Expression, at: number) =>
  call('_?_:_', at, given(predicate), step, accumulated(at));

const existsOne: Make = ([predicate], _args, at) => ({
  start: literal(0n, at),
  condition: literal(true, at),
  step: onlyIf(predicate, add(literal(1n, at), at), at),
  result: call('_==_', at, accumulated(at), literal(1n, at)),
});

/**
 * Builds a macro that collects results into a list or map. Its last arguments are `transform`, or
 * `filter, transform`.
 */
function collect(
  start: Expression['kind'] & ('list' | 'map'),
  append: (transform: Expression, args: readonly Expression[], at: number) => Expression,
): Make {
  return (rest, args, at) => {
    const transform = given(rest.at(-1));
    const step = append(transform, args, at);
    return {
      start:
        start === 'list'
          ? { kind: 'list', position: at, items: [] }
          : { kind: 'map', position: at, entries: [] },
      condition: literal(true, at),
      step: rest.length === 1 ? step : onlyIf(rest[0], step, at),
    };
  };
}

const toList = collect('list', (transform, _args, at) => add(single(transform, at), at));
const toMap = collect('map', (transform, args, at) =>
  call('cel.@mapInsert', at, accumulated(at), given(args[0]), transform),
);
const toMapEntry = collect('map', (transform, _args, at) =>
  call('cel.@mapInsert', at, accumulated(at), transform),
);

const filter: Make = ([predicate], args, at) => toList([given(predicate), given(args[0])], args, at);

const MACROS: Readonly<Record<string, Make>> = {
  'all/2': all,
  'all/3': all,
  'exists/2': exists,
  'exists/3': exists,
  'exists_one/2': existsOne,
  'existsOne/2': existsOne,
  'exists_one/3': existsOne,
  'existsOne/3': existsOne,
  'map/2': toList,
  'map/3': toList,
  'filter/2': filter,
  'transformList/3': toList,
  'transformList/4': toList,
  'transformMap/3': toMap,
  'transformMap/4': toMap,
  'transformMapEntry/3': toMapEntry,
  'transformMapEntry/4': toMapEntry,
};

function presenceTest({ args: [field] }: CallNode): Expression {
  if (field?.kind !== 'select')
    throw new SyntaxIssue(field?.position ?? 0, 'invalid argument to has() macro');
  return { ...field, isTest: true };
}

/**
 * Binds a variable to a value as cel-go does, by building a comprehension over an empty list. The variable is
 * the comprehension's accumulator, and the value is its initial value.
 */
function bind([variable, value, result]: readonly (Expression | undefined)[], position: number): Expression {
  return {
    kind: 'comprehension',
    position,
    range: { kind: 'list', position, items: [] },
    variables: ['#unused'],
    accumulator: variableName(given(variable)),
    start: given(value),
    condition: literal(false, position),
    step: identifier(variableName(given(variable)), position),
    result: given(result),
  };
}

/**
 * Expands a macro such as `x.optMap(v, f(v))`. If `x` is empty, the result is empty. Otherwise the value of
 * `x` is bound to `v` and `f(v)` is evaluated.
 */
function optionalMap(
  { target, args: [variable, transform], position }: CallNode,
  wrap: (value: Expression) => Expression,
): Expression {
  const optional = given(target);
  const method = (name: string): Expression => ({ kind: 'call', position, target: optional, name, args: [] });
  const value = bind([variable, method('value'), transform], position);
  return call('_?_:_', position, method('hasValue'), wrap(value), call('optional.none', position));
}

function variableName(node: Expression): string {
  if (node.kind !== 'identifier') throw new SyntaxIssue(node.position, 'argument is not an identifier');
  return node.name;
}

function given(node: Expression | undefined): Expression {
  if (node === undefined) throw new Error('a macro was called with too few arguments');
  return node;
}

const identifier = (name: string, position: number): IdentifierNode => ({
  kind: 'identifier',
  position,
  name,
});
const accumulated = (position: number): IdentifierNode => identifier(ACCUMULATOR, position);
export const literal = (value: Literal, position: number): Expression => ({
  kind: 'literal',
  position,
  value,
});
const single = (value: Expression, position: number): Expression => ({
  kind: 'list',
  position,
  items: [{ value, isOptional: false }],
});
export const call = (name: string, position: number, ...args: Expression[]): Expression => ({
  kind: 'call',
  position,
  name,
  args,
});
