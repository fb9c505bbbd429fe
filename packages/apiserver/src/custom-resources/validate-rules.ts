import {
  type FieldError,
  forbidden,
  invalid,
  notSupported,
  required,
  type ValidationRule,
} from '@kubelab/api';
import { celTypeOf, REQUEST_BYTES_MAX } from './cel-types.ts';
import { checkRules, compileRules, hasRules } from './rules.ts';
import { isEmbedded, type Schema } from './schema.ts';
import { innerOf, rootPlace, schemaAt, type SchemaPlace } from './schema-places.ts';

/** Upstream's limits on the estimated cost of CEL rules, per rule and per schema. */
const RULE_COST_MAX = 10_000_000;
const SCHEMA_COST_MAX = 100_000_000;
const REASONS = ['FieldValueDuplicate', 'FieldValueForbidden', 'FieldValueInvalid', 'FieldValueRequired'];

/**
 * Checks that the CEL rules of a structural schema compile, and that their estimated cost is within the
 * limits.
 */
export function validateRules(schema: Schema, path: string): FieldError[] {
  const rules = new RuleCheck();
  rules.check(schema, rootPlace(path));
  const found = rules.finish(path);
  return found.length > 0 ? found : [...defaultErrors(schema, rootPlace(path))];
}

/** Checks that every default passes the CEL rules, both in a new object and in an update that keeps it. */
function* defaultErrors(schema: Schema, place: SchemaPlace): Generator<FieldError> {
  if (!hasRules(schema)) return;
  if (schema.default !== undefined) {
    const [parent, value] = [
      { type: 'object', properties: { default: schema } },
      { default: schema.default },
    ];
    const ofCreate = checkRules(parent, value, undefined);
    for (const error of ofCreate.length > 0 ? ofCreate : checkRules(parent, value, value))
      yield { ...error, field: `${place.path}.${error.field}` };
  }
  for (const [inner, at] of innerOf(schema, place)) yield* defaultErrors(inner, at);
}

class RuleCheck {
  readonly #errors: FieldError[] = [];
  #costs: { readonly field: string; readonly cost: number }[] = [];

  check(schema: Schema, place: SchemaPlace): void {
    const rules = schema['x-kubernetes-validations'] ?? [];
    for (const [i, rule] of rules.entries()) {
      this.#errors.push(...wordErrors(rule, schema, `${place.path}.x-kubernetes-validations[${i}]`));
    }
    if (this.#errors.length === 0 && rules.length > 0) this.#compile(schema, place);
    for (const [inner, at] of innerOf(schema, place)) this.check(inner, at);
  }

  #compile(schema: Schema, place: SchemaPlace): void {
    const isResource = place.level === 'root' || isEmbedded(schema);
    const bytesMin = celTypeOf(schema, isResource)?.bytesMin ?? 0;
    const count = place.countMax ?? Math.floor(REQUEST_BYTES_MAX / (bytesMin + 1));
    for (const [i, { rule, program, error, message, messageError, usesOldSelf }] of compileRules(
      schema,
      isResource,
    ).entries()) {
      const at = `${place.path}.x-kubernetes-validations[${i}]`;
      if (error !== undefined) this.#errors.push(invalid(`${at}.rule`, rule, error));
      if (messageError !== undefined)
        this.#errors.push(invalid(`${at}.messageExpression`, rule, messageError));
      if (program !== undefined) this.#cost(`${at}.rule`, 'estimated rule cost', program.costMax * count);
      if (message !== undefined)
        this.#cost(`${at}.messageExpression`, 'estimated messageExpression cost', message.costMax);
      if (usesOldSelf && place.uncorrelated !== undefined) {
        const detail = `oldSelf cannot be used on the uncorrelatable portion of the schema within ${place.uncorrelated}`;
        this.#errors.push(invalid(`${at}.rule`, rule.rule, detail));
      } else if (!usesOldSelf && rule.optionalOldSelf !== undefined && program !== undefined) {
        this.#errors.push(
          invalid(
            `${at}.optionalOldSelf`,
            rule.optionalOldSelf,
            'may not be set if oldSelf is not used in rule',
          ),
        );
      }
    }
  }

  #cost(field: string, what: string, cost: number): void {
    if (cost > RULE_COST_MAX) this.#errors.push(forbidden(field, costMessage(what, cost, RULE_COST_MAX)));
    this.#costs.push({ field, cost });
  }

  finish(path: string): FieldError[] {
    const total = this.#costs.reduce((sum, { cost }) => sum + cost, 0);
    if (total <= SCHEMA_COST_MAX) return this.#errors;
    const detail =
      'contributed to estimated rule cost total exceeding cost limit for entire OpenAPIv3 schema';
    const mostExpensive = this.#costs.toSorted((a, b) => b.cost - a.cost).slice(0, 4);
    const what = 'x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema';
    return [
      ...this.#errors,
      ...mostExpensive.map(({ field }) => forbidden(field, detail)),
      forbidden(path, costMessage(what, total, SCHEMA_COST_MAX)),
    ];
  }
}

function costMessage(what: string, cost: number, limit: number): string {
  const factor = cost / limit;
  const text =
    factor > 100 ? 'more than 100x' : factor < 1.5 ? `${factor.toFixed(6)}x` : `${factor.toFixed(1)}x`;
  const advice =
    'try simplifying the rule, or adding maxItems, maxProperties, and maxLength where arrays, maps, and strings are declared';
  return `${what} exceeds budget by factor of ${text} (${advice})`;
}

function* wordErrors(rule: ValidationRule, schema: Schema, path: string): Generator<FieldError> {
  const { message = '', messageExpression = '', reason, fieldPath = '' } = rule;
  const hasBreak = (text: string): boolean => /[\n\r]/.test(text.trim());
  if (rule.rule.trim() === '') yield required(`${path}.rule`, 'rule is not specified');
  else if (message !== '' && message.trim() === '')
    yield invalid(`${path}.message`, message, 'must be non-empty if specified');
  else if (hasBreak(message)) yield invalid(`${path}.message`, message, 'must not contain line breaks');
  else if (hasBreak(rule.rule) && message === '') {
    yield required(`${path}.message`, 'message must be specified if rule contains line breaks');
  }
  if (messageExpression !== '' && messageExpression.trim() === '') {
    yield required(`${path}.messageExpression`, 'messageExpression must be non-empty if specified');
  }
  if (reason !== undefined && !REASONS.includes(reason))
    yield notSupported(`${path}.reason`, reason, REASONS);
  if (fieldPath !== '' && fieldPath.trim() === '')
    yield invalid(`${path}.fieldPath`, fieldPath, 'must be non-empty if specified');
  if (/[\n\r]/.test(fieldPath)) yield invalid(`${path}.fieldPath`, fieldPath, 'must not contain line breaks');
  if (fieldPath !== '' && schemaAt(schema, fieldPath) === undefined)
    yield invalid(`${path}.fieldPath`, fieldPath, 'must be a valid path');
}
