/**
 * Decides whether the node accepts a new pod. The kubelet repeats some of the scheduler's checks, because the
 * scheduler may have had outdated data, and some pods bypass it. A rejected pod fails and is not moved to
 * another node: its controller has to create a new one.
 *
 * If a critical pod lacks resources, other pods are preempted for it. Start reading at `admitPod`.
 *
 * In Kubernetes: `predicateAdmitHandler` in pkg/kubelet/lifecycle/predicate.go, and
 * `CriticalPodAdmissionHandler` in pkg/kubelet/preemption/preemption.go.
 */
import { featuresToRun, Node, podQosClass } from '@kubelab/api';
import { admit, type Refusal, shortages } from '../core/admission.ts';
import { featureRefusal } from '../core/declared-features.ts';
import { isCritical, pressureRefusal } from '../core/eviction.ts';
import type { PodWorkerHandle } from '../core/pod-worker-registry.ts';
import { victimsFor } from '../core/preemption.ts';
import { groupsPolicyRefusal } from '../core/runtime-features.ts';
import { sysctlRefusal } from '../core/sysctls.ts';
import { GRACE_SECONDS_DEFAULT, type NodeObject, type PodObject } from '../core/types.ts';
import { type PodDeps, runtimeFeatures } from './deps.ts';

const PREEMPTION = {
  reason: 'Preempting',
  message: 'Preempted in order to admit critical pod',
  isDisruption: true,
};
/** How long new pods wait for a preempted pod after its grace period has ended. */
const PREEMPTION_SLACK_MS = 10_000;
const PREEMPTION_POLL_MS = 200;
/** The workers of preempted pods, each with the time until which new pods wait for it to stop. */
const preempted = new WeakMap<PodWorkerHandle, number>();

/**
 * Returns the reason to reject the pod, if any. Calls `reserve` when its requests begin to count against the
 * node.
 */
export async function admitPod(
  deps: PodDeps,
  pod: PodObject,
  reserve: () => void,
): Promise<Refusal | undefined> {
  let refusal = nodeRefusal(deps, pod);
  // A rejection is final, and the scheduler may have seen a change of labels or taints before this kubelet.
  if (refusal?.reason === 'NodeAffinity' || refusal?.reason === 'TaintToleration')
    refusal = nodeRefusal(deps, pod, await deps.client.get(Node, { name: deps.nodeName }));
  if (refusal !== undefined) return refusal;
  reserve();
  return partRefusal(deps, pod);
}

/**
 * Runs the node's admission checks, and returns the rejection, if any. The checks are synchronous, so that
 * two pods cannot both get the last unit of a resource. If a critical pod needs room, this preempts other
 * pods.
 */
function nodeRefusal(deps: PodDeps, pod: PodObject, fresh?: NodeObject): Refusal | undefined {
  const { facts, nodes, parts, reporter, workers } = deps;
  if (workers.isClosed)
    return { reason: 'NodeShutdown', message: 'Pod was rejected as the node is shutting down.' };
  const pressure = pressureRefusal(pod, reporter.state.pressures, podQosClass(pod) === 'BestEffort');
  if (pressure !== undefined) return { reason: 'Evicted', message: pressure };
  const forbidden =
    sysctlRefusal(pod, facts.allowedSysctls) ??
    featureRefusal(featuresToRun(pod.spec), facts.declaredFeatures);
  if (forbidden !== undefined) return forbidden;
  const node = fresh ?? nodes.get(facts.nodeName) ?? reporter.node;
  const rivals = workers.competingWith(pod).filter((worker) => !preempted.has(worker));
  const others = rivals.map((worker) => worker.pod);
  const served = new Set(parts.flatMap((part) => part.servedResources?.() ?? []));
  const refusal =
    groupsPolicyRefusal(pod, runtimeFeatures(deps)) ?? admit(pod, node, others, facts.allocatable, served);
  if (refusal !== undefined || !isCritical(pod)) return refusal;
  const victims = victimsFor(pod, others, shortages(pod, node, others, facts.allocatable, served));
  for (const worker of rivals)
    if (victims.some(({ metadata }) => metadata.uid === worker.uid)) preempt(deps, worker);
  return undefined;
}

function preempt({ clock, event }: PodDeps, worker: PodWorkerHandle): void {
  const graceSeconds = worker.pod.spec.terminationGracePeriodSeconds ?? GRACE_SECONDS_DEFAULT;
  preempted.set(worker, clock.monotonic() + graceSeconds * 1000 + PREEMPTION_SLACK_MS);
  event(worker.pod, 'Warning', PREEMPTION.reason, PREEMPTION.message);
  worker.evict(PREEMPTION, graceSeconds);
}

/** Waits until preempted pods have released their resources, unless `pod` is one of them. */
async function awaitPreempted({ clock, workers }: PodDeps, pod: PodObject): Promise<void> {
  for (;;) {
    const stopping = [...workers.byUid.values()].filter(
      (worker) => worker.usesResources && clock.monotonic() < (preempted.get(worker) ?? 0),
    );
    if (stopping.length === 0 || stopping.some(({ uid }) => uid === pod.metadata.uid)) return;
    await clock.sleep(PREEMPTION_POLL_MS);
  }
}

/**
 * Asks the kubelet's optional resource managers to allocate the pod's devices, CPUs and NUMA nodes. Returns
 * the reason if one of them rejects the pod.
 */
async function partRefusal(deps: PodDeps, pod: PodObject): Promise<Refusal | undefined> {
  await awaitPreempted(deps, pod);
  for (const part of deps.parts) {
    const refusal = await part.admit?.(pod);
    if (refusal !== undefined) return refusal;
  }
  return undefined;
}
