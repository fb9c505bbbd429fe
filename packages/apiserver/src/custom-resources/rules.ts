/** Compiles `x-kubernetes-validations` rules once per schema, and evaluates them for each object. */
import {
  type FieldError,
  fieldErrorMessage,
  invalid,
  OMITTED,
  ownValue,
  type ValidationRule,
} from '@kubelab/api';
import { isObject } from '@kubelab/api/server';
import {
  type CelType,
  type CelValue,
  CompileError,
  COST_PER_CALL_MAX,
  COST_PER_OBJECT_MAX,
  CostLimitError,
  Environment,
  EvaluationError,
  fromJson,
  Optional,
  optionalOf,
  type Program,
} from '@kubelab/cel';
import { oncePer } from '@kubelab/component-base';
import { celTypeOf } from './cel-types.ts';
import {
  childPath,
  indexPath,
  isEmbedded,
  itemsOf,
  keyPath,
  propertyOf,
  type Schema,
  shownPath,
  valuesOf,
} from './schema.ts';
import { correlatedItems, isSameAsOld } from './validate.ts';

const MESSAGE_BYTES_MAX = 5 * 1024;
const NO_TYPE = 'failed to convert to declType for CEL validation rules';

export interface CompiledRule {
  readonly rule: ValidationRule;
  /** The compiled rule, or undefined if it does not compile, in which case `error` contains the reason. */
  readonly program: Program | undefined;
  readonly error: string | undefined;
  readonly message: Program | undefined;
  readonly messageError: string | undefined;
  readonly usesOldSelf: boolean;
}

const compiled = new WeakMap<Schema, readonly CompiledRule[]>();

/** Compiles the rules of this schema, excluding the rules of nested schemas. */
export function compileRules(schema: Schema, isResource = isEmbedded(schema)): readonly CompiledRule[] {
  const rules = schema['x-kubernetes-validations'] ?? [];
  if (rules.length === 0) return [];
  const known = compiled.get(schema);
  if (known !== undefined) return known;
  const type = celTypeOf(schema, isResource);
  const made = rules.map((rule) => compileRule(rule, type));
  compiled.set(schema, made);
  return made;
}

function compileRule(rule: ValidationRule, type: CelType | undefined): CompiledRule {
  const none = { rule, program: undefined, message: undefined, messageError: undefined, usesOldSelf: false };
  if (type === undefined) return { ...none, error: NO_TYPE };
  const oldSelf = rule.optionalOldSelf === true ? optionalOf(type) : type;
  const environment = new Environment({ variables: { self: type, oldSelf } });
  const attempt = (
    source: string,
    what: string,
    wanted: 'bool' | 'string',
    refusal: string,
  ): { program?: Program; error?: string } => {
    try {
      const program = environment.compile(source);
      return program.type.kind === wanted ? { program } : { error: refusal };
    } catch (err) {
      if (err instanceof CompileError) return { error: `${what}compilation failed: ${err.message}` };
      throw err;
    }
  };
  const { program, error } = attempt(rule.rule, '', 'bool', 'cel expression must evaluate to a bool');
  if (program === undefined) return { ...none, error };
  const source = rule.messageExpression ?? '';
  const message =
    source === ''
      ? {}
      : attempt(source, 'messageExpression ', 'string', 'messageExpression must evaluate to a string');
  return {
    rule,
    program,
    error: undefined,
    message: message.program,
    messageError: message.error,
    usesOldSelf: program.uses('oldSelf'),
  };
}

/** Returns whether this schema or any nested schema has validation rules. */
export const hasRules = oncePer((schema: Schema): boolean => {
  if ((schema['x-kubernetes-validations'] ?? []).length > 0) return true;
  const parts = [...Object.values(schema.properties ?? {}), itemsOf(schema), valuesOf(schema)];
  return parts.some((part) => part !== undefined && hasRules(part));
});

/**
 * Evaluates the rules of a schema for a custom object. If a rule fails for a value that has not changed, it
 * only causes a warning (validation ratcheting).
 */
export function checkRules(
  schema: Schema,
  object: unknown,
  old: unknown,
  warn?: (text: string) => void,
): FieldError[] {
  const judge = new Judge();
  judge.check(schema, { value: object, old, path: '', isResource: true, isUnchanged: false });
  for (const error of judge.ratcheted) warn?.(fieldErrorMessage(error));
  return judge.errors;
}

interface Place {
  readonly value: unknown;
  readonly old: unknown;
  readonly path: string;
  readonly isResource: boolean;
  /**
   * True if the update did not change the value. Validation errors in an unchanged value do not cause the
   * update to be rejected.
   */
  readonly isUnchanged: boolean;
}

class Judge {
  readonly errors: FieldError[] = [];
  readonly ratcheted: FieldError[] = [];
  /** The remaining CEL cost budget. When it is used up, no more rules are evaluated. */
  #budget = COST_PER_OBJECT_MAX;

  check(schema: Schema, place: Place): void {
    const { value, old, path } = place;
    if (this.#budget < 0 || value === null || value === undefined || !hasRules(schema)) return;
    const rules = compileRules(schema, place.isResource);
    if (rules.length > 0) this.#evaluateRules(schema, rules, place);
    const inner = (part: Schema | undefined, item: unknown, before: unknown, at: string): void => {
      if (part === undefined) return;
      const isUnchanged = place.isUnchanged || isSameAsOld(part, item, before);
      this.check(part, { value: item, old: before, path: at, isResource: isEmbedded(part), isUnchanged });
    };
    if (Array.isArray(value) && schema.type === 'object' && hasRules(itemsOf(schema) ?? {})) {
      // The schema has `items` but its type is not `array`, so the rules of the items have no type.
      this.errors.push(
        invalid(shownPath(path), schema.type, `rule compiler initialization error: ${NO_TYPE}`),
      );
    } else if (Array.isArray(value)) {
      const before = correlatedItems(schema, old);
      for (const [i, item] of value.entries()) inner(itemsOf(schema), item, before(item), indexPath(path, i));
    } else if (isObject(value)) {
      const before = isObject(old) ? old : {};
      for (const [name, item] of Object.entries(value)) {
        const property = propertyOf(schema, name);
        const at = property === undefined ? keyPath(path, name) : childPath(path, name);
        inner(property ?? valuesOf(schema), item, ownValue(before, name), at);
      }
    }
  }

  #evaluateRules(schema: Schema, rules: readonly CompiledRule[], place: Place): void {
    const type = celTypeOf(schema, place.isResource);
    const self = fromJson(place.value, type);
    const oldSelf = place.old === undefined || place.old === null ? undefined : fromJson(place.old, type);
    for (const rule of rules) {
      if (this.#budget < 0) return;
      const isOptional = rule.rule.optionalOldSelf === true;
      // A transition rule needs both the old and the new value.
      if (rule.usesOldSelf && oldSelf === undefined && !isOptional) continue;
      const before = isOptional
        ? oldSelf === undefined
          ? Optional.none
          : new Optional(oldSelf)
        : (oldSelf ?? null);
      this.#judge(schema, rule, place, { self, oldSelf: before });
    }
  }

  #judge(
    schema: Schema,
    compiledRule: CompiledRule,
    place: Place,
    variables: Readonly<Record<string, CelValue>>,
  ): void {
    const { rule, program, error, usesOldSelf } = compiledRule;
    const label = (rule.message?.trim() || rule.rule).trim();
    const fail = (detail: string): void =>
      void this.errors.push(invalid(shownPath(place.path), schema.type ?? '', detail));
    if (program === undefined) return fail(`rule compile error: ${error ?? ''}`);
    let isGood: CelValue;
    try {
      const { value, cost } = program.evaluate(variables, Math.min(this.#budget, COST_PER_CALL_MAX));
      this.#budget -= cost;
      isGood = value;
    } catch (err) {
      if (err instanceof CostLimitError) {
        const isOver = this.#budget <= COST_PER_CALL_MAX;
        this.#budget = -1;
        return fail(
          isOver
            ? 'validation failed due to running out of cost budget, no further validation rules will be run'
            : `'${err.message}': no further validation rules will be run due to call cost exceeds limit for rule: ${label}`,
        );
      }
      if (!(err instanceof EvaluationError)) throw err;
      if (!err.message.startsWith('no such overload'))
        return fail(`${err.message} evaluating rule: ${label}`);
      return fail(
        `'${err.message}': call arguments did not match a supported operator, function or macro signature for rule: ${label}`,
      );
    }
    if (isGood === true) return;
    const detail =
      this.#message(compiledRule, variables) ??
      (rule.message ? rule.message.trim() : `failed rule: ${label}`);
    (!usesOldSelf && place.isUnchanged ? this.ratcheted : this.errors).push(
      errorFor(rule, schema, place, detail),
    );
  }

  /**
   * Evaluates the rule's `messageExpression`. Returns undefined if the result cannot be used, so that the
   * static `message` is used instead.
   */
  #message({ message }: CompiledRule, variables: Readonly<Record<string, CelValue>>): string | undefined {
    if (message === undefined) return undefined;
    try {
      const { value, cost } = message.evaluate(variables, Math.min(this.#budget, COST_PER_CALL_MAX));
      this.#budget -= cost;
      const text = typeof value === 'string' ? value.trim() : '';
      return text === '' || text.includes('\n') || text.length > MESSAGE_BYTES_MAX ? undefined : text;
    } catch (err) {
      if (err instanceof EvaluationError || err instanceof CostLimitError) return undefined;
      throw err;
    }
  }
}

function errorFor(rule: ValidationRule, schema: Schema, { path, value }: Place, detail: string): FieldError {
  const field = shownPath(rule.fieldPath ? `${path}${rule.fieldPath}`.replace(/^\./, '') : path);
  const badValue = schema.type === 'object' || schema.type === 'array' ? OMITTED : value;
  switch (rule.reason) {
    case 'FieldValueRequired':
    case 'FieldValueForbidden':
      return { type: rule.reason, field, detail };
    case 'FieldValueDuplicate':
      return { type: rule.reason, field, badValue };
    default:
      return { type: 'FieldValueInvalid', field, badValue, detail };
  }
}
