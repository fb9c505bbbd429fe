import { setImmediate } from 'node:timers/promises';
import { type AllocationResult, nodeSelectorMatcher, podRequests } from '@kubelab/api';
import { must } from '@kubelab/component-base';
import { type DevicePlan, type Rejection, unresolvable } from '../../core/framework.ts';
import type { AnyNode } from '../../core/node-info.ts';
import type { AnyPod } from '../../core/pod-info.ts';
import { AllocationError, chooseDevices, type Pausing, supportsSkipping } from './core/allocate.ts';
import { readinessOf } from './core/binding-conditions.ts';
import { type ExtendedRequests, extendedRequests } from './core/extended-resources.ts';
import { allocationOf } from './core/result.ts';
import type { AnyClaim, AnyDeviceClass, DeviceWorld } from './core/types.ts';

/** The allocations for the pod's claims on one node. */
export interface NodePlan {
  /** The new allocation for each claim that is not allocated yet. */
  readonly allocations: ReadonlyMap<AnyClaim, AllocationResult>;
  /**
   * The ResourceClaim for the pod's extended resources. It only covers those that this node provides through
   * DRA drivers rather than device plugins.
   */
  readonly extended?:
    | { readonly claim: AnyClaim; readonly mappings: ExtendedRequests['mappings'] }
    | undefined;
}

export interface PlanInput {
  readonly pod: AnyPod;
  /** The claims that the pod references. */
  readonly claims: readonly AnyClaim[];
  /** The pod's extended resources that are provided by DRA drivers, each with its DeviceClass. */
  readonly resources: ReadonlyMap<string, AnyDeviceClass>;
  readonly nowMs: number;
  readonly worldOf: (node: AnyNode) => DeviceWorld;
}

/** How often the search on one node may pause before the scheduling cycle goes on without its result. */
const PAUSES_PER_CYCLE = 20;

/** Evaluates nodes for one pod. Valid until a claim or device changes. */
export class PodPlan implements DevicePlan {
  /** Already allocated claims that made at least one node unsuitable. */
  readonly refused = new Set<AnyClaim>();
  readonly #input: PlanInput;
  readonly #open: readonly AnyClaim[];
  readonly #nodesWithErrors = new WeakSet<AnyNode>();
  readonly #results = new Map<AnyNode, NodePlan | string>();
  /** The searches that took too long for a scheduling cycle. */
  readonly #paused = new Map<AnyNode, Pausing<NodePlan | string>>();
  #finishing: Promise<void> | undefined;

  constructor(input: PlanInput) {
    this.#input = input;
    this.#open = input.claims.filter(({ status }) => status?.allocation === undefined);
  }

  refusal(node: AnyNode): Rejection | undefined {
    const plan = this.on(node);
    return typeof plan === 'string'
      ? { ...unresolvable(plan), isError: this.#nodesWithErrors.has(node) }
      : undefined;
  }

  /** Returns the plan for the node, or the reason why the node is unsuitable. */
  on(node: AnyNode): NodePlan | string {
    if (!this.#results.has(node) && !this.#paused.has(node)) {
      this.#paused.set(node, this.#make(node));
      for (let count = 0; count < PAUSES_PER_CYCLE && this.#paused.has(node); count++) this.#resume(node);
    }
    return this.#results.get(node) ?? 'still searching for devices';
  }

  get hasPausedSearches(): boolean {
    return this.#paused.size > 0;
  }

  /**
   * Continues the paused searches in turn, without blocking the process, until one of them finds devices.
   * Those that are unfinished when `isLate` returns true end with an error.
   */
  finishSearches(isLate: () => boolean): Promise<void> {
    const finish = async () => {
      // A search that pauses again moves to the end of the map, so this loop visits it again.
      for (const node of this.#paused.keys()) {
        await setImmediate();
        if (isLate()) {
          this.#paused.delete(node);
          this.#nodesWithErrors.add(node);
          this.#results.set(node, `node ${node.metadata.name}: timed out trying to allocate devices`);
        } else if (typeof this.#resume(node) === 'object') return;
      }
    };
    return (this.#finishing ??= finish().finally(() => (this.#finishing = undefined)));
  }

  /** Runs the node's search until its next pause. Returns its result if it has ended. */
  #resume(node: AnyNode): NodePlan | string | undefined {
    const search = must(this.#paused.get(node));
    // A search that throws must not stay in the list.
    this.#paused.delete(node);
    const step = search.next();
    if (step.done) this.#results.set(node, step.value);
    else this.#paused.set(node, search);
    return this.#results.get(node);
  }

  /**
   * Returns a score for the node. The earlier the alternatives that it satisfies in the claims'
   * `firstAvailable` lists, the higher the score.
   */
  preference(node: AnyNode): number {
    const plan = this.on(node);
    if (typeof plan === 'string') return 0;
    let score = 0;
    for (const claim of this.#input.claims) {
      const results = (plan.allocations.get(claim) ?? claim.status?.allocation)?.devices?.results ?? [];
      const used = new Set(results.map(({ request }) => request));
      for (const { name, firstAvailable = [] } of claim.spec.devices?.requests ?? []) {
        const index = firstAvailable.findIndex((one) => used.has(`${name}/${one.name}`));
        if (index >= 0) score += ALTERNATIVES_MAX - index;
      }
    }
    return score;
  }

  *#make(node: AnyNode): Pausing<NodePlan | string> {
    const { claims, nowMs, worldOf } = this.#input;
    const unusable = claims.filter((claim) => {
      const selector = claim.status?.allocation?.nodeSelector;
      if (selector !== undefined && !nodeSelectorMatcher(selector)(node)) return true;
      const results = claim.status?.allocation?.devices?.results ?? [];
      if (!results.every(({ skipNodeOperations }) => supportsSkipping(node, skipNodeOperations))) return true;
      return claim.status?.allocation !== undefined && readinessOf(claim, nowMs).is === 'failed';
    });
    for (const claim of unusable) this.refused.add(claim);
    if (unusable.length > 0) return 'resourceclaim not available on the node';
    const extended = this.#extended(node);
    const open = extended === undefined ? this.#open : [...this.#open, extended.claim];
    if (open.length === 0) return { allocations: new Map() };
    const world = worldOf(node);
    try {
      const choices = yield* chooseDevices(open, world);
      if (typeof choices === 'string') return choices;
      const allocations = open.map(
        (claim, index) => [claim, allocationOf(claim, choices[index] ?? [], world)] as const,
      );
      return { allocations: new Map(allocations), extended };
    } catch (error) {
      if (!(error instanceof AllocationError)) throw error;
      this.#nodesWithErrors.add(node);
      return error.message;
    }
  }

  #extended(node: AnyNode): NodePlan['extended'] {
    const { pod, resources } = this.#input;
    const missing = [...resources].filter(([name]) => !isProvided(name, node));
    if (missing.length === 0) return undefined;
    const { requests, mappings } = extendedRequests(pod, new Map(missing));
    const { namespace, uid, creationTimestamp } = pod.metadata;
    const metadata = { name: '<extended-resources>', namespace, uid, creationTimestamp };
    return { claim: { metadata, spec: { devices: { requests } } } as AnyClaim, mappings };
  }
}

const ALTERNATIVES_MAX = 8;

/** Reports whether a device plugin on the node provides the extended resource. */
export function isProvided(name: string, { status }: AnyNode): boolean {
  return Number(status?.allocatable?.[name] ?? 0) > 0;
}

/** Returns the names of the extended resources that the pod requests. */
export function extendedResourcesOf(pod: AnyPod): readonly string[] {
  return Object.entries(podRequests(pod)).flatMap(([name, amount]) =>
    name.includes('/') && amount > 0 ? [name] : [],
  );
}
