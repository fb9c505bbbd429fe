/** Computes how much of a shared device's capacity each claim consumes. Pure. */
import {
  type DeepReadonly,
  type DeviceCapacity,
  formatQuantity,
  ownValue,
  parseQuantity,
  type Quantity,
} from '@kubelab/api';
import type { AnyDevice, Candidate, Capacity } from './types.ts';

const NANOS = 1_000_000_000n;
const nanosOf = (value: Quantity): bigint => parseQuantity(value).nanos;
const roundUp = (nanos: bigint, unit: bigint): bigint => ((nanos + unit - 1n) / unit) * unit;

/**
 * Returns the requested amounts under the names that the device uses, or undefined if the device lacks one or
 * it is requested twice. Both the request and the device may omit the driver's name from a capacity's name.
 */
export function capacityWanted({ device, slice }: Candidate, requests: Capacity = {}): Capacity | undefined {
  const qualified = (name: string) => (name.includes('/') ? name : `${slice.spec.driver}/${name}`);
  const wanted: Record<string, Quantity> = {};
  for (const [name, amount] of Object.entries(requests)) {
    const own = Object.keys(device.capacity ?? {}).find((other) => qualified(other) === qualified(name));
    if (own === undefined || Object.hasOwn(wanted, own)) return undefined;
    wanted[own] = amount;
  }
  return wanted;
}

/**
 * Returns the capacity that a request consumes: the wanted amounts, rounded up to values that the device
 * allows. Returns undefined if the device does not allow an amount. With `isWhole`, a range's steps are
 * counted in whole units.
 */
export function capacityTaken(device: AnyDevice, wanted: Capacity, isWhole: boolean): Capacity | undefined {
  const taken: Record<string, Quantity> = {};
  for (const [name, offer] of Object.entries(device.capacity ?? {})) {
    const amount = amountFor(offer, ownValue(wanted, name), isWhole ? NANOS : 1n);
    if (amount === undefined) return undefined;
    taken[name] = amount;
  }
  return taken;
}

function amountFor(
  { value, requestPolicy }: DeepReadonly<DeviceCapacity>,
  wanted: Quantity | undefined,
  unit: bigint,
): Quantity | undefined {
  if (wanted === undefined) return requestPolicy?.default ?? value;
  const { validRange, validValues = [] } = requestPolicy ?? {};
  if (validValues.length > 0) return validValues.find((valid) => nanosOf(valid) >= nanosOf(wanted));
  if (validRange === undefined) return wanted;

  const { min, max, step } = validRange;
  if (nanosOf(wanted) < nanosOf(min)) return min;
  let amount = wanted;
  if (step !== undefined) {
    const { nanos: size, format } = parseQuantity(step);
    const first = roundUp(nanosOf(min), unit);
    amount = formatQuantity({ nanos: first + roundUp(nanosOf(wanted) - first, roundUp(size, unit)), format });
  }
  return max !== undefined && nanosOf(amount) > nanosOf(max) ? undefined : amount;
}

/** Reports whether the device has enough capacity left for `taken`, given the amounts in `used`. */
export function isCapacityLeft(
  device: AnyDevice,
  taken: Capacity,
  used: readonly (ReadonlyMap<string, bigint> | undefined)[],
): boolean {
  return Object.entries(device.capacity ?? {}).every(([name, { value }]) => {
    const before = used.reduce((sum, amounts) => sum + (amounts?.get(name) ?? 0n), 0n);
    return before + nanosOf(ownValue(taken, name) ?? '0') <= nanosOf(value);
  });
}

export function amountsOf(capacity: Capacity): ReadonlyMap<string, bigint> {
  return new Map(Object.entries(capacity).map(([name, value]) => [name, nanosOf(value)]));
}
