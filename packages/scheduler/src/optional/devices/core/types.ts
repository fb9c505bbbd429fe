import type { DeepReadonly, Device, DeviceClass, Quantity, ResourceClaim, ResourceSlice } from '@kubelab/api';
import type { AnyNode } from '../../../core/node-info.ts';

export type AnyClaim = DeepReadonly<ResourceClaim>;
export type AnyDevice = DeepReadonly<Device>;
export type AnySlice = DeepReadonly<ResourceSlice>;
export type AnyDeviceClass = DeepReadonly<DeviceClass>;

/** `driver/pool/device`: unique in the cluster. */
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
   * A pool is `incomplete` while its driver is replacing its slices, and `invalid` if the slices contradict each other. Devices are only
   * allocated from `ready` pools.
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
  /** Ids of devices that belong to one claim. */
  readonly whole: ReadonlySet<string>;
  /** Ids of devices that several claims may share, and that at least one uses. */
  readonly shared: ReadonlySet<string>;
  /** The used capacity of shared devices, in nano-units. */
  readonly capacity: ReadonlyMap<string, ReadonlyMap<string, bigint>>;
}

/** The inputs of an allocation. */
export interface DeviceWorld {
  readonly node: AnyNode;
  readonly pools: readonly Pool[];
  readonly inUse: DevicesInUse;
  deviceClass(name: string): AnyDeviceClass | undefined;
  /** Whether the expression selects the device. Throws if it cannot be evaluated. */
  matches(expression: string, driver: string, device: AnyDevice): boolean;
  readonly newShareId: () => string;
}
