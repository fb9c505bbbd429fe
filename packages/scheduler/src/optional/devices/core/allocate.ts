/**
 * Chooses devices on one node for all claims of a pod together (upstream:
 * `k8s.io/dynamic-resource-allocation/structured`). Pure.
 *
 * This is a backtracking search. It goes through the claims and their requests in order, and picks the first
 * devices that fit. If the remaining requests cannot be satisfied, it backtracks and tries the next devices.
 * That can take very long, so the search is a generator, which pauses regularly.
 */
import {
  type DeepReadonly,
  type DeviceSubRequest,
  type DeviceTaint,
  type ExactDeviceRequest,
  objectKey,
  untolerated,
} from '@kubelab/api';
import { errorMessage, must } from '@kubelab/component-base';
import type { AnyNode } from '../../../core/node-info.ts';
import { amountsOf, capacityTaken, capacityWanted, isCapacityLeft } from './capacity.ts';
import { Constraint } from './constraints.ts';
import { Counters } from './counters.ts';
import type { AnyClaim, AnyDeviceClass, Candidate, Capacity, DeviceWorld } from './types.ts';

/** Upstream's limit for the number of devices in one claim. */
const DEVICES_PER_CLAIM_MAX = 32;
const STEPS_PER_PAUSE = 1_000;
const TAINT_EFFECTS = ['NoSchedule', 'NoExecute'];
const MISSING_KEY_HINT =
  '. consider using CEL optional chaining (.? followed by orValue()) or guarding the check with has() for optional fields';

/**
 * Fails the scheduling attempt on all nodes. Thrown if the claim or its DeviceClass is invalid.
 */
export class AllocationError extends Error {
  override readonly name = 'AllocationError';
}

/** Rules out one node, because a request for all devices cannot know yet which devices the node has. */
class UnreadyPool extends Error {}

export type AnyRequest = DeepReadonly<ExactDeviceRequest | DeviceSubRequest>;

/** A device that was chosen for a claim. */
export interface Choice {
  readonly option: Option;
  readonly candidate: Candidate;
  /**
   * The share of the device's capacity that this claim consumes. Only set if several claims may use the
   * device, and the request is not for admin access.
   */
  readonly share: Capacity | undefined;
  /**
   * Whether this choice consumes the pool's shared counters. If several claims share a device, only the first
   * one consumes them.
   */
  readonly needsCounters: boolean;
}

/** A device request, or one of its `firstAvailable` alternatives. */
export interface Option {
  /**
   * The name of the request, such as `gpu`. For an alternative, it is `request/alternative`, such as
   * `gpu/large`.
   */
  readonly name: string;
  readonly wanted: AnyRequest;
  readonly deviceClass: AnyDeviceClass;
  readonly count: number;
  /** For the allocation mode `All`, the exact devices that must be allocated. */
  readonly all?: readonly Candidate[] | undefined;
}

interface OpenClaim {
  readonly claim: AnyClaim;
  /** The alternatives of each request, in order of preference. */
  readonly requests: readonly (readonly Option[])[];
  readonly constraints: readonly Constraint[];
  readonly chosen: Choice[];
}

/**
 * The result of a search step. `too-many` means that the claim would exceed its device limit. Choosing other
 * devices for earlier requests cannot fix that.
 */
type Outcome = 'found' | 'none' | 'too-many';

/** A computation that yields to let its caller do other work. */
export type Pausing<T> = Generator<void, T, void>;
type Step = Pausing<Outcome>;

/**
 * Returns the chosen devices for each claim, in claim order, or the reason why the node cannot provide them.
 */
export function* chooseDevices(
  claims: readonly AnyClaim[],
  world: DeviceWorld,
): Pausing<readonly (readonly Choice[])[] | string> {
  try {
    return yield* new Search(claims, world).run();
  } catch (error) {
    if (error instanceof UnreadyPool) return error.message;
    throw error;
  }
}

/** Reports whether the node's kubelet supports a device's `skipNodeOperations`, if it has any. */
export function supportsSkipping({ status }: AnyNode, skipNodeOperations: readonly string[] = []): boolean {
  return (
    skipNodeOperations.length === 0 ||
    status?.declaredFeatures?.includes('DRAOptionalNodeOperations') === true
  );
}

class Search {
  readonly #world: DeviceWorld;
  readonly #candidates: readonly Candidate[];
  readonly #counters: Counters;
  readonly #claims: readonly OpenClaim[];
  /** The IDs of the devices chosen for exclusive use. Admin access leaves a device free. */
  readonly #taken = new Set<string>();
  /** For each shared device, the capacity of each share that has been chosen so far. */
  readonly #shares = new Map<string, Capacity[]>();
  #steps = 0;

  constructor(claims: readonly AnyClaim[], world: DeviceWorld) {
    this.#world = world;
    this.#counters = new Counters(world.inUse);
    this.#candidates = world.pools.flatMap(({ candidates }) => candidates);
    this.#claims = claims.map((claim) => this.#open(claim));
  }

  *run(): Pausing<readonly (readonly Choice[])[] | string> {
    if ((yield* this.#nextRequest(0, 0)) === 'found') return this.#claims.map(({ chosen }) => chosen);
    return this.#world.pools.some(({ state }) => state === 'invalid')
      ? 'invalid resource pools were encountered'
      : 'cannot allocate all claims';
  }

  #open(claim: AnyClaim): OpenClaim {
    const { requests = [], constraints = [] } = claim.spec.devices ?? {};
    const options = requests.map(({ name, exactly, firstAvailable = [] }) =>
      exactly === undefined
        ? firstAvailable.map((wanted) => this.#option(claim, `${name}/${wanted.name}`, wanted))
        : [this.#option(claim, name, exactly)],
    );
    let total = 0;
    for (const [index, { name }] of requests.entries()) {
      const least = Math.min(...must(options[index]).map(({ count }) => count));
      if (total + least > DEVICES_PER_CLAIM_MAX) {
        const why = `adding ${least} devices exceeds the claim limit of ${DEVICES_PER_CLAIM_MAX}`;
        throw new AllocationError(
          `claim ${objectKey(claim)}, request ${name}: ${why}, with ${total} already accounted for`,
        );
      }
      total += least;
    }
    return {
      claim,
      requests: options,
      constraints: constraints.map((constraint) => new Constraint(constraint)),
      chosen: [],
    };
  }

  #option(claim: AnyClaim, name: string, wanted: AnyRequest): Option {
    const where = `claim ${objectKey(claim)}, request ${name}`;
    const deviceClass = this.#world.deviceClass(wanted.deviceClassName);
    if (deviceClass === undefined)
      throw new AllocationError(`${where}: could not retrieve device class ${wanted.deviceClassName}`);
    const option = { name, wanted, deviceClass, count: wanted.count ?? 1 };
    if (wanted.allocationMode !== 'All') return option;
    const unready = this.#world.pools.find(({ state }) => state !== 'ready');
    if (unready !== undefined) {
      const state = unready.state === 'incomplete' ? 'being updated' : 'invalid';
      const why = `asks for all devices, but resource pool ${unready.id} is currently ${state}`;
      throw new UnreadyPool(`${where}: ${why}`);
    }
    const all = this.#candidates.filter(
      (candidate) =>
        this.#isSelected(claim, option, candidate) && this.#shareOf(option, candidate, []) !== undefined,
    );
    return { ...option, count: all.length, all };
  }

  *#nextRequest(claimIndex: number, requestIndex: number): Step {
    if (++this.#steps % STEPS_PER_PAUSE === 0) yield;
    const open = this.#claims[claimIndex];
    if (open === undefined) return 'found';
    const options = open.requests[requestIndex];
    if (options === undefined) {
      const outcome = yield* this.#nextRequest(claimIndex + 1, 0);
      // Turn the next claim's `too-many` outcome into `none`. Choosing other devices for the current claim
      // cannot change how many devices the next claim needs.
      return outcome === 'too-many' ? 'none' : outcome;
    }
    let result: Outcome = 'too-many';
    for (const option of options) {
      const goOn = () => this.#nextRequest(claimIndex, requestIndex + 1);
      const outcome = yield* option.all === undefined
        ? this.#some(open, option, goOn)
        : this.#all(open, option, goOn);
      if (outcome === 'found') return outcome;
      if (outcome === 'none') result = outcome;
    }
    return result;
  }

  /**
   * Tries each combination of devices once. The same devices in a different order count as the same
   * combination.
   */
  *#some(open: OpenClaim, option: Option, goOn: () => Step, taken = 0, firstIndex = 0): Step {
    if (taken === option.count) return yield* goOn();
    if (open.chosen.length + option.count - taken > DEVICES_PER_CLAIM_MAX) return 'too-many';
    const lastIndex = this.#candidates.length - (option.count - taken);
    for (let index = firstIndex; index <= lastIndex; index++) {
      if (++this.#steps % STEPS_PER_PAUSE === 0) yield;
      const candidate = must(this.#candidates[index]);
      if (!this.#isFree(open, option, candidate) || !this.#isSelected(open.claim, option, candidate))
        continue;
      if (!this.#take(open, option, candidate)) continue;
      const outcome = yield* this.#some(open, option, goOn, taken + 1, index + 1);
      if (outcome === 'found') return outcome;
      this.#giveBack(open);
      if (outcome === 'too-many') return outcome;
    }
    return 'none';
  }

  *#all(open: OpenClaim, option: Option, goOn: () => Step): Step {
    const { all = [] } = option;
    if (all.length === 0) return 'none';
    if (open.chosen.length + all.length > DEVICES_PER_CLAIM_MAX) return 'too-many';
    const before = open.chosen.length;
    const hasAll = all.every((one) => this.#isFree(open, option, one) && this.#take(open, option, one));
    const outcome = hasAll ? yield* goOn() : 'none';
    if (outcome !== 'found') while (open.chosen.length > before) this.#giveBack(open);
    return outcome;
  }

  #isFree(open: OpenClaim, { wanted }: Option, { id, device }: Candidate): boolean {
    const isShared = device.allowMultipleAllocations === true;
    if (!isAdmin(wanted) && (this.#taken.has(id) || this.#world.inUse.whole.has(id))) return false;
    if (isShared) return true;
    // The driver may have stopped offering a device for sharing while it still has shares.
    return (
      !open.chosen.some(({ candidate }) => candidate.id === id) && (isAdmin(wanted) || !this.#hasShares(id))
    );
  }

  /** Reports whether the device matches the CEL selectors of both the DeviceClass and the request. */
  #isSelected(claim: AnyClaim, { wanted, deviceClass }: Option, { id, device, slice }: Candidate): boolean {
    const lists = [
      [`class ${deviceClass.metadata.name}`, deviceClass.spec.selectors ?? []],
      [`claim ${objectKey(claim)}`, wanted.selectors ?? []],
    ] as const;
    return lists.every(([owner, selectors]) =>
      selectors.every(({ cel }, index) => {
        try {
          return this.#world.matches(cel?.expression ?? '', slice.spec.driver, device);
        } catch (error) {
          const why = errorMessage(error);
          const hint = why.includes('no such key:') ? MISSING_KEY_HINT : '';
          throw new AllocationError(
            `${owner}: selector #${index} on device ${id}: CEL runtime error: ${why}${hint}`,
          );
        }
      }),
    );
  }

  /**
   * Returns the device capacity that the request would consume, or undefined if not enough is left after the
   * amounts in `used`. With admin access, the wanted capacity only selects devices.
   */
  #shareOf(
    { wanted }: Option,
    candidate: Candidate,
    used: Parameters<typeof isCapacityLeft>[2],
  ): Capacity | undefined {
    const { device } = candidate;
    const amounts = capacityWanted(candidate, wanted.capacity?.requests);
    if (amounts === undefined) return undefined;
    if (isAdmin(wanted)) return isCapacityLeft(device, amounts, []) ? {} : undefined;

    const share = capacityTaken(device, amounts, this.#world.wholeCapacities === true);
    return share !== undefined && isCapacityLeft(device, share, used) ? share : undefined;
  }

  #take(open: OpenClaim, option: Option, candidate: Candidate): boolean {
    const { id, device, slice, pool } = candidate;
    const { wanted, name } = option;
    const { node, inUse } = this.#world;
    const used = [inUse.capacity.get(id), ...(this.#shares.get(id) ?? []).map(amountsOf)];
    const capacity = this.#shareOf(option, candidate, used);
    const taints = (device.taints ?? []) as readonly DeviceTaint[];
    if (capacity === undefined || untolerated(taints, wanted.tolerations, TAINT_EFFECTS) !== undefined)
      return false;
    if (!supportsSkipping(node, slice.spec.skipNodeOperations)) return false;

    const needsCounters = !isAdmin(wanted) && !this.#hasShares(id);
    if (needsCounters && !this.#counters.take(pool, device)) return false;
    const refusing = open.constraints.findIndex((constraint) => !constraint.add(name, candidate));
    if (refusing >= 0) {
      for (const constraint of open.constraints.slice(0, refusing)) constraint.remove(name);
      if (needsCounters) this.#counters.giveBack(pool, device);
      if (option.all === undefined) return false;
      throw new AllocationError(
        `claim ${objectKey(open.claim)}, request ${name}: cannot add device ${id} because a claim constraint would not be satisfied`,
      );
    }

    const share = device.allowMultipleAllocations === true && !isAdmin(wanted) ? capacity : undefined;
    if (share !== undefined) this.#shares.set(id, [...(this.#shares.get(id) ?? []), share]);
    else if (!isAdmin(wanted)) this.#taken.add(id);
    open.chosen.push({ option, candidate, needsCounters, share });
    return true;
  }

  /** Undoes the last `take` for the claim. */
  #giveBack(open: OpenClaim): void {
    const { option, candidate, needsCounters, share } = must(open.chosen.pop());
    const { id, device, pool } = candidate;
    if (share !== undefined) this.#shares.set(id, (this.#shares.get(id) ?? []).slice(0, -1));
    else if (!isAdmin(option.wanted)) this.#taken.delete(id);
    for (const constraint of open.constraints) constraint.remove(option.name);
    if (needsCounters) this.#counters.giveBack(pool, device);
  }

  /**
   * Reports whether any claim already has a share of the device. If so, the device's counters have already
   * been consumed.
   */
  #hasShares(id: string): boolean {
    return this.#world.inUse.shared.has(id) || (this.#shares.get(id) ?? []).length > 0;
  }
}

const isAdmin = (wanted: AnyRequest): boolean => 'adminAccess' in wanted && wanted.adminAccess === true;
