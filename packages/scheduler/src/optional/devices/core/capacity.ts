/** Computes how much of a shared device's capacity each claim consumes. Pure. */
import {
  type DeepReadonly,
  type DeviceCapacity,
  formatQuantity,
  parseQuantity,
  type Quantity,
} from '@kubelab/api';
import type { AnyDevice, Capacity } from './types.ts';

const NANOS = 1_000_000_000n;
const nanosOf = (value: Quantity): bigint => parseQuantity(value).nanos;
/** Rounds a quantity up to an integer, because capacity steps are counted in whole units. */
const wholeOf = (value: Quantity): bigint => {
  const nanos = nanosOf(value);
  return nanos > 0n ? (nanos + NANOS - 1n) / NANOS : nanos / NANOS;
};

/**
 * Returns the capacity that a request consumes: the requested amounts, rounded up to values that the device
 * allows. Returns undefined if the device lacks a requested capacity or does not allow that amount.
 */
export function capacityTaken(device: AnyDevice, requests: Capacity = {}): Capacity | undefined {
  const capacity = device.capacity ?? {};
  if (Object.keys(requests).some((name) => !Object.hasOwn(capacity, name))) return undefined;
  const taken: Record<string, Quantity> = {};
  for (const [name, offer] of Object.entries(capacity)) {
    const amount = amountFor(offer, requests[name]);
    if (!isAllowed(amount, offer)) return undefined;
    taken[name] = amount;
  }
  return taken;
}

function amountFor({ value, requestPolicy }: DeepReadonly<DeviceCapacity>, wanted?: Quantity): Quantity {
  if (wanted === undefined) return requestPolicy?.default ?? value;
  const { validRange, validValues } = requestPolicy ?? {};
  if (validRange?.min !== undefined) {
    const { min, step } = validRange;
    if (nanosOf(wanted) < nanosOf(min)) return min;
    if (step === undefined) return wanted;
    const [first, size] = [wholeOf(min), wholeOf(step)];
    const steps = (wholeOf(wanted) - first + size - 1n) / size;
    return formatQuantity({ nanos: (first + steps * size) * NANOS, format: 'BinarySI' });
  }
  return validValues?.find((valid) => nanosOf(valid) >= nanosOf(wanted)) ?? wanted;
}

function isAllowed(amount: Quantity, { requestPolicy }: DeepReadonly<DeviceCapacity>): boolean {
  const { default: standard, validRange, validValues = [] } = requestPolicy ?? {};
  const isEqual = (other: Quantity) => nanosOf(other) === nanosOf(amount);
  if (standard !== undefined && isEqual(standard)) return true;
  if (validRange === undefined) return validValues.length === 0 || validValues.some(isEqual);
  const { min, max, step } = validRange;
  if (max !== undefined && nanosOf(amount) > nanosOf(max)) return false;
  return step === undefined || (wholeOf(amount) - wholeOf(min)) % wholeOf(step) === 0n;
}

/** Reports whether the device has enough capacity left for `taken`, given the amounts in `used`. */
export function isCapacityLeft(
  device: AnyDevice,
  taken: Capacity,
  used: readonly (ReadonlyMap<string, bigint> | undefined)[],
): boolean {
  return Object.entries(device.capacity ?? {}).every(([name, { value }]) => {
    const before = used.reduce((sum, amounts) => sum + (amounts?.get(name) ?? 0n), 0n);
    return before + nanosOf(taken[name] ?? '0') <= nanosOf(value);
  });
}

export function amountsOf(capacity: Capacity): ReadonlyMap<string, bigint> {
  return new Map(Object.entries(capacity).map(([name, value]) => [name, nanosOf(value)]));
}
