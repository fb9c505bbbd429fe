/**
 * Tracks the devices of the cluster and their allocations, both from the status of claims and from decisions
 * that are not written yet.
 * Invariants
 *   DRA-1  a device belongs to one claim at a time, except for claims with adminAccess and for shares of a
 *          device
 */
import {
  classForResource,
  type AllocationResult,
  type DeepReadonly,
  DeviceClass,
  isTerminating,
  newestSlices,
  Pod,
  DeviceTaintRule,
  ResourceSlice,
  semanticEqual,
} from '@kubelab/api';
import type { ControllerDeps } from '@kubelab/client';
import { assert, oncePer } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import type { DevicePlans, PreBindPlugin } from '../../core/framework.ts';
import type { AnyNode } from '../../core/node-info.ts';
import type { AnyPod } from '../../core/pod-info.ts';
import { anyChange } from '../../shell/events.ts';
import { patchPodStatus } from '../../shell/pod-status.ts';
import { readinessOf } from './core/binding-conditions.ts';
import { devicesInUse } from './core/in-use.ts';
import { poolsFor, withTaints } from './core/pools.ts';
import {
  type AnyClaim,
  type AnyDeviceClass,
  deviceId,
  type DevicesInUse,
  type DeviceWorld,
  type Pool,
} from './core/types.ts';
import { ClaimCache } from './claim-cache.ts';
import { ClaimWriter, isExtendedClaimOf, isReservedFor } from './claim-writer.ts';
import { extendedResourcesOf, type NodePlan, PodPlan } from './pod-plan.ts';

const PODS_PER_CLAIM_MAX = 256;
/**
 * How long a cached plan is valid. Plans must expire because a binding timeout can make a device unusable
 * without any object changing.
 */
const PLAN_LIFE_MS = 1_000;
const READINESS_POLL_MS = 5_000;

export interface LedgerDeps extends Omit<ControllerDeps, 'log'> {
  readonly wholeCapacities: boolean;
}

type Selectors = Pick<DeviceWorld, 'matches'>;

export class DeviceLedger implements DevicePlans, PreBindPlugin {
  readonly name = 'DynamicResources';
  readonly #deps: LedgerDeps;
  readonly #claims: ClaimCache;
  readonly #writer: ClaimWriter;
  readonly #slices;
  readonly #taintRules;
  readonly #classes;
  /**
   * Allocations that are being written, keyed by the claim's uid, or by the pod's uid if the claim does not
   * exist yet.
   */
  readonly #promised = new Map<string, DeepReadonly<AllocationResult>>();
  /** Loaded on first use, because few clusters have devices and CEL takes time to load. */
  #selectors: Selectors | undefined;
  /** Derived from the current claims and slices, and computed lazily. */
  #inUse: DevicesInUse | undefined;
  #pools: ((node: AnyNode) => readonly Pool[]) | undefined;
  /** The plan for the pod that is being scheduled. */
  #plan:
    | { readonly pod: AnyPod; readonly plan: PodPlan | string | undefined; readonly madeMs: number }
    | undefined;
  /** The plans whose searches have continued in the background, by the pod's UID. */
  readonly #longPlans = new Map<string, PodPlan>();

  /**
   * `onReady` is called when the CEL library has loaded, which makes allocation possible, and whenever a
   * DeviceTaintRule changes.
   */
  constructor(deps: LedgerDeps, onReady: () => void) {
    const { informers, client, clock } = deps;
    this.#deps = deps;
    this.#claims = new ClaimCache(informers, () => this.#forget());
    this.#writer = new ClaimWriter({ client, clock, cache: this.#claims });
    this.#slices = informers.of(ResourceSlice);
    this.#taintRules = informers.of(DeviceTaintRule);
    this.#classes = informers.of(DeviceClass);
    this.#classes.addHandler(anyChange(() => this.#dropPlans()));
    let isLoading = false;
    const slicesChanged = () => {
      this.#pools = undefined;
      this.#dropPlans();
      if (isLoading) return;
      isLoading = true;
      void import('@kubelab/cel/devices').then(({ DeviceSelectors }) => {
        this.#selectors = new DeviceSelectors();
        this.#dropPlans();
        onReady();
      });
    };
    this.#slices.addHandler(anyChange(slicesChanged));
    const rulesChanged = () => {
      this.#pools = undefined;
      this.#dropPlans();
      onReady();
    };
    this.#taintRules.addHandler({
      onAdd: rulesChanged,
      onUpdate: (old, rule) => !semanticEqual(old.spec, rule.spec) && rulesChanged(),
      onDelete: rulesChanged,
    });
  }

  planFor(pod: AnyPod): PodPlan | string | undefined {
    const nowMs = this.#deps.clock.monotonic();
    if (this.#plan?.pod !== pod || nowMs - this.#plan.madeMs > PLAN_LIFE_MS)
      this.#plan = { pod, plan: this.#longPlans.get(pod.metadata.uid) ?? this.#makePlan(pod), madeMs: nowMs };
    return this.#plan.plan;
  }

  /**
   * Reports whether a DRA driver provides this extended resource. If a device plugin on a node also provides
   * it, the device plugin takes precedence.
   */
  provides(resource: string): boolean {
    return this.#classFor(resource) !== undefined;
  }

  #classFor(resource: string): AnyDeviceClass | undefined {
    return resource.includes('/') ? classForResource(resource, this.#classes.list()) : undefined;
  }

  #makePlan(pod: AnyPod): PodPlan | string | undefined {
    const claims = this.#claimsOf(pod);
    if (typeof claims === 'string') return claims;
    const resources = extendedResourcesOf(pod).flatMap((name) => {
      const deviceClass = this.#classFor(name);
      return deviceClass === undefined ? [] : [[name, deviceClass] as const];
    });
    if (claims.length === 0 && resources.length === 0) return undefined;
    for (const claim of claims) {
      const why = this.#waitsFor(claim, pod);
      if (why !== undefined) return why;
    }
    const left =
      resources.length === 0 ? [] : this.#claims.list().filter((one) => isExtendedClaimOf(one, pod));
    if (left.length > 0) {
      // Delete claims left over from an interrupted attempt. The deletion requeues the pod.
      for (const claim of left)
        if (!isTerminating(claim))
          void this.#writer.delete(claim).catch(harmless('the next scheduling attempt retries'));
      return 'cannot schedule extended resource claim';
    }
    const nowMs = this.#deps.clock.now();
    const worldOf = (node: AnyNode) => this.#worldOf(node);
    return new PodPlan({ pod, claims, resources: new Map(resources), nowMs, worldOf });
  }

  /** Returns the pod's claims, or the reason why the pod must wait for a claim. */
  #claimsOf(pod: AnyPod): readonly AnyClaim[] | string {
    const claims: AnyClaim[] = [];
    const { namespace = '', name: podName, uid } = pod.metadata;
    for (const { name, resourceClaimName } of pod.spec.resourceClaims ?? []) {
      const made = pod.status?.resourceClaimStatuses?.find((status) => status.name === name);
      if (resourceClaimName === undefined && made === undefined)
        return `pod "${namespace}/${podName}": ResourceClaim not created yet`;
      const claimName = resourceClaimName ?? made?.resourceClaimName;
      // A status entry without a claim name means that the ResourceClaim controller has decided that no claim
      // is needed.
      if (claimName === undefined) continue;
      const claim = this.#claims.get(`${namespace}/${claimName}`);
      if (claim === undefined) return `resourceclaim "${claimName}" not found`;
      if (isTerminating(claim)) return `resourceclaim "${claimName}" is being deleted`;
      const isOwn = claim.metadata.ownerReferences?.some((owner) => owner.controller && owner.uid === uid);
      if (resourceClaimName === undefined && isOwn !== true)
        return `ResourceClaim ${namespace}/${claimName} was not created for Pod ${namespace}/${podName} (Pod is not owner)`;
      claims.push(claim);
    }
    return claims;
  }

  #waitsFor(claim: AnyClaim, pod: AnyPod): string | undefined {
    const { status, spec, metadata } = claim;
    const isFull = (status?.reservedFor?.length ?? 0) >= PODS_PER_CLAIM_MAX;
    if (isFull && !isReservedFor(claim, pod)) return 'resourceclaim in use';
    if (status?.allocation !== undefined) return undefined;
    if (this.#promised.has(metadata.uid))
      return `resource claim ${metadata.namespace}/${metadata.name} is in the process of being allocated`;
    for (const { name, exactly, firstAvailable = [] } of spec.devices?.requests ?? []) {
      const wanted = [
        ...(exactly === undefined ? [] : [{ request: name, of: exactly }]),
        ...firstAvailable.map((one) => ({ request: `${name}/${one.name}`, of: one })),
      ];
      const missing = wanted.find(({ of }) => this.#classes.get(of.deviceClassName) === undefined);
      if (missing !== undefined)
        return `request ${missing.request}: device class ${missing.of.deviceClassName} does not exist`;
    }
    return undefined;
  }

  #worldOf(node: AnyNode): DeviceWorld {
    const selectors = this.#selectors;
    return {
      node,
      // No device can be chosen until the CEL selectors have loaded.
      pools: selectors === undefined ? [] : this.#poolsFor(node),
      inUse: (this.#inUse ??= this.#findInUse()),
      wholeCapacities: this.#deps.wholeCapacities,
      deviceClass: (name) => this.#classes.get(name),
      matches: (expression, driver, device) => selectors?.matches(expression, driver, device) ?? false,
      newShareId: () => this.#deps.random.uuid(),
    };
  }

  #poolsFor(node: AnyNode): readonly Pool[] {
    if (this.#pools === undefined) {
      const newest = newestSlices(withTaints(this.#slices.list(), this.#taintRules.list()));
      this.#pools = oncePer((each: AnyNode) => poolsFor(each, newest));
    }
    return this.#pools(node);
  }

  #findInUse(): DevicesInUse {
    const written = this.#claims.list().flatMap(({ metadata, status }) => {
      const allocation = this.#promised.has(metadata.uid) ? undefined : status?.allocation;
      return allocation === undefined ? [] : [allocation];
    });
    return devicesInUse([...written, ...this.#promised.values()]);
  }

  #forget(): void {
    this.#inUse = undefined;
    this.#dropPlans();
  }

  #dropPlans(): void {
    this.#plan = undefined;
    this.#longPlans.clear();
  }

  continueSearch(pod: AnyPod, isLate: () => boolean): Promise<void> | undefined {
    const plan = this.#plan?.pod === pod ? this.#plan.plan : undefined;
    if (!(plan instanceof PodPlan) || !plan.hasPausedSearches) return undefined;
    const { uid } = pod.metadata;
    this.#longPlans.set(uid, plan);
    // A search on outdated devices ends at once. Nothing reads its result.
    return plan.finishSearches(() => this.#longPlans.get(uid) !== plan || isLate());
  }

  hasWork(pod: AnyPod): boolean {
    return this.planFor(pod) !== undefined;
  }

  /**
   * Reserves the pod's devices and writes the allocations to its claims. It is called synchronously once the
   * node is chosen, so the devices are reserved before any API request is awaited.
   */
  async preBind(pod: AnyPod, nodeName: string, signal: AbortSignal, node: AnyNode): Promise<void> {
    const plan = this.planFor(pod);
    if (plan === undefined) return;
    const here = typeof plan === 'string' ? plan : plan.on(node);
    if (typeof here === 'string') throw new Error(here);
    const claims = this.#claimsOf(pod);
    if (typeof claims === 'string') throw new Error(claims);
    this.#promise(here);
    try {
      for (const claim of claims)
        if (!isReservedFor(claim, pod)) await this.#writer.bind(claim, pod, here.allocations.get(claim));
      if (here.extended !== undefined) await this.#bindExtended(here, pod);
    } finally {
      for (const { metadata } of here.allocations.keys()) this.#promised.delete(metadata.uid);
      this.#forget();
    }
    await this.#untilReady(claims, pod, nodeName, signal);
  }

  #promise({ allocations }: NodePlan): void {
    const { whole } = (this.#inUse ??= this.#findInUse());
    for (const [{ metadata }, allocation] of allocations) {
      for (const { driver, pool, device, adminAccess, shareID } of allocation.devices?.results ?? []) {
        const isAlone = adminAccess !== true && shareID === undefined;
        assert(!isAlone || !whole.has(deviceId(driver, pool, device)), 'DRA-1');
      }
      this.#promised.set(metadata.uid, allocation);
    }
    this.#forget();
  }

  async #bindExtended({ extended, allocations }: NodePlan, pod: AnyPod): Promise<void> {
    if (extended === undefined) return;
    const claim = await this.#writer.createExtended(extended.claim, pod);
    await this.#writer.bind(claim, pod, allocations.get(extended.claim));
    const extendedResourceClaimStatus = {
      requestMappings: extended.mappings,
      resourceClaimName: claim.metadata.name,
    };
    await patchPodStatus(this.#deps.client, pod, { extendedResourceClaimStatus });
  }

  /** Waits until the drivers have made the devices ready. */
  async #untilReady(
    claims: readonly AnyClaim[],
    pod: AnyPod,
    nodeName: string,
    signal: AbortSignal,
  ): Promise<void> {
    const { clock, events } = this.#deps;
    let isReported = false;
    for (const { metadata } of claims) {
      for (;;) {
        const claim = this.#claims.get(`${metadata.namespace}/${metadata.name}`);
        if (claim === undefined) throw new Error(`resourceclaim "${metadata.name}" not found`);
        const state = readinessOf(claim, clock.now());
        if (state.is === 'ready') break;
        if (state.is === 'failed') throw new Error(state.why);
        if (!isReported) {
          const message = `waiting for binding conditions for device on node ${nodeName}`;
          events.event(pod, 'Normal', 'BindingConditionsPending', message);
          isReported = true;
        }
        const turn = new AbortController();
        const either = AbortSignal.any([signal, turn.signal]);
        await Promise.race([this.#claims.nextChange(), clock.sleep(READINESS_POLL_MS, either)]);
        turn.abort();
        signal.throwIfAborted();
      }
    }
  }

  /** Releases the pod's claims after a failed binding, so that other pods can use them. */
  async undo(pod: AnyPod): Promise<void> {
    const own = this.#claims
      .list()
      .filter((claim) => isReservedFor(claim, pod) || isExtendedClaimOf(claim, pod));
    for (const claim of own)
      await (isExtendedClaimOf(claim, pod) ? this.#writer.delete(claim) : this.#writer.unreserve(claim, pod));
  }

  /**
   * Called if no node fits the pod. Deallocates one claim whose existing allocation ruled out a node,
   * provided that no other pod uses the claim. Returns upstream's message for the event if it did.
   */
  deallocateFor(pod: AnyPod): string | undefined {
    const { plan } = this.#plan?.pod === pod ? this.#plan : { plan: undefined };
    const idle = (plan instanceof PodPlan ? [...plan.refused] : []).find(({ status }) =>
      (status?.reservedFor ?? []).every(
        ({ uid, resource }) => resource === Pod.resource && uid === pod.metadata.uid,
      ),
    );
    if (idle === undefined) return undefined;
    // Deallocating updates the claim, and that update requeues the pod.
    void this.#writer.deallocate(idle).catch(harmless('the next scheduling attempt retries'));
    return 'deallocation of ResourceClaim completed';
  }
}
