import {
  type ExpressionWarning,
  qualifiedResource,
  type RuleWithOperations,
  type ValidatingAdmissionPolicy,
} from '@kubelab/api';
import { definitionOf, type Field, resources, type ServedResource } from '@kubelab/api/server';
import {
  BOOL,
  type CelType,
  CompileError,
  DOUBLE,
  DYN,
  INT,
  listOf,
  mapOf,
  STRING,
  structOf,
  TIMESTAMP,
} from '@kubelab/cel';
import { environmentOf, type ExpressionScope } from '../expressions.ts';

/** Upstream's limit of kinds that are checked for one policy. */
const KINDS_MAX = 10;

/** Type errors for the kinds that the policy's rules name without wildcards. */
export function typeWarnings({ spec }: ValidatingAdmissionPolicy): ExpressionWarning[] {
  const kinds = kindsOf(spec?.matchConstraints?.resourceRules ?? []).slice(0, KINDS_MAX);
  if (kinds.length === 0) return [];
  const hasParams = spec?.paramKind !== undefined;
  const scopes = kinds.map((kind) => ({
    kind,
    scope: { hasParams, variables: spec?.variables ?? [], objectType: objectType(kind) },
  }));
  const warnings: ExpressionWarning[] = [];
  for (const [index, { expression, messageExpression }] of (spec?.validations ?? []).entries()) {
    for (const [field, source] of [
      ['expression', expression],
      ['messageExpression', messageExpression],
    ] as const) {
      if (!source) continue;
      const found = scopes.flatMap(({ kind, scope }) => {
        const problem = problemOf(scope, source);
        return problem === undefined ? [] : [`${kind.apiVersion}, Kind=${kind.kind}: ${problem}`];
      });
      if (found.length > 0)
        warnings.push({ fieldRef: `spec.validations[${index}].${field}`, warning: found.join('\n') });
    }
  }
  return warnings;
}

function problemOf(scope: ExpressionScope, source: string): string | undefined {
  try {
    environmentOf(scope).compile(source);
    return undefined;
  } catch (error) {
    if (error instanceof CompileError) return error.message;
    throw error;
  }
}

function kindsOf(rules: readonly RuleWithOperations[]): ServedResource[] {
  const found = rules.flatMap(({ apiGroups = [], apiVersions = [], resources: names = [] }) =>
    [apiGroups, apiVersions, names].some((list) => list.some((word) => word.includes('*')))
      ? []
      : resources.filter(
          (one) =>
            apiGroups.includes(one.group) &&
            apiVersions.includes(one.version) &&
            names.includes(one.resource),
        ),
  );
  return [...new Map(found.map((one) => [`${one.version}/${qualifiedResource(one)}`, one])).values()];
}

const known = new Map<string, CelType>();

/** The CEL type of a kind, with which a misspelt field is an error. */
function objectType({ schema }: Pick<ServedResource, 'schema'>): CelType {
  const found = known.get(schema);
  if (found !== undefined) return found;
  const { id, fields } = definitionOf(schema);
  const type = structOf(id, (name) => {
    const field = fields.get(name);
    return field === undefined ? undefined : fieldType(field);
  });
  known.set(schema, type);
  return type;
}

function fieldType({ type, ref, items }: Field): CelType {
  switch (type) {
    case 'object':
      return ref === undefined ? DYN : objectType({ schema: ref });
    case 'array':
      return listOf(items === undefined ? DYN : fieldType(items));
    case 'map':
      return mapOf(STRING, items === undefined ? DYN : fieldType(items));
    case 'boolean':
      return BOOL;
    case 'string':
      return STRING;
    case 'double':
      return DOUBLE;
    case 'time':
    case 'micro-time':
      return TIMESTAMP;
    case 'int32':
    case 'int64':
      return INT;
    case 'bytes':
    case 'quantity':
      return STRING;
    default:
      return DYN;
  }
}
