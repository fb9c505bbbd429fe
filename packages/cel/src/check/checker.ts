import type { Issue } from '../errors.ts';
import type { Overload } from '../functions/declare.ts';
import type {
  CallNode,
  ComprehensionNode,
  Expression,
  ListNode,
  MapNode,
  SelectNode,
  StructNode,
} from '../syntax/ast.ts';
import {
  BOOL,
  BYTES,
  type CelType,
  DOUBLE,
  DURATION,
  DYN,
  ERROR,
  formatType,
  INT,
  isDynamic,
  isOptional,
  isSameType,
  listOf,
  mapOf,
  NULL,
  opaque,
  optionalOf,
  STRING,
  TIMESTAMP,
  typeOf,
  UINT,
  unwrapOptional,
} from '../types.ts';
import { typeOfValue } from '../values.ts';
import { Bindings, moreGeneral } from './unify.ts';

/** The names that an expression may use. */
export interface Scope {
  readonly variables: ReadonlyMap<string, CelType>;
  readonly functions: ReadonlyMap<string, readonly Overload[]>;
  /** Returns the type of a struct literal such as `Object.spec{…}`, or undefined if the name is unknown. */
  readonly structType?: ((name: string) => CelType | undefined) | undefined;
}

/**
 * Determines the type of every node and the matching overloads of every call. Returns the errors in the
 * expression.
 */
export function check(root: Expression, scope: Scope): Issue[] {
  const checker = new Checker(scope);
  checker.check(root);
  checker.settle(root);
  return checker.issues;
}

const PARSING_FUNCTIONS = new Set(['duration', 'timestamp', 'matches']);

class Checker {
  readonly issues: Issue[] = [];
  readonly #scope: Scope;
  readonly #locals: Map<string, CelType>[] = [];
  #bindings = new Bindings();
  /**
   * Greater than 0 while checking the arguments of `format`, the only function that accepts a list literal
   * with mixed types.
   */
  #mayMix = 0;

  constructor(scope: Scope) {
    this.#scope = scope;
  }

  check(node: Expression): CelType {
    node.type = this.#typeOf(node);
    return node.type;
  }

  /**
   * Resolves the final type of each node. A type that was inferred early may contain type parameters that
   * were only bound later.
   */
  settle(node: Expression): void {
    node.type = this.#bindings.resolve(node.type ?? DYN, true);
    for (const child of childrenOf(node)) this.settle(child);
  }

  #fail({ position }: { position: number }, message: string): CelType {
    this.issues.push({ position, message });
    return ERROR;
  }

  #typeOf(node: Expression): CelType {
    switch (node.kind) {
      case 'literal':
        return typeOfValue(node.value);
      case 'identifier':
        return this.#variable(node.name) ?? this.#fail(node, undeclared(node.name));
      case 'select':
        return this.#select(node);
      case 'call':
        return this.#call(node);
      case 'list':
        return this.#list(node);
      case 'map':
        return this.#map(node);
      case 'struct':
        return this.#struct(node);
      case 'comprehension':
        return this.#comprehension(node);
    }
  }

  #variable(name: string): CelType | undefined {
    return (
      this.#locals.findLast((locals) => locals.has(name))?.get(name) ??
      this.#scope.variables.get(name) ??
      this.#namedType(name)
    );
  }

  /** Resolves a type name that is used as a value, such as `int` in `type(x) == int`. */
  #namedType(name: string): CelType | undefined {
    const type = TYPE_NAMES.get(name) ?? this.#scope.structType?.(name);
    return type === undefined ? undefined : typeOf(type);
  }

  #select(node: SelectNode): CelType {
    const name = node.isTest ? undefined : qualifiedName(node);
    const isLocal = name !== undefined && this.#locals.some((locals) => locals.has(name.split('.')[0] ?? ''));
    const named =
      name === undefined || isLocal ? undefined : (this.#scope.variables.get(name) ?? this.#namedType(name));
    if (named !== undefined && name !== undefined) {
      node.qualifiedName = name;
      return named;
    }
    const type = this.#field(node, this.check(node.operand), node.field);
    return node.isTest ? BOOL : type;
  }

  #field(node: Expression, operandType: CelType, field: string): CelType {
    const operand = this.#bindings.resolve(operandType);
    const target = unwrapOptional(operand);
    let type = DYN;
    if (target.kind === 'map') type = target.params[1] ?? DYN;
    else if (target.kind === 'struct')
      type = target.field?.(field) ?? this.#fail(node, `undefined field '${field}'`);
    else if (target.kind === 'param') this.#bindings.isAssignable(DYN, target);
    else if (!isDynamic(target) && target.kind !== 'error') {
      this.#fail(node, `type '${formatType(target)}' does not support field selection`);
    }
    return isOptional(operand) ? optionalOf(type) : type;
  }

  #call(node: CallNode): CelType {
    if (node.name === '_?._') return this.#optionalField(node);
    const isFormat = node.name === 'format' && node.target !== undefined;
    if (isFormat) this.#mayMix += 1;
    const argTypes = node.args.map((arg) => this.check(arg));
    if (isFormat) this.#mayMix -= 1;
    if (node.name === '_&&_' || node.name === '_||_') return this.#logical(node, argTypes);
    const { target } = node;
    // A macro can put the same call node in two places, so it may have been resolved already.
    if (target === undefined || node.isNamespaced === true) return this.#resolve(node, node.name, argTypes);
    const prefix = qualifiedName(target);
    if (prefix !== undefined && this.#scope.functions.get(`${prefix}.${node.name}`) !== undefined) {
      node.name = `${prefix}.${node.name}`;
      node.isNamespaced = true;
      return this.#resolve(node, node.name, argTypes);
    }
    return this.#resolve(node, node.name, [this.check(target), ...argTypes], true);
  }

  #logical(node: CallNode, argTypes: readonly CelType[]): CelType {
    for (const [i, type] of argTypes.entries())
      if (!this.#bindings.isAssignable(type, BOOL)) this.#mismatch(node.args[i] ?? node, BOOL, type);
    return BOOL;
  }

  #optionalField(node: CallNode): CelType {
    const [operand, field] = node.args;
    if (operand === undefined || field?.kind !== 'literal' || typeof field.value !== 'string') return ERROR;
    field.type = STRING;
    const type = this.#field(node, this.check(operand), field.value);
    return isOptional(type) ? type : optionalOf(type);
  }

  #resolve(node: CallNode, name: string, argTypes: readonly CelType[], isMember = false): CelType {
    const candidates = this.#scope.functions.get(name);
    if (candidates === undefined) return this.#fail(node, undeclared(name));
    const fitting: Overload[] = [];
    let result: CelType | undefined;
    for (const overload of candidates) {
      if (overload.isMember !== isMember || overload.args.length !== argTypes.length) continue;
      const fresh = freshen([...overload.args, overload.result]);
      const attempt = this.#bindings.copy();
      if (!argTypes.every((type, i) => attempt.isAssignable(type, fresh[i] ?? DYN))) continue;
      this.#bindings = attempt;
      fitting.push(overload);
      const type = attempt.resolve(fresh.at(-1) ?? DYN);
      if (result === undefined) result = type;
      else if (!isDynamic(result) && !isSameType(result, type)) result = DYN;
    }
    if (result !== undefined) {
      node.overloads = fitting;
      this.#checkLiteral(node, fitting[0]);
      return result;
    }
    const types = argTypes.map((type) => formatType(this.#bindings.resolve(type, true)));
    const receiver = isMember ? `${types.shift()}.` : '';
    return this.#fail(
      node,
      `found no matching overload for '${name}' applied to '${receiver}(${types.join(', ')})'`,
    );
  }

  /**
   * Reports a literal that is not a valid duration, timestamp or pattern for the function that it is passed
   * to.
   */
  #checkLiteral({ name, args }: CallNode, overload: Overload | undefined): void {
    const literal = args.at(-1);
    if (!PARSING_FUNCTIONS.has(name) || literal?.kind !== 'literal' || typeof literal.value !== 'string')
      return;
    const values = name === 'matches' ? ['', literal.value] : [literal.value];
    try {
      overload?.run(...values);
    } catch {
      // Like cel-go, report the same message for every cause.
      this.#fail(literal, `invalid ${name} argument`);
    }
  }

  #join(node: Expression, previous: CelType | undefined, current: CelType): CelType {
    if (previous === undefined) return current;
    if (this.#bindings.isAssignable(previous, current)) return moreGeneral(previous, current);
    return this.#mayMix > 0 ? DYN : this.#mismatch(node, previous, current);
  }

  #mismatch(node: Expression, expected: CelType, found: CelType): CelType {
    const [a, b] = [expected, found].map((type) => formatType(this.#bindings.resolve(type, true)));
    return this.#fail(node, `expected type '${a}' but found '${b}'`);
  }

  #item(value: Expression, isOptionalItem: boolean): CelType {
    const type = this.check(value);
    if (!isOptionalItem) return type;
    if (!isOptional(type) && !isDynamic(type)) return this.#mismatch(value, optionalOf(type), type);
    return unwrapOptional(type);
  }

  #list({ items }: ListNode): CelType {
    let type: CelType | undefined;
    for (const item of items) type = this.#join(item.value, type, this.#item(item.value, item.isOptional));
    return listOf(type ?? Bindings.newParameter());
  }

  #map({ entries }: MapNode): CelType {
    let keyType: CelType | undefined;
    let valueType: CelType | undefined;
    for (const { key, value, isOptional: mayMiss } of entries) {
      keyType = this.#join(key, keyType, this.check(key));
      valueType = this.#join(value, valueType, this.#item(value, mayMiss));
    }
    return mapOf(keyType ?? Bindings.newParameter(), valueType ?? Bindings.newParameter());
  }

  #struct(node: StructNode): CelType {
    const type = this.#scope.structType?.(node.name);
    for (const field of node.fields) {
      const valueType = this.#item(field.value, field.isOptional);
      const fieldType = type?.field?.(field.name);
      if (type === undefined) continue;
      if (fieldType === undefined) this.#fail(field, `undefined field '${field.name}'`);
      else if (!this.#bindings.isAssignable(fieldType, valueType)) {
        const [expected, found] = [fieldType, valueType].map(formatType);
        this.#fail(
          field,
          `expected type of field '${field.name}' is '${expected}' but provided type is '${found}'`,
        );
      }
    }
    return type ?? this.#fail(node, undeclared(node.name));
  }

  #comprehension(node: ComprehensionNode): CelType {
    const range = this.#bindings.resolve(this.check(node.range));
    const startType = this.check(node.start);
    this.#locals.push(new Map([[node.accumulator, startType]]));
    const types = this.#variableTypes(node, range);
    this.#locals.push(new Map(node.variables.map((name, i) => [name, types[i] ?? DYN])));
    this.#expect(node.condition, BOOL);
    this.#expect(node.step, startType);
    this.#locals.pop();
    const result = this.check(node.result);
    this.#locals.pop();
    return this.#bindings.resolve(result);
  }

  #expect(node: Expression, type: CelType): void {
    const found = this.check(node);
    if (!this.#bindings.isAssignable(type, found)) this.#mismatch(node, type, found);
  }

  #variableTypes({ range, variables }: ComprehensionNode, type: CelType): CelType[] {
    const [first = DYN, second = DYN] = type.params;
    if (type.kind === 'list') return variables.length === 2 ? [INT, first] : [first];
    if (type.kind === 'map') return [first, second];
    if (type.kind === 'param') this.#bindings.isAssignable(DYN, type);
    else if (!isDynamic(type) && type.kind !== 'error') {
      this.#fail(
        range,
        `expression of type '${formatType(type)}' cannot be range of a comprehension (must be list, map, or dynamic)`,
      );
    }
    return [DYN, DYN];
  }
}

const undeclared = (name: string): string => `undeclared reference to '${name}'`;

const TYPE_NAMES: ReadonlyMap<string, CelType> = new Map<string, CelType>([
  ...[INT, UINT, DOUBLE, BOOL, STRING, BYTES].map((type) => [type.name, type] as const),
  ['null_type', NULL],
  ['list', listOf(DYN)],
  ['map', mapOf(DYN, DYN)],
  ['type', typeOf()],
  ['google.protobuf.Timestamp', TIMESTAMP],
  ['google.protobuf.Duration', DURATION],
  ...['net.IP', 'net.CIDR'].map((name): [string, CelType] => [name, opaque(name)]),
]);

/**
 * Returns the dotted name, such as `a.b.c`, if the node is an identifier or a chain of field selections on an
 * identifier.
 */
function qualifiedName(node: Expression): string | undefined {
  if (node.kind === 'identifier') return node.name;
  if (node.kind !== 'select' || node.isTest) return undefined;
  const prefix = qualifiedName(node.operand);
  return prefix === undefined ? undefined : `${prefix}.${node.field}`;
}

/** Copies the types, replacing each type parameter with a fresh one. */
function freshen(types: readonly CelType[]): readonly CelType[] {
  if (!types.some(hasParameter)) return types;
  const renamed = new Map<string, CelType>();
  const rename = (type: CelType): CelType => {
    if (type.kind === 'param') {
      return renamed.getOrInsertComputed(type.name, () => Bindings.newParameter());
    }
    return type.params.length === 0 ? type : { ...type, params: type.params.map(rename) };
  };
  return types.map(rename);
}

function hasParameter(type: CelType): boolean {
  return type.kind === 'param' || type.params.some(hasParameter);
}

export function childrenOf(node: Expression): readonly Expression[] {
  switch (node.kind) {
    case 'literal':
    case 'identifier':
      return [];
    case 'select':
      return node.qualifiedName === undefined ? [node.operand] : [];
    case 'call':
      return node.target === undefined || node.isNamespaced === true
        ? node.args
        : [node.target, ...node.args];
    case 'list':
      return node.items.map(({ value }) => value);
    case 'map':
      return node.entries.flatMap(({ key, value }) => [key, value]);
    case 'struct':
      return node.fields.map(({ value }) => value);
    case 'comprehension':
      return [node.range, node.start, node.condition, node.step, node.result];
  }
}

/**
 * Reports whether the expression references the variable. A comprehension variable that shadows it does not
 * count.
 */
export function namesVariable(node: Expression, variable: string): boolean {
  if (node.kind === 'identifier') return node.name === variable;
  if (node.kind === 'select' && node.qualifiedName === variable) return true;
  if (node.kind === 'comprehension' && node.variables.includes(variable))
    return namesVariable(node.range, variable);
  return childrenOf(node).some((child) => namesVariable(child, variable));
}
