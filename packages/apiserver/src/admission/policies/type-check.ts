import {
  type ExpressionWarning,
  qualifiedResource,
  type RuleWithOperations,
  type ValidatingAdmissionPolicy,
} from '@kubelab/api';
import { definitionOf, type Field, hasDefinition, type ServedResource } from '@kubelab/api/server';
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
import type { AdmissionPlugin } from '../../contracts/admission.ts';
import { celTypeOf } from '../../custom-resources/cel-types.ts';
import type { Storage } from '../../objects/storage.ts';
import { environmentOf, type ExpressionScope } from '../expressions.ts';

/** Upstream's limit on the number of kinds that are checked for one policy. */
const KINDS_MAX = 10;
const POLICIES = 'validatingadmissionpolicies.admissionregistration.k8s.io';

/**
 * Sets the status of a ValidatingAdmissionPolicy when it is written. In upstream, a controller does this
 * afterwards.
 */
export function policyTypeChecking({ objects, served }: Storage): AdmissionPlugin {
  async function check(policy: ValidatingAdmissionPolicy): Promise<void> {
    // Sync the cache first, because a CRD may have just been created through another API server.
    await objects.upToDate();
    const expressionWarnings = typeWarnings(policy, served.all);
    policy.status = {
      ...policy.status,
      observedGeneration: policy.metadata.generation,
      typeChecking: expressionWarnings.length === 0 ? {} : { expressionWarnings },
    };
  }
  return {
    name: 'PolicyTypeChecking',
    validate: ({ resource, subresource, object }) =>
      object !== undefined && subresource === '' && qualifiedResource(resource) === POLICIES
        ? check(object as ValidatingAdmissionPolicy)
        : undefined,
  };
}

/**
 * Type-checks the policy's expressions against each kind that its rules name explicitly. Wildcards are
 * skipped.
 */
function typeWarnings(
  { spec }: ValidatingAdmissionPolicy,
  served: readonly ServedResource[],
): ExpressionWarning[] {
  const kinds = kindsOf(spec?.matchConstraints?.resourceRules ?? [], served).slice(0, KINDS_MAX);
  const { paramKind, variables = [] } = spec ?? {};
  const params = served.find(
    ({ apiVersion, kind }) => apiVersion === paramKind?.apiVersion && kind === paramKind.kind,
  );
  const common = { hasParams: paramKind !== undefined, paramsType: params && kindType(params), variables };
  const scopes = kinds.map((kind) => ({ kind, scope: { ...common, objectType: kindType(kind) } }));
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

function kindsOf(rules: readonly RuleWithOperations[], served: readonly ServedResource[]): ServedResource[] {
  const found = rules.flatMap(({ apiGroups = [], apiVersions = [], resources: names = [] }) =>
    [apiGroups, apiVersions, names].some((list) => list.some((word) => word.includes('*')))
      ? []
      : served.filter(
          (one) =>
            apiGroups.includes(one.group) &&
            apiVersions.includes(one.version) &&
            names.includes(one.resource),
        ),
  );
  return [...new Map(found.map((one) => [`${one.version}/${qualifiedResource(one)}`, one])).values()];
}

/** Returns the CEL type of a kind, so that the type checker can report misspelled fields. */
function kindType({ schema }: ServedResource): CelType {
  if (!hasDefinition(schema)) return DYN;
  const { id, openapi } = definitionOf(schema);
  if (openapi === undefined) return objectType(schema);
  // Unlike a custom resource's validation rules, a policy can read all of the object's metadata.
  const custom = celTypeOf(openapi().schema);
  return structOf(id, (name) => (name === 'metadata' ? objectType('ObjectMeta') : custom?.field?.(name)));
}

const known = new Map<string, CelType>();

function objectType(schema: string): CelType {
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
      return ref === undefined ? DYN : objectType(ref);
    case 'array':
      return listOf(items === undefined ? DYN : fieldType(items));
    case 'map':
      return mapOf(STRING, items === undefined ? DYN : fieldType(items));
    case 'boolean':
      return BOOL;
    case 'string':
    case 'bytes':
    case 'quantity':
      return STRING;
    case 'double':
      return DOUBLE;
    case 'time':
    case 'micro-time':
      return TIMESTAMP;
    case 'int32':
    case 'int64':
      return INT;
    default:
      return DYN;
  }
}
