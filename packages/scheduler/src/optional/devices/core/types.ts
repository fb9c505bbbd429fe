import type { DeepReadonly, Device, DeviceClass, Quantity, ResourceClaim, ResourceSlice } from '@kubelab/api';
import type { AnyNode } from '../../../core/node-info.ts';

export type AnyClaim = DeepReadonly<ResourceClaim>;
export type AnyDevice = DeepReadonly<Device>;
export type AnySlice = DeepReadonly<ResourceSlice>;
export type AnyDeviceClass = DeepReadonly<DeviceClass>;

/** Returns a device's cluster-wide unique ID, `driver/pool/device`. */
export function deviceId(driver: string, pool: string, device: string): string {
  return `${driver}/${pool}/${device}`;
}

/** A device that a node can use. */
export interface Candidate {
  readonly id: string;
  readonly device: AnyDevice;
  readonly slice: AnySlice;
  readonly pool: Pool;
}

export interface Pool {
  /** `driver/pool` */
  readonly id: string;
  /**
   * A pool is `incomplete` while its driver is replacing its slices, and `invalid` if the slices contradict
   * each other. Devices are only allocated from `ready` pools.
   */
  readonly state: 'ready' | 'incomplete' | 'invalid';
  /** The devices for the node, in the order in which they are tried. */
  readonly candidates: readonly Candidate[];
  /** All devices of the pool, including those of other nodes, because they may consume the same counters. */
  readonly devices: readonly AnyDevice[];
  /** The amount of each counter, by `set/counter`, in nano-units. */
  readonly counters: ReadonlyMap<string, bigint>;
}

export type Capacity = Readonly<Record<string, Quantity>>;

/** The devices that are already allocated. Allocations with admin access do not count. */
export interface DevicesInUse {
  /** IDs of devices that are allocated exclusively to one claim. */
  readonly whole: ReadonlySet<string>;
  /** IDs of shareable devices that are used by at least one claim. */
  readonly shared: ReadonlySet<string>;
  /** The used capacity of shared devices, in nano-units. */
  readonly capacity: ReadonlyMap<string, ReadonlyMap<string, bigint>>;
}

/** The inputs of an allocation. */
export interface DeviceWorld {
  readonly node: AnyNode;
  readonly pools: readonly Pool[];
  readonly inUse: DevicesInUse;
  /** If true, the steps of a device's request policy are rounded up to integers. */
  readonly wholeCapacities?: boolean;
  deviceClass(name: string): AnyDeviceClass | undefined;
  /** Reports whether the CEL expression matches the device. Throws if the expression cannot be evaluated. */
  matches(expression: string, driver: string, device: AnyDevice): boolean;
  readonly newShareId: () => string;
}
