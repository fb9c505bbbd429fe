import {
  errors,
  isStatus,
  type KubeObject,
  MutatingAdmissionPolicy,
  MutatingAdmissionPolicyBinding,
  semanticEqual,
} from '@kubelab/api';
import {
  applyServerSide,
  atomicPaths,
  conform,
  conformObject,
  definitionNameFor,
  isFailedTest,
  jsonPatch,
} from '@kubelab/api/server';
import { COST_PER_OBJECT_MAX, toJson } from '@kubelab/cel';
import { errorMessage } from '@kubelab/component-base';
import { type AdmissionPlugin, type Attributes, refused } from '../../contracts/admission.ts';
import type { Authorizer } from '../../contracts/authorizer.ts';
import type { Repeats } from '../../contracts/round.ts';
import { changeThrough, viewAs } from '../equivalents.ts';
import { conditionsHold, ExpressionInput } from '../expressions.ts';
import { namespaceOf } from '../matching.ts';
import type { AdmissionMetrics } from '../metrics.ts';
import { type CompiledMutation, compiledMutation } from './compile.ts';
import { type Invocation, invocationsFor, type Misconfigured, type PolicyDeps } from './invocations.ts';

type Policy = MutatingAdmissionPolicy;
type Binding = MutatingAdmissionPolicyBinding;

/** Runs each MutatingAdmissionPolicy on the writes that its bindings match. */
export function mutatingPolicies(deps: PolicyDeps): AdmissionPlugin {
  const { lookup, authorizer, admissionMetrics: metrics } = deps;
  return {
    name: 'MutatingAdmissionPolicy',
    async admit(attributes, round) {
      if (attributes.object === undefined) return;
      const { found, wrong } = await invocationsFor(
        attributes,
        MutatingAdmissionPolicy,
        MutatingAdmissionPolicyBinding,
        deps,
      );
      const failures = [...wrong];
      if (found.length > 0) {
        const namespace = await namespaceOf(attributes, lookup);
        const repeats = round.repeatsOf('MutatingAdmissionPolicy');
        repeats.begin(attributes.object);
        for (const invocation of found) {
          const run = { invocation, authorizer, namespace, repeats, metrics };
          for (const param of invocation.params) failures.push(...(await mutate(attributes, param, run)));
        }
        repeats.end(attributes.object);
      }
      refuse(attributes, failures);
    },
  };
}

/**
 * A failure of a policy. The `reason` of the first failure becomes `reason` in the Status that the client
 * receives.
 */
type Failure = Misconfigured<Policy, Binding> & { readonly reason?: 'Invalid' };

interface Run {
  readonly invocation: Invocation<Policy, Binding>;
  readonly authorizer: Authorizer;
  readonly namespace: KubeObject | undefined;
  readonly repeats: Repeats;
  readonly metrics: AdmissionMetrics;
}

/** Applies all mutations of a policy with one parameter object, and returns the failures. */
async function mutate(
  attributes: Attributes,
  param: KubeObject | undefined,
  { invocation, authorizer, namespace, repeats, metrics }: Run,
): Promise<readonly Failure[]> {
  const { policy, binding, resource } = invocation;
  const { metadata } = param ?? {};
  const id = [policy.metadata.name, binding.metadata.name, metadata?.namespace, metadata?.name].join('/');
  if (repeats.isSkipped(id)) return [];
  const failures: Failure[] = [];
  const fail = (error: unknown) =>
    failures.push({ policy, binding, problem: errorMessage(error), reason: 'Invalid' });
  let compiled: CompiledMutation;
  try {
    compiled = compiledMutation(policy);
    const input = new ExpressionInput(await viewAs(attributes, resource), authorizer, namespace);
    // Match conditions are evaluated only once, against the object as it was before this policy's mutations.
    const scope = input.variables(param, compiled.variables);
    if (!(await conditionsHold(compiled.conditions, input, scope))) return [];
  } catch (error) {
    fail(error);
    return failures;
  }
  let isChanged = false;
  const who = { policy: policy.metadata.name, binding: binding.metadata.name };
  for (const { patchType, program } of compiled.mutations) {
    try {
      // Convert the object again for each mutation, so that each one sees the changes of the previous
      // mutation.
      const view = await viewAs(attributes, resource);
      const { object } = view;
      if (object === undefined) break;
      const input = new ExpressionInput(view, authorizer, namespace);
      const scope = input.variables(param, compiled.variables);
      const { value } = await input.evaluate(program, scope, COST_PER_OBJECT_MAX);
      const patched = (patchType === 'JSONPatch' ? patchedBy : applied)(view, object, toJson(value));
      if (!semanticEqual(patched, object)) {
        await changeThrough(view, patched);
        isChanged = true;
      }
      metrics.policy('mutating', who, {});
    } catch (error) {
      metrics.policy('mutating', who, { problem: errorMessage(error) });
      // The failure policy does not cover a result that cannot be decoded.
      if (isStatus(error, 'InternalError')) throw error;
      fail(error);
    }
  }
  repeats.called(id, { isChanged, policy: policy.spec?.reinvocationPolicy });
  return failures;
}

/**
 * Applies a JSON patch. If a `test` operation fails, the patch does not apply to this object, so the object
 * is returned unchanged instead of raising an error.
 */
function patchedBy(_view: Attributes, object: KubeObject, patch: unknown): KubeObject {
  let patched: KubeObject;
  try {
    patched = jsonPatch(object, patch);
  } catch (error) {
    const { cause = error } = error as Error;
    if (isFailedTest(cause)) return object;
    throw new Error(`JSON Patch: ${errorMessage(cause)}`, { cause: error });
  }

  // A built-in kind is decoded strictly. The unknown fields of a custom resource are pruned later.
  const definition = definitionNameFor(object.apiVersion ?? '', object.kind ?? '');
  try {
    const { unknown = [] } = definition === undefined ? {} : conform(definition, patched);
    if (unknown.length > 0) throw new Error(`strict decoding error: ${unknown.join(', ')}`);
  } catch (error) {
    throw errors.internalError(error);
  }
  return patched;
}

/**
 * Merges an apply configuration into the object as server-side apply does: map lists are merged by key, and
 * set lists by value.
 */
function applied({ resource }: Attributes, object: KubeObject, configuration: unknown): KubeObject {
  const { apiVersion, kind, metadata } = object;
  const { managedFields, ...own } = metadata;
  const wanted = configuration as { metadata?: object };
  const { unknown } = conformObject(resource, { ...wanted, apiVersion, kind });
  // Only reject unknown fields if the object has the resource's own kind. They were checked against that
  // kind's schema, which does not apply to a Scale.
  if (unknown.length > 0 && kind === resource.kind)
    throw new Error(`invalid ApplyConfiguration: ${unknown.join(', ')}`);
  // Reject changes to atomic values, because replacing one would silently discard its existing contents.
  const atomic = atomicPaths({ type: 'object', ref: resource.schema }, wanted).join(', ');
  if (atomic !== '')
    throw new Error(
      `error applying patch: invalid ApplyConfiguration: may not mutate atomic arrays, maps or structs: ${atomic}`,
    );
  const patch = { ...wanted, apiVersion, kind, metadata: { name: metadata.name, ...wanted.metadata } };
  const options = { manager: 'admission', force: true, subresource: '', nowText: '1970-01-01T00:00:00Z' };
  const { object: merged } = applyServerSide(resource, { ...object, metadata: own }, patch, options);
  const { managedFields: _, ...rest } = merged.metadata;
  merged.metadata = managedFields === undefined ? rest : { ...rest, managedFields };
  return merged;
}

/**
 * Rejects the request if a policy has failed, unless that policy has `failurePolicy: Ignore`. The first
 * failure becomes the error message, and all failures are listed as causes.
 */
function refuse(attributes: Attributes, failures: readonly Failure[]): void {
  const counted = failures.filter(({ policy }) => policy.spec?.failurePolicy !== 'Ignore');
  const messages = counted.map(({ policy, binding, problem }) => {
    const { name } = policy.metadata;
    const who = binding === undefined ? `"${name}"` : `'${name}' with binding '${binding.metadata.name}'`;
    return `policy ${who} denied request: ${problem}`;
  });
  if (messages[0] === undefined) return;
  const causes = messages.map((message) => ({ message }));
  const error = refused(attributes, messages[0], causes);
  error.status.message = messages[0];
  if (counted[0]?.reason !== undefined) error.status.reason = counted[0].reason;
  throw error;
}
