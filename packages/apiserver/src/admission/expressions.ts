import { ownValue, type Variable } from '@kubelab/api';
import {
  AUTHORIZER_TYPE,
  type AuthorizerAnswer,
  type AuthorizerQuestion,
  authorizerValue,
  BOOL,
  CelStruct,
  type CelType,
  type CelValue,
  CompileError,
  COST_OF_MATCH_CONDITIONS_MAX,
  COST_PER_CALL_MAX,
  CostLimitError,
  DYN,
  Environment,
  EvaluationError,
  fromJson,
  INT,
  listOf,
  mapOf,
  type Program,
  resourceCheckValue,
  STRING,
  structOf,
  TIMESTAMP,
  type Variables,
} from '@kubelab/cel';
import type { Attributes } from '../contracts/admission.ts';
import type { Authorizer } from '../contracts/authorizer.ts';
import { GROUP_AUTHENTICATED, serviceAccountGroups, serviceAccountUserName } from '../core/user.ts';
import { admissionRequest } from './request.ts';

const struct = (name: string, fields: Readonly<Record<string, CelType>>) =>
  structOf(`kubernetes.${name}`, (field) => ownValue(fields, field));

const KIND = struct('GroupVersionKind', { group: STRING, version: STRING, kind: STRING });
const RESOURCE = struct('GroupVersionResource', { group: STRING, version: STRING, resource: STRING });
const USER = struct('UserInfo', {
  username: STRING,
  uid: STRING,
  groups: listOf(STRING),
  extra: mapOf(STRING, listOf(STRING)),
});
const REQUEST = struct('AdmissionRequest', {
  kind: KIND,
  resource: RESOURCE,
  subResource: STRING,
  requestKind: KIND,
  requestResource: RESOURCE,
  requestSubResource: STRING,
  name: STRING,
  namespace: STRING,
  operation: STRING,
  userInfo: USER,
  dryRun: BOOL,
  options: DYN,
});

const strings = (...names: string[]) => Object.fromEntries(names.map((name) => [name, STRING]));
const CONDITION = { ...strings('type', 'status', 'reason', 'message'), lastTransitionTime: TIMESTAMP };
const NAMESPACE = struct('Namespace', {
  metadata: struct('NamespaceMetadata', {
    ...strings('name', 'generateName', 'namespace', 'UID', 'resourceVersion'),
    labels: mapOf(STRING, STRING),
    annotations: mapOf(STRING, STRING),
    finalizers: listOf(STRING),
    generation: INT,
    creationTimestamp: TIMESTAMP,
    deletionTimestamp: TIMESTAMP,
    deletionGracePeriodSeconds: INT,
  }),
  spec: struct('NamespaceSpec', { finalizers: listOf(STRING) }),
  status: struct('NamespaceStatus', {
    phase: STRING,
    conditions: listOf(struct('NamespaceCondition', CONDITION)),
  }),
});

export interface ExpressionScope {
  /** Whether `params` is declared, which is only the case for policies with parameters. */
  readonly hasParams?: boolean;
  readonly paramsType?: CelType | undefined;
  /**
   * Whether the `authorizer` variable is declared. It is false for a `messageExpression`, which can only use
   * the authorizer indirectly, through the policy's variables.
   */
  readonly hasAuthorizer?: boolean;
  /** The variables of a policy; each may refer to previous ones. */
  readonly variables?: readonly Variable[];
  /** The type of `object` and `oldObject`, if all matching objects are of one kind. */
  readonly objectType?: CelType;
  /** Types that a mutation may construct. */
  readonly structType?: (name: string) => CelType | undefined;
}

/**
 * Creates the environment in which expressions are compiled, with upstream's error texts. Throws
 * CompileError.
 */
export function environmentOf(scope: ExpressionScope): Environment {
  const variables: Record<string, CelType> = {
    object: scope.objectType ?? DYN,
    oldObject: scope.objectType ?? DYN,
    request: REQUEST,
    namespaceObject: NAMESPACE,
  };
  if (scope.hasParams === true) variables['params'] = scope.paramsType ?? DYN;
  const authorizer = {
    authorizer: AUTHORIZER_TYPE,
    'authorizer.requestResource': resourceCheckValue(() => DENIED, {}).type,
  };
  const structs = scope.structType === undefined ? {} : { structType: scope.structType };
  const types = new Map<string, CelType>();
  if (scope.variables !== undefined)
    variables['variables'] = structOf('variables', (name) => types.get(name));
  const environment = new Environment({ variables: { ...variables, ...authorizer }, ...structs });
  for (const { name, expression } of scope.variables ?? [])
    types.set(name, environment.compile(expression).type);
  return scope.hasAuthorizer === false ? new Environment({ variables, ...structs }) : environment;
}

const DENIED: AuthorizerAnswer = { allowed: false, reason: '' };

export interface CompiledVariables {
  readonly name: string;
  readonly program: Program;
}

export function compileAll(environment: Environment, list: readonly Variable[] = []): CompiledVariables[] {
  return list.map(({ name, expression }) => ({ name, program: environment.compile(expression) }));
}

/** Thrown when an expression needs an authorization decision that has not been fetched yet. */
class DecisionPending extends Error {
  readonly question: AuthorizerQuestion;
  constructor(question: AuthorizerQuestion) {
    super('the authorization decision is not available yet');
    this.question = question;
  }
}

/** Thrown when the expressions evaluated for one write exceed their combined cost budget. */
export class OutOfBudgetError extends EvaluationError {
  constructor() {
    super('validation failed due to running out of cost budget, no further validation rules will be run');
  }
}

const QUESTIONS_MAX = 100;

/** The inputs that are shared by all CEL expressions evaluated for one write request. */
export class ExpressionInput {
  readonly #attributes: Attributes;
  readonly #authorizer: Authorizer;
  readonly #namespace: unknown;
  readonly #answers = new Map<string, AuthorizerAnswer>();
  #request: CelValue | undefined;

  constructor(attributes: Attributes, authorizer: Authorizer, namespace: unknown) {
    this.#attributes = attributes;
    this.#authorizer = authorizer;
    this.#namespace = namespace;
  }

  /** Returns the standard CEL variables, plus the policy-defined variables in `named`. */
  variables(params?: unknown, named: readonly CompiledVariables[] = []): Variables {
    const { object, old, resource, subresource, namespace, name } = this.#attributes;
    const ask = (question: AuthorizerQuestion) => this.#answer(question);
    const about = { group: resource.group, resource: resource.resource, subresource, namespace, name };
    const all: Record<string, CelValue | (() => CelValue)> = {
      object: () => fromJson(object),
      oldObject: () => fromJson(old),
      request: () => (this.#request ??= fromJson(admissionRequest(this.#attributes), REQUEST)),
      namespaceObject: () => fromJson(this.#namespace),
      params: () => fromJson(params),
      authorizer: () => authorizerValue(ask),
      'authorizer.requestResource': () => resourceCheckValue(ask, about),
    };
    all['variables'] = new NamedValues(named, all);
    return all;
  }

  /**
   * Evaluates an expression. If it needs an authorization decision, fetches the decision and evaluates the
   * expression again. `budget` is the remaining CEL cost budget of the request. Throws EvaluationError.
   */
  async evaluate(
    program: Program,
    variables: Variables,
    budget: number,
  ): Promise<{ value: CelValue; cost: number }> {
    for (let asked = 0; ; asked++) {
      try {
        return program.evaluate(variables, Math.min(budget, COST_PER_CALL_MAX));
      } catch (error) {
        if (error instanceof CostLimitError && budget < COST_PER_CALL_MAX) throw new OutOfBudgetError();
        if (error instanceof EvaluationError || error instanceof CostLimitError)
          throw new EvaluationError(`expression '${program.source}' resulted in error: ${error.message}`);
        if (!(error instanceof DecisionPending) || asked >= QUESTIONS_MAX) throw error;
        this.#answers.set(JSON.stringify(error.question), await this.#ask(error.question));
      }
    }
  }

  #answer(question: AuthorizerQuestion): AuthorizerAnswer {
    const known = this.#answers.get(JSON.stringify(question));
    if (known === undefined) throw new DecisionPending(question);
    return known;
  }

  async #ask(question: AuthorizerQuestion): Promise<AuthorizerAnswer> {
    const { serviceAccount } = question;
    const user =
      serviceAccount === undefined
        ? this.#attributes.user
        : {
            name: serviceAccountUserName(serviceAccount.namespace, serviceAccount.name),
            groups: [...serviceAccountGroups(serviceAccount.namespace), GROUP_AUTHENTICATED],
          };
    return this.#authorizer.authorize({
      user,
      isResource: question.path === undefined,
      verb: question.verb,
      group: question.group ?? '',
      version: '*',
      resource: question.resource ?? '',
      subresource: question.subresource ?? '',
      namespace: question.namespace ?? '',
      name: question.name ?? '',
      path: question.path ?? '',
      selector: question.fieldSelector,
    });
  }
}

/** The CEL `variables` object. Each variable is evaluated on first use. */
class NamedValues extends CelStruct {
  readonly type = structOf('variables', () => DYN);
  readonly #programs: ReadonlyMap<string, Program>;
  readonly #scope: Variables;
  readonly #known = new Map<string, CelValue>();

  constructor(named: readonly CompiledVariables[], scope: Variables) {
    super();
    this.#programs = new Map(named.map(({ name, program }) => [name, program]));
    this.#scope = scope;
  }

  override fieldNames(): readonly string[] {
    return [...this.#programs.keys()];
  }

  override find(name: string): CelValue | undefined {
    const program = this.#programs.get(name);
    if (program === undefined) return undefined;
    return this.#known.getOrInsertComputed(name, () => this.#evaluate(name, program));
  }

  #evaluate(name: string, program: Program): CelValue {
    try {
      return program.evaluate(this.#scope).value;
    } catch (error) {
      if (!(error instanceof EvaluationError)) throw error;
      throw new EvaluationError(`composited variable "${name}" fails to evaluate: ${error.message}`);
    }
  }
}

/**
 * Returns true if all match conditions are true, and false if any is false. Otherwise throws an Error for the
 * conditions that could not be evaluated.
 */
export async function conditionsHold(
  conditions: readonly { readonly name: string; readonly program: Program }[],
  input: ExpressionInput,
  variables: Variables,
): Promise<boolean> {
  let budget = COST_OF_MATCH_CONDITIONS_MAX;
  const failures: string[] = [];
  for (const { program } of conditions) {
    try {
      const { value, cost } = await input.evaluate(program, variables, budget);
      budget -= cost;
      if (value !== true) return false;
    } catch (error) {
      if (error instanceof OutOfBudgetError || !(error instanceof EvaluationError)) throw error;
      failures.push(error.message);
    }
  }
  if (failures.length > 0)
    throw new EvaluationError(failures.length === 1 ? `${failures[0]}` : `[${failures.join(', ')}]`);
  return true;
}

export function compileProblem(error: unknown): string {
  if (!(error instanceof CompileError)) throw error;
  return `compilation failed: ${error.message}`;
}
