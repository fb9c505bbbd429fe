/** The reasons for which the kubelet rejects a pod, in the order in which they are checked. */
import { podQosClass } from '@kubelab/api';
import { admit, type Refusal } from '../core/admission.ts';
import { pressureRefusal } from '../core/eviction.ts';
import { groupsPolicyRefusal } from '../core/runtime-features.ts';
import { sysctlRefusal } from '../core/sysctls.ts';
import type { PodObject } from '../core/types.ts';
import { type PodDeps, runtimeFeatures } from './deps.ts';

/**
 * Runs the node's admission checks, and returns the rejection, if any. The checks are synchronous, so that two pods cannot both get the
 * last unit of a resource.
 */
export function nodeRefusal(deps: PodDeps, pod: PodObject): Refusal | undefined {
  const { facts, nodes, parts, reporter, workers } = deps;
  if (workers.isClosed)
    return { reason: 'NodeShutdown', message: 'Pod was rejected as the node is shutting down.' };
  const pressure = pressureRefusal(pod, reporter.state.pressures, podQosClass(pod) === 'BestEffort');
  if (pressure !== undefined) return { reason: 'Evicted', message: pressure };
  const forbidden = sysctlRefusal(pod, facts.allowedSysctls);
  if (forbidden !== undefined) return forbidden;
  const node = nodes.get(facts.nodeName) ?? reporter.node;
  const others = workers.competingWith(pod).map((worker) => worker.pod);
  const served = new Set(parts.flatMap((part) => part.servedResources?.() ?? []));
  return (
    groupsPolicyRefusal(pod, runtimeFeatures(deps)) ?? admit(pod, node, others, facts.allocatable, served)
  );
}

/**
 * Asks the kubelet's optional resource managers to allocate the pod's devices, CPUs and NUMA nodes. Returns the reason if one of them
 * rejects the pod.
 */
export async function partRefusal({ parts }: PodDeps, pod: PodObject): Promise<Refusal | undefined> {
  for (const part of parts) {
    const refusal = await part.admit?.(pod);
    if (refusal !== undefined) return refusal;
  }
  return undefined;
}
