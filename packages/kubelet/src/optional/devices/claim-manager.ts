import { ResourceClaim, type ResourceStatus, skipsNodeOperation } from '@kubelab/api';
import { Semaphore } from '@kubelab/component-base/semaphore';
import type { KubeletContext } from '../../context.ts';
import type { ContainerSpec, PodObject } from '../../core/types.ts';
import { readState, writeState } from '../../files.ts';
import { retryForbidden } from '../../objects/retry-forbidden.ts';
import type { ClaimName, DraDriver, PreparedDevice } from './dra-driver.ts';
import { cdiGrant, type DeviceGrant } from './messages.ts';

export interface ClaimManagerOptions extends Pick<KubeletContext, 'client' | 'clock'> {
  /** Records the prepared claims across kubelet restarts. */
  readonly stateFile: string;
  driver(name: string): DraDriver | undefined;
}

/** A claim whose devices are being prepared, or are prepared, on this node. */
interface PreparedClaim extends ClaimName {
  readonly podUids: readonly string[];
  /**
   * The prepared devices, keyed by driver name. The value is null while the call to that driver is pending.
   */
  readonly drivers: Readonly<Record<string, readonly PreparedDevice[] | null>>;
  /** The drivers whose devices need no call to unprepare them. */
  readonly skipsUnprepare?: readonly string[];
}

/**
 * Asks the drivers to prepare the devices that the scheduler has allocated to pods' claims.
 * Invariants
 *   PREPARE-1  a claim is recorded before a driver is asked to prepare it, so nothing stays prepared without
 *              a record
 *   PREPARE-2  a claim is unprepared only when no pod on the node uses it any more
 */
export class ClaimManager {
  readonly #options: ClaimManagerOptions;
  readonly #turns = new Semaphore(1);
  #state: Map<string, PreparedClaim> | undefined;

  constructor(options: ClaimManagerOptions) {
    this.#options = options;
  }

  /** Prepares the devices of the pod's claims. Throws if a driver is missing or returns an error. */
  async prepare(pod: PodObject): Promise<void> {
    const names = claimsOf(pod);
    if (names.size === 0) return;
    const state = await this.#load();
    const { uid } = pod.metadata;
    const isPrepared = (name: string) =>
      [...state.values()].some(
        (claim) => claim.name === name && claim.podUids.includes(uid) && isReady(claim),
      );
    await this.#turns.run(async () => {
      for (const name of names) if (!isPrepared(name)) await this.#prepareOne(pod, name);
    });
  }

  /** Returns the CDI devices for the claims that the container references. */
  async grants(pod: PodObject, container: ContainerSpec): Promise<readonly DeviceGrant[]> {
    const wanted = [...claimUsesOf(pod, container), ...extendedClaimUses(pod, container)];
    if (wanted.length === 0) return [];
    await this.#load();
    const ids = wanted.flatMap((use) =>
      this.#devicesFor(pod, use).flatMap(({ device }) => device.cdiDeviceIds),
    );
    return ids.length === 0 ? [] : [cdiGrant([...new Set(ids)])];
  }

  /** Returns a container's claims and their devices, in the format of the pod resources API. */
  async resourcesOf(pod: PodObject, container: ContainerSpec): Promise<readonly object[]> {
    await this.#load();
    return [...claimUsesOf(pod, container), ...extendedClaimUses(pod, container)].map((use) => ({
      claimName: use.claim,
      claimNamespace: pod.metadata.namespace,
      claimResources: this.#devicesFor(pod, use).map(({ driver, device }) => ({
        driverName: driver,
        poolName: device.poolName,
        deviceName: device.deviceName,
        cdiDevices: device.cdiDeviceIds.map((id) => ({ name: id })),
      })),
    }));
  }

  /**
   * Returns the health of the container's devices. Only covers claims that were prepared or loaded since this
   * kubelet started.
   */
  healthOf(pod: PodObject, container: ContainerSpec): readonly ResourceStatus[] {
    return claimUsesOf(pod, container).flatMap((use) => {
      const all = this.#devicesFor(pod, use).map(({ driver, device }) => {
        const { cdiDeviceIds, poolName = '', deviceName = '' } = device;
        const health = this.#options.driver(driver)?.health(poolName, deviceName) ?? { health: 'Unknown' };
        return { resourceID: cdiDeviceIds[0] ?? `${driver}/${poolName}/${deviceName}`, ...health };
      });
      // Devices can share an ID, but the API server rejects a status that lists an ID twice.
      const byId = Map.groupBy(all, ({ resourceID }) => resourceID);
      const resources = [...byId.values()].flatMap((devices) => devices.slice(0, 1));
      return resources.length === 0 ? [] : [{ name: use.label, resources }];
    });
  }

  #devicesFor(pod: PodObject, { claim: name, request }: ClaimUse) {
    return [...(this.#state?.values() ?? [])]
      .filter((claim) => claim.name === name && claim.podUids.includes(pod.metadata.uid))
      .flatMap(({ drivers }) => Object.entries(drivers))
      .flatMap(([driver, devices]) => (devices ?? []).map((device) => ({ driver, device })))
      .filter(({ device }) => request === '' || isFor(device.requestNames, request));
  }

  async podUids(): Promise<ReadonlySet<string>> {
    return new Set([...(await this.#load()).values()].flatMap(({ podUids }) => podUids));
  }

  /**
   * Releases a terminated pod's claims. Devices that no other pod uses are unprepared. Throws if a driver
   * fails to do that.
   */
  async release(podUid: string): Promise<void> {
    const state = await this.#load();
    const own = () => [...state.values()].filter(({ podUids }) => podUids.includes(podUid));
    if (own().length === 0) return;
    await this.#turns.run(async () => {
      for (const claim of own()) {
        const others = claim.podUids.filter((uid) => uid !== podUid);
        if (others.length > 0) state.set(claim.uid, { ...claim, podUids: others });
        else {
          // PREPARE-2
          for (const name of Object.keys(claim.drivers))
            if (!claim.skipsUnprepare?.includes(name)) await this.#driver(name).unprepare(nameOf(claim));
          state.delete(claim.uid);
        }
        await this.#save(state);
      }
    });
  }

  async #prepareOne(pod: PodObject, name: string): Promise<void> {
    const { client, clock } = this.#options;
    const { namespace = '', uid: podUid } = pod.metadata;
    const claim = await retryForbidden(clock, () => client.get(ResourceClaim, { namespace, name }));
    const { allocation, reservedFor = [] } = claim.status ?? {};
    if (!reservedFor.some(({ uid }) => uid === podUid))
      throw new Error(
        `pod ${pod.metadata.name} is not allowed to use resource claim ${name}: the claim is not reserved for this pod`,
      );
    const state = await this.#load();
    const { uid } = claim.metadata;
    const namesake = [...state.values()].find((old) => old.namespace === namespace && old.name === name);
    if (namesake !== undefined && namesake.uid !== uid && !state.has(uid))
      throw new Error(
        `old ResourceClaim with same name ${name} and different UID ${namesake.uid} still exists (previous pod force-deleted?!)`,
      );
    const before = state.get(uid);
    // A driver is called unless all of its devices skip the call. It need not even run on the node then.
    const needing = (operation: Parameters<typeof skipsNodeOperation>[1]) =>
      new Set(
        (allocation?.devices?.results ?? [])
          .filter(({ skipNodeOperations }) => !skipsNodeOperation(skipNodeOperations, operation))
          .map(({ driver }) => driver),
      );
    const drivers = [...needing('NodePrepareResources')];
    const skipsUnprepare = [...new Set(drivers).difference(needing('NodeUnprepareResources'))];
    // Check that all drivers are registered before recording the claim. A recorded claim can only be released
    // through its drivers, so a pod whose driver is missing would be stuck in Terminating.
    for (const driver of drivers) this.#driver(driver);
    const podUids = [...new Set([...(before?.podUids ?? []), podUid])];
    const answers = new Map(drivers.map((driver) => [driver, before?.drivers[driver] ?? null]));
    const record = () =>
      state.set(uid, { namespace, name, uid, podUids, drivers: Object.fromEntries(answers), skipsUnprepare });
    record();
    await this.#save(state); // PREPARE-1
    for (const [driver, devices] of answers) {
      if (devices !== null) continue;
      const prepared = await this.#driver(driver).prepare({ namespace, name, uid });
      answers.set(driver, prepared.map(recordedPart));
      record();
    }
    await this.#save(state);
  }

  #driver(name: string): DraDriver {
    const driver = this.#options.driver(name);
    if (driver === undefined) throw new Error(`DRA driver ${name} is not registered`);
    return driver;
  }

  async #load(): Promise<Map<string, PreparedClaim>> {
    if (this.#state !== undefined) return this.#state;
    const text = (await readState(this.#options.stateFile)) ?? '[]';
    this.#state ??= new Map((JSON.parse(text) as PreparedClaim[]).map((claim) => [claim.uid, claim]));
    return this.#state;
  }

  async #save(state: ReadonlyMap<string, PreparedClaim>): Promise<void> {
    await writeState(this.#options.stateFile, JSON.stringify([...state.values()]));
  }
}

/** Returns the fields of a driver's response that are stored in the state file. */
function recordedPart({ requestNames, cdiDeviceIds, poolName, deviceName }: PreparedDevice): PreparedDevice {
  return { requestNames, cdiDeviceIds, poolName, deviceName };
}

function nameOf({ namespace, name, uid }: PreparedClaim): ClaimName {
  return { namespace, name, uid };
}

function isReady({ drivers }: PreparedClaim): boolean {
  return Object.values(drivers).every((devices) => devices !== null);
}

/**
 * Reports whether a device was allocated for `request`. A request named `gpu` also matches its subrequests,
 * such as `gpu/big`.
 */
function isFor(requestNames: readonly string[], request: string): boolean {
  return requestNames.length === 0 || requestNames.some((name) => name.split('/')[0] === request);
}

/** The part of a ResourceClaim that a container uses. */
interface ClaimUse {
  readonly label: string;
  readonly claim: string;
  /** The name of a request in the claim. Empty means all requests. */
  readonly request: string;
}

function claimUsesOf(pod: PodObject, { resources }: ContainerSpec): readonly ClaimUse[] {
  const names = claimNames(pod);
  return (resources?.claims ?? []).flatMap(({ name, request = '' }) => {
    const claim = names.get(name);
    const label = `claim:${name}${request === '' ? '' : `/${request}`}`;
    return claim === undefined ? [] : [{ label, claim, request }];
  });
}

/**
 * Finds the claim that the scheduler has created for the container's extended resources, such as
 * `example.com/gpu`.
 */
function extendedClaimUses({ status }: PodObject, { name }: ContainerSpec): readonly ClaimUse[] {
  const { requestMappings = [], resourceClaimName = '' } = status?.extendedResourceClaimStatus ?? {};
  return requestMappings
    .filter(({ containerName }) => containerName === name)
    .map(({ resourceName, requestName }) => ({
      label: resourceName,
      claim: resourceClaimName,
      request: requestName,
    }));
}

/** Returns the names of all the pod's ResourceClaims. */
function claimsOf(pod: PodObject): ReadonlySet<string> {
  const extended = pod.status?.extendedResourceClaimStatus?.resourceClaimName;
  return new Set([...claimNames(pod).values(), ...(extended === undefined ? [] : [extended])]);
}

/**
 * Maps each name in the pod's `spec.resourceClaims` to the name of its ResourceClaim. Entries for which no
 * ResourceClaim had to be created are left out.
 */
function claimNames({ spec, status }: PodObject): ReadonlyMap<string, string> {
  const made = new Map(
    (status?.resourceClaimStatuses ?? []).map(({ name, resourceClaimName }) => [name, resourceClaimName]),
  );
  return new Map(
    (spec.resourceClaims ?? []).flatMap(({ name, resourceClaimName = made.get(name) }) =>
      resourceClaimName === undefined ? [] : [[name, resourceClaimName] as const],
    ),
  );
}
