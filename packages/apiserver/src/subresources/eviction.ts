import {
  type DeleteOptions,
  errors,
  type Eviction,
  isPodReady,
  isPodTerminal,
  isStatus,
  type KubeObject,
  labelSelectorMatcher,
  Pod,
  PodDisruptionBudget,
  semanticEqual,
  setCondition,
  successStatus,
} from '@kubelab/api';
import { checkDeletionOptions } from '@kubelab/api/server';
import { attempt, rfc3339 } from '@kubelab/component-base';
import { Admission } from '../contracts/admission.ts';
import { podOf } from '../kubelet/locate.ts';
import { type Lookup, served } from '../objects/lookup.ts';
import type { Changed } from '../objects/objects.ts';
import { bodyAs, isDryRun } from '../registry/body.ts';
import { type Call, keyOfCall } from '../registry/call.ts';
import { attributesOf } from '../registry/create.ts';
import { checkPreconditions, deleteByKey, versionOf } from '../registry/delete.ts';
import { ownersAfterUpdate, withManagedFields } from '../registry/ownership.ts';
import type { Registry } from '../registry/registry.ts';
import type { Outcome } from '../request/messages.ts';

const DISRUPTED_PODS_MAX = 2000;
const VERSIONS = ['policy/v1', 'policy/v1beta1'];
const RETRY_SECONDS = 10;
const VIOLATION = "Cannot evict pod as it would violate the pod's disruption budget.";

/** Handles POST pods/x/eviction: deletes the pod if its PodDisruptionBudgets allow it. */
export async function evictPod(call: Call, registry: Registry, lookup: Lookup): Promise<Outcome> {
  const eviction = await bodyAs<Eviction & KubeObject>(call, 'Eviction');
  checkVersion(await call.request.body());
  const { namespace, name } = call.info;
  eviction.metadata = { ...eviction.metadata, namespace };
  if (eviction.metadata.name && eviction.metadata.name !== name) {
    throw errors.badRequest('name in URL does not match name in Eviction object');
  }
  const options: DeleteOptions = { ...eviction.deleteOptions };
  const isDry = isDryRun([...(options.dryRun ?? []), ...call.query.getAll('dryRun')]);
  const attributes = {
    ...attributesOf(call, 'CREATE', eviction, undefined),
    name,
    subresource: 'eviction',
    isDryRun: isDry,
  };
  await registry.admission.admit(attributes);
  await registry.admission.validate(attributes);
  // A stale cache could lack the budget, or show a running pod as Pending, which is exempt from it.
  await registry.objects.upToDate();
  const pod = await podOf(lookup, call.info);
  checkDeletionOptions(options);
  const budget = isExemptFromBudgets(pod) ? undefined : budgetOf(pod, lookup);
  const goesUnready = budget !== undefined && !isPodReady(pod) && unreadyMayGo(budget);
  // An unready pod is evicted without using the disruption budget. Require the same resourceVersion, so that
  // the deletion fails if the pod has become ready.
  const { uid, resourceVersion } = pod.metadata;
  const preconditions = { uid, ...(goesUnready && { resourceVersion }), ...options.preconditions };
  try {
    if (budget !== undefined && !goesUnready) await spend(budget, pod, registry, isDry);
    const { entry } = await deletePod(call, registry, { ...options, preconditions }, isDry);
    return {
      kind: 'object',
      code: 201,
      object: { ...successStatus(undefined, 201), metadata: versionOf(entry) },
    };
  } catch (error) {
    if (isStatus(error, 'Conflict') && goesUnready && options.preconditions?.resourceVersion === undefined)
      throw stillProcessing(budget);
    throw error;
  }
}

/**
 * Rejects an unknown version of the policy group. The decoded object no longer has the version that the
 * client sent.
 */
function checkVersion(body: Uint8Array): void {
  const version = String(attempt(() => (JSON.parse(Buffer.from(body).toString()) as Eviction).apiVersion));
  if (version.startsWith('policy/') && !VERSIONS.includes(version))
    throw errors.badRequest(`no kind "Eviction" is registered for version "${version}"`);
}

async function deletePod(
  call: Call,
  registry: Registry,
  options: DeleteOptions,
  isDry: boolean,
): Promise<Changed> {
  const asDelete: Call = {
    ...call,
    subresource: undefined,
    info: { ...call.info, subresource: '', verb: 'delete' },
  };
  const marked = isDry ? { ...options, dryRun: ['All'] } : await markDisrupted(call, registry, options);
  // As in upstream, admission only runs for the eviction, and not again for the deletion.
  return deleteByKey(asDelete, { ...registry, admission: new Admission([]) }, keyOfCall(call), marked);
}

const EVICTED = {
  type: 'DisruptionTarget',
  status: 'True',
  reason: 'EvictionByEvictionAPI',
  message: 'Eviction API: evicting',
};

/**
 * Sets the DisruptionTarget condition, which lets a Job tell an eviction from a failure. Returns the options
 * for deleting the updated pod.
 */
async function markDisrupted(
  call: Call,
  { objects }: Registry,
  options: DeleteOptions,
): Promise<DeleteOptions> {
  const { entry } = await objects.updateFor(call, call.resource, keyOfCall(call), (current) => {
    if (current === undefined) throw errors.notFound(Pod, call.info.name);
    const pod = current.copy() as Pod;
    checkPreconditions(call, pod, options);
    const conditions = setCondition(pod.status?.conditions, EVICTED, rfc3339(objects.clock.now()));
    if (semanticEqual(conditions, pod.status?.conditions)) return { type: 'none' };
    pod.status = { ...pod.status, conditions };
    return { type: 'put', object: pod };
  });
  const { preconditions } = options;
  if (preconditions?.resourceVersion === undefined) return options;
  return { ...options, preconditions: { ...preconditions, resourceVersion: String(entry.revision) } };
}

/** Whether the pod is exempt from disruption budgets: it is terminal, pending, or being deleted. */
function isExemptFromBudgets(pod: Pod): boolean {
  return (
    isPodTerminal(pod) || pod.status?.phase === 'Pending' || pod.metadata.deletionTimestamp !== undefined
  );
}

function budgetOf(pod: Pod, lookup: Lookup): PodDisruptionBudget | undefined {
  const budgets = lookup
    .list(PodDisruptionBudget, pod.metadata.namespace)
    .filter(
      ({ spec }) => spec?.selector && labelSelectorMatcher(spec.selector).matches(pod.metadata.labels ?? {}),
    );
  if (budgets.length > 1) {
    throw errors.unclassified(
      'This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.',
    );
  }
  return budgets[0];
}

function unreadyMayGo({ spec, status }: PodDisruptionBudget): boolean {
  if (spec?.unhealthyPodEvictionPolicy === 'AlwaysAllow') return true;
  return (status?.currentHealthy ?? 0) >= (status?.desiredHealthy ?? 0) && (status?.desiredHealthy ?? 0) > 0;
}

function violation({ metadata }: PodDisruptionBudget, why: string, retrySeconds?: number): Error {
  const message = `The disruption budget ${metadata.name} ${why}`;
  return errors.tooManyRequests(VIOLATION, retrySeconds, [{ reason: 'DisruptionBudget', message }]);
}

function stillProcessing(budget: PodDisruptionBudget): Error {
  return violation(budget, 'is still being processed by the server.', RETRY_SECONDS);
}

function whyExhausted({ status }: PodDisruptionBudget): string {
  const { desiredHealthy = 0, currentHealthy = 0, conditions } = status ?? {};
  const denial = conditions?.find((one) => one.type === SPENT.type && one.status === 'False' && one.message);
  const text = 'does not allow evicting pods currently';
  if (denial?.reason === 'SyncFailed') return `${text} because it failed sync: ${denial.message}`;
  if (currentHealthy <= desiredHealthy)
    return `needs ${desiredHealthy} healthy pods and has ${currentHealthy} currently`;
  return denial === undefined ? text : `${text} (${denial.reason}): ${denial.message}`;
}

const SPENT = { type: 'DisruptionAllowed', status: 'False', reason: 'InsufficientPods', message: '' };

/**
 * Decrements the budget's `disruptionsAllowed` before the pod is deleted. Throws 429 if no disruption is
 * allowed.
 */
async function spend(
  budget: PodDisruptionBudget,
  pod: Pod,
  { objects }: Registry,
  isDry: boolean,
): Promise<void> {
  const { name, namespace } = budget.metadata;
  await objects.update(served(PodDisruptionBudget), `${namespace}/${name}`, (current) => {
    if (current === undefined) return { type: 'none' };
    const changed = current.copy() as PodDisruptionBudget;
    const { status } = changed;
    if (status === undefined || (status.observedGeneration ?? 0) < (changed.metadata.generation ?? 0))
      throw stillProcessing(changed);
    const disrupted = status.disruptedPods ?? {};
    const left = status.disruptionsAllowed ?? 0;
    if (Object.keys(disrupted).length > DISRUPTED_PODS_MAX) {
      const why = 'too many pending evictions not confirmed by PDB controller';
      const message = `The disruption budget ${name} does not allow evicting pods currently: ${why}`;
      throw errors.forbidden(
        PodDisruptionBudget,
        name,
        `DisruptedPods map too big - too many evictions not confirmed by PDB controller`,
        [{ reason: 'DisruptionBudget', message }],
      );
    }
    if (left <= 0) throw violation(changed, whyExhausted(changed));
    if (isDry) return { type: 'none' };
    status.disruptionsAllowed = left - 1;
    const nowText = rfc3339(objects.clock.now());
    status.disruptedPods = { ...disrupted, [pod.metadata.name]: nowText };
    if (left === 1)
      status.conditions = setCondition(
        status.conditions,
        { ...SPENT, lastTransitionTime: nowText, observedGeneration: status.observedGeneration },
        nowText,
      );
    const tracking = { manager: 'kube-apiserver', subresource: 'status', nowText };
    const owners = ownersAfterUpdate(served(PodDisruptionBudget), changed, current, {
      sent: undefined,
      tracking,
    });
    return { type: 'put', object: withManagedFields(changed, owners) };
  });
}
