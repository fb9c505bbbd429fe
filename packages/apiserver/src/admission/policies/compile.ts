import type { MutatingAdmissionPolicy, ValidatingAdmissionPolicy } from '@kubelab/api';
import { type CelType, DYN, type Environment, type Program, STRING, structOf } from '@kubelab/cel';
import { oncePer } from '@kubelab/component-base';
import { compileAll, type CompiledVariables, environmentOf } from '../expressions.ts';

export interface CompiledValidation {
  readonly conditions: readonly { readonly name: string; readonly program: Program }[];
  readonly variables: readonly CompiledVariables[];
  readonly validations: readonly { readonly program: Program; readonly message: Program | undefined }[];
  readonly annotations: readonly { readonly key: string; readonly program: Program }[];
}

export interface CompiledMutation {
  readonly conditions: CompiledValidation['conditions'];
  readonly variables: readonly CompiledVariables[];
  readonly mutations: readonly { readonly patchType: string; readonly program: Program }[];
}

/** Compiles a policy's expressions, once per version of the policy. Throws CompileError. */
export const compiledValidation = oncePer((policy: ValidatingAdmissionPolicy): CompiledValidation => {
  const { spec } = policy;
  const scope = { hasParams: spec?.paramKind !== undefined, variables: spec?.variables ?? [] };
  const environment = environmentOf(scope);
  return {
    ...common(environment, scope.hasParams, policy),
    validations: (spec?.validations ?? []).map(({ expression, messageExpression }) => ({
      program: environment.compile(expression),
      // Allow `authorizer` in a message expression here. Validation rejects it, but policies stored by
      // earlier kubelab versions may still use it.
      message: messageExpression ? environment.compile(messageExpression) : undefined,
    })),
    annotations: (spec?.auditAnnotations ?? []).map(({ key, valueExpression }) => ({
      key,
      program: environment.compile(valueExpression),
    })),
  };
});

export const compiledMutation = oncePer((policy: MutatingAdmissionPolicy): CompiledMutation => {
  const { spec } = policy;
  const hasParams = spec?.paramKind !== undefined;
  const environment = environmentOf({
    hasParams,
    variables: spec?.variables ?? [],
    structType: mutationType,
  });
  return {
    ...common(environment, hasParams, policy),
    mutations: (spec?.mutations ?? []).map(({ patchType, applyConfiguration, jsonPatch }) => ({
      patchType,
      program: environment.compile((applyConfiguration ?? jsonPatch)?.expression ?? ''),
    })),
  };
});

function common(
  environment: Environment,
  hasParams: boolean,
  { spec }: ValidatingAdmissionPolicy | MutatingAdmissionPolicy,
): Pick<CompiledValidation, 'conditions' | 'variables'> {
  const matching = environmentOf({ hasParams });
  return {
    conditions: compileAll(matching, spec?.matchConditions),
    variables: compileAll(environment, spec?.variables),
  };
}

const JSON_PATCH = structOf('JSONPatch', (field) => {
  if (field === 'value') return DYN;
  return field === 'op' || field === 'path' || field === 'from' ? STRING : undefined;
});

/** Resolves the CEL types that mutations can construct: `Object{…}`, `Object.spec{…}` and `JSONPatch{…}`. */
export function mutationType(name: string): CelType | undefined {
  if (name === 'JSONPatch') return JSON_PATCH;
  return name === 'Object' || name.startsWith('Object.') ? structOf(name, () => DYN) : undefined;
}
