/**
 * Chooses the pods that the kubelet stops to make room for a critical pod. Upstream: `kubelet/preemption`.
 */
import { podQosClass, podRequests } from '@kubelab/api';
import { isCritical, podPriority } from './eviction.ts';
import type { PodObject } from './types.ts';

export interface Shortage {
  readonly name: string;
  readonly requested: number;
  readonly used: number;
  readonly capacity: number;
}

/** Returns what a pod takes from its node, in the order in which shortages are reported. */
export function requestsOf(pod: PodObject): Record<string, number> {
  return { pods: 1, cpu: 0, memory: 0, 'ephemeral-storage': 0, ...podRequests(pod) };
}

export function missing({ requested, used, capacity }: Shortage): number {
  return used + requested - capacity;
}

/** Returns the shortages that remain once `pods` have stopped. */
export function without(shortages: readonly Shortage[], pods: readonly PodObject[]): Shortage[] {
  const freed = (name: string) => pods.reduce((sum, pod) => sum + (requestsOf(pod)[name] ?? 0), 0);
  return shortages
    .map((shortage) => ({ ...shortage, used: shortage.used - freed(shortage.name) }))
    .filter((shortage) => missing(shortage) > 0);
}

/** Another critical pod can only be preempted if it is known to have a lower priority. */
export function preemptibleBy(critical: PodObject, pods: readonly PodObject[]): PodObject[] {
  return pods.filter((pod) => !isCritical(pod) || (pod.spec.priority ?? Infinity) < podPriority(critical));
}

/** Returns the pods to preempt. A QoS class only gives up what the classes below it cannot provide. */
export function victimsFor(
  critical: PodObject,
  others: readonly PodObject[],
  shortages: readonly Shortage[],
): PodObject[] {
  const victims: PodObject[] = [];
  let below = shortages.length === 0 ? [] : preemptibleBy(critical, others);
  for (const qos of ['Guaranteed', 'Burstable', 'BestEffort']) {
    const candidates = below.filter((pod) => podQosClass(pod) === qos);
    below = below.filter((pod) => !candidates.includes(pod));
    while (candidates.length > 0) {
      const left = without(shortages, [...victims, ...below]);
      if (left.length === 0) break;
      victims.push(...candidates.sort(byBestFit(left)).splice(0, 1));
    }
  }
  return victims;
}

/** Puts the pod that covers most of the shortages first, and the smallest one among equals. */
function byBestFit(shortages: readonly Shortage[]): (a: PodObject, b: PodObject) => number {
  const amount = (pod: PodObject, name: string) => requestsOf(pod)[name] ?? 0;
  const uncovered = (pod: PodObject) =>
    Math.hypot(...shortages.map((each) => Math.max(0, 1 - amount(pod, each.name) / missing(each))));
  return (a, b) =>
    uncovered(a) - uncovered(b) ||
    amount(a, 'memory') - amount(b, 'memory') ||
    amount(a, 'cpu') - amount(b, 'cpu');
}
