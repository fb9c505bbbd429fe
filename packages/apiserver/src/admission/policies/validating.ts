import {
  type ApiError,
  type KubeObject,
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
} from '@kubelab/api';
import type { ServedResource } from '@kubelab/api/server';
import { COST_PER_OBJECT_MAX, EvaluationError, type Program, type Variables } from '@kubelab/cel';
import { errorMessage } from '@kubelab/component-base';
import { type AdmissionPlugin, type Attributes, refused } from '../../contracts/admission.ts';
import { viewAs } from '../equivalents.ts';
import { compileProblem, conditionsHold, ExpressionInput, OutOfBudgetError } from '../expressions.ts';
import { namespaceOf } from '../matching.ts';
import type { AdmissionMetrics } from '../metrics.ts';
import { type CompiledValidation, compiledValidation } from './compile.ts';
import { invocationsFor, type PolicyDeps } from './invocations.ts';

type Policy = ValidatingAdmissionPolicy;
type Binding = ValidatingAdmissionPolicyBinding;

interface Denial {
  readonly policy: Policy;
  readonly binding: Binding | undefined;
  readonly message: string;
  readonly reason?: string | undefined;
}

const MESSAGE_LENGTH_MAX = 5 * 1024;
const ANNOTATION_LENGTH_MAX = 10 * 1024;
const FAILURES_MAX = 50;
const CODES: Readonly<Record<string, number>> = {
  Unauthorized: 401,
  Forbidden: 403,
  RequestEntityTooLarge: 413,
  Invalid: 422,
};

/** Evaluates ValidatingAdmissionPolicies for the writes that their bindings match. */
export function validatingPolicies(deps: PolicyDeps): AdmissionPlugin {
  const { lookup, authorizer, admissionMetrics } = deps;
  return {
    name: 'ValidatingAdmissionPolicy',
    async validate(attributes) {
      const { found, wrong } = await invocationsFor(
        attributes,
        ValidatingAdmissionPolicy,
        ValidatingAdmissionPolicyBinding,
        deps,
      );
      const denials: Denial[] = wrong
        .filter(({ policy }) => policy.spec?.failurePolicy !== 'Ignore')
        .map(({ policy, binding, problem }) => ({ policy, binding, message: problem }));
      if (found.length > 0) {
        const namespace = await namespaceOf(attributes, lookup);
        const inputs = new Map<ServedResource, ExpressionInput>();
        const judge = new PolicyResults(attributes, admissionMetrics);
        for (const { policy, binding, resource, params } of found) {
          const input =
            inputs.get(resource) ??
            new ExpressionInput(await viewAs(attributes, resource), authorizer, namespace);
          inputs.set(resource, input);
          for (const param of params) await judge.run(policy, binding, param, input);
        }
        denials.push(...judge.denials);
        judge.publish();
      }
      if (denials[0] !== undefined) throw refusal(attributes, denials[0]);
    },
  };
}

/** Collects the results of all policies for one write. */
class PolicyResults {
  readonly denials: Denial[] = [];
  readonly #attributes: Attributes;
  readonly #metrics: AdmissionMetrics;
  readonly #failures: object[] = [];
  readonly #annotations = new Map<string, Set<string>>();

  constructor(attributes: Attributes, metrics: AdmissionMetrics) {
    this.#attributes = attributes;
    this.#metrics = metrics;
  }

  async run(
    policy: Policy,
    binding: Binding,
    param: KubeObject | undefined,
    input: ExpressionInput,
  ): Promise<void> {
    const isOpen = policy.spec?.failurePolicy === 'Ignore';
    const fail = (message: string, index = 0) => {
      if (isOpen) this.#count(policy, binding, message, 'allow');
      else this.#deny(policy, binding, message, index);
    };
    let compiled: CompiledValidation;
    try {
      compiled = compiledValidation(policy);
    } catch (error) {
      fail(compileProblem(error));
      return;
    }
    const variables = input.variables(param, compiled.variables);
    let budget = COST_PER_OBJECT_MAX;
    const evaluate = async (program: Program) => {
      const { value, cost } = await input.evaluate(program, variables, budget);
      budget -= cost;
      return value;
    };
    try {
      if (!(await conditionsHold(compiled.conditions, input, variables))) return;
    } catch (error) {
      fail(evaluationProblem(error));
      return;
    }
    for (const [index, { program, message }] of compiled.validations.entries()) {
      try {
        if ((await evaluate(program)) === true) continue;
      } catch (error) {
        fail(evaluationProblem(error), index);
        if (error instanceof OutOfBudgetError) return;
        continue;
      }
      const validation = policy.spec?.validations?.[index];
      const text =
        (await this.#messageOf(message, variables, input)) ||
        validation?.message?.trim() ||
        `failed expression: ${validation?.expression.trim()}`;
      this.#deny(policy, binding, text, index, validation?.reason);
    }
    budget = COST_PER_OBJECT_MAX;
    for (const { key, program } of compiled.annotations) {
      try {
        const value = await evaluate(program);
        if (typeof value !== 'string' && value !== null) throw new EvaluationError(notText(program));
        const text = typeof value === 'string' ? value.trim().slice(0, ANNOTATION_LENGTH_MAX) : '';
        const name = `${policy.metadata.name}/${key}`;
        if (text !== '')
          this.#annotations.set(name, (this.#annotations.get(name) ?? new Set<string>()).add(text));
      } catch (error) {
        const message = evaluationProblem(error);
        if (isOpen) continue;
        this.denials.push({ policy, binding, message });
        this.#count(policy, binding, message, 'deny');
      }
    }
  }

  /** Writes the results to the audit event. */
  publish(): void {
    for (const [key, texts] of this.#annotations) this.#attributes.annotate(key, [...texts].join(', '));
    if (this.#failures.length === 0) return;
    const details = JSON.stringify(this.#failures.slice(0, FAILURES_MAX));
    this.#attributes.annotate('validation.policy.admission.k8s.io/validation_failure', details);
  }

  /**
   * Evaluates a `messageExpression`. Returns an empty string if evaluation fails or the result is not a
   * single short line.
   */
  async #messageOf(
    program: Program | undefined,
    variables: Variables,
    input: ExpressionInput,
  ): Promise<string> {
    if (program === undefined) return '';
    try {
      const { value } = await input.evaluate(program, variables, COST_PER_OBJECT_MAX);
      const text = typeof value === 'string' ? value.trim() : '';
      return text.length > MESSAGE_LENGTH_MAX || text.includes('\n') ? '' : text;
    } catch (error) {
      evaluationProblem(error);
      return '';
    }
  }

  #count(policy: Policy, binding: Binding, problem: string, action: string): void {
    const who = { policy: policy.metadata.name, binding: binding.metadata.name };
    this.#metrics.policy('validating', who, { problem, action });
  }

  /** Applies the binding's `validationActions` to a failed validation. */
  #deny(policy: Policy, binding: Binding, message: string, index: number, reason?: string): void {
    const [policyName, bindingName] = [policy.metadata.name, binding.metadata.name];
    const actions = binding.spec?.validationActions ?? [];
    for (const action of actions) this.#count(policy, binding, message, action.toLowerCase());
    if (actions.includes('Deny')) this.denials.push({ policy, binding, message, reason });
    if (actions.includes('Warn')) {
      const who = `ValidatingAdmissionPolicy '${policyName}' with binding '${bindingName}'`;
      this.#attributes.warn(`Validation failed for ${who}: ${message}`);
    }
    if (actions.includes('Audit')) {
      const details = { message, policy: policyName, binding: bindingName, expressionIndex: index };
      this.#failures.push({ ...details, validationActions: actions });
    }
  }
}

function notText({ source }: Program): string {
  return `valueExpression '${source}' resulted in an unsupported return type. Return type must be either string or null.`;
}

/** Returns the message of a CEL evaluation error. Rethrows any other error. */
export function evaluationProblem(error: unknown): string {
  if (error instanceof EvaluationError) return errorMessage(error);
  throw error;
}

function refusal(attributes: Attributes, { policy, binding, message, reason = 'Invalid' }: Denial): ApiError {
  const by = binding === undefined ? '' : ` with binding '${binding.metadata.name}'`;
  const text = `ValidatingAdmissionPolicy '${policy.metadata.name}'${by} denied request: ${message}`;
  const error = refused(attributes, text, [{ message: text }]);
  error.status.reason = reason as typeof error.status.reason;
  error.status.code = CODES[reason] ?? 422;
  return error;
}
