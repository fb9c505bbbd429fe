/**
 * The resource requests of a pod, as the scheduler and the node count them, and its QoS class.
 * Invariants
 *   RES-1  a pod's request covers the most that runs at once: all containers plus all sidecars, or one init
 *          container plus the sidecars that start before it
 */
import type { PodSpec, ResourceRequirements } from '../generated/types.ts';
import {
  bytesOf,
  canonicalQuantity,
  compareQuantities,
  cpuMillis,
  quantityOfBytes,
  quantityOfMillis,
} from '../quantity.ts';
import type { DeepReadonly } from './deep-readonly.ts';
import { ownValue } from './own-value.ts';
import { isSidecar } from './pods.ts';

/** Resource name → amount: `cpu` in thousandths, everything else in whole units (bytes, counts). */
export type ResourceAmounts = Record<string, number>;

type Quantities = Readonly<Record<string, string | number>> | undefined;
type Side = 'requests' | 'limits';
interface PodLike {
  readonly spec: DeepReadonly<PodSpec>;
}

export function resourceAmounts(quantities: Quantities): ResourceAmounts {
  const amounts: ResourceAmounts = {};
  for (const [name, quantity] of Object.entries(quantities ?? {})) amounts[name] = amountOf(name, quantity);
  return amounts;
}

export function amountOf(resource: string, quantity: string | number): number {
  return resource === 'cpu' ? cpuMillis(quantity) : bytesOf(quantity);
}

/**
 * Formats an amount as a quantity; the inverse of `amountOf`. Uses a binary or decimal suffix, whichever
 * gives the shorter string.
 */
export function quantityOf(resource: string, amount: number): string {
  if (resource === 'cpu') return quantityOfMillis(amount);
  const [binary, decimal] = [quantityOfBytes(amount), canonicalQuantity(amount)];
  return binary.length <= decimal.length ? binary : decimal;
}

/**
 * Returns the pod's peak resource requests (RES-1) plus the pod overhead. Pod-level resources take precedence
 * over the sum of the containers' requests.
 */
export function podRequests(pod: PodLike): ResourceAmounts {
  return podTotals(pod, 'requests');
}

export function podLimits(pod: PodLike): ResourceAmounts {
  return podTotals(pod, 'limits');
}

function podTotals({ spec }: PodLike, side: Side): ResourceAmounts {
  const running: ResourceAmounts = {};
  for (const container of spec.containers) add(running, resourceAmounts(container.resources?.[side]));

  const sidecars: ResourceAmounts = {};
  const starting: ResourceAmounts = {};
  for (const container of spec.initContainers ?? []) {
    const own = resourceAmounts(container.resources?.[side]);
    if (isSidecar(container)) add(sidecars, own);
    else add(own, sidecars);
    raiseTo(starting, isSidecar(container) ? sidecars : own);
  }
  add(running, sidecars);
  raiseTo(running, starting);

  Object.assign(running, resourceAmounts(spec.resources?.[side]));
  // The overhead is only added to a resource for which the pod has a limit.
  for (const [name, amount] of Object.entries(resourceAmounts(spec.overhead))) {
    if (side === 'requests' || Object.hasOwn(running, name))
      running[name] = (ownValue(running, name) ?? 0) + amount;
  }
  return running;
}

function add(into: ResourceAmounts, more: ResourceAmounts): void {
  for (const [name, amount] of Object.entries(more)) into[name] = (ownValue(into, name) ?? 0) + amount;
}

function raiseTo(into: ResourceAmounts, floor: ResourceAmounts): void {
  for (const [name, amount] of Object.entries(floor))
    into[name] = Math.max(ownValue(into, name) ?? 0, amount);
}

export type QosClass = 'Guaranteed' | 'Burstable' | 'BestEffort';

const QOS_RESOURCES = ['cpu', 'memory'] as const;

/**
 * Returns the pod's QoS class: Guaranteed if every container has cpu and memory limits equal to its requests,
 * BestEffort if no container has requests or limits, and Burstable otherwise. If the pod sets cpu or memory
 * at pod level, only those values count.
 */
export function podQosClass({ spec }: PodLike): QosClass {
  const { requests, limits } = spec.resources ?? {};
  const all: (DeepReadonly<ResourceRequirements> | undefined)[] = QOS_RESOURCES.some(
    (name) => (requests?.[name] ?? limits?.[name]) !== undefined,
  )
    ? [spec.resources]
    : [...spec.containers, ...(spec.initContainers ?? [])].map((container) => container.resources);
  let asksNothing = true;
  let isGuaranteed = all.length > 0;
  for (const resources of all) {
    for (const name of QOS_RESOURCES) {
      const request = positive(resources?.requests?.[name]);
      const limit = positive(resources?.limits?.[name]);
      if (request !== undefined || limit !== undefined) asksNothing = false;
      if (limit === undefined || compareQuantities(resources?.requests?.[name] ?? limit, limit) !== 0)
        isGuaranteed = false;
    }
  }
  if (asksNothing) return 'BestEffort';
  return isGuaranteed ? 'Guaranteed' : 'Burstable';
}

function positive(quantity: string | number | undefined): string | number | undefined {
  return quantity !== undefined && compareQuantities(quantity, '0') > 0 ? quantity : undefined;
}
