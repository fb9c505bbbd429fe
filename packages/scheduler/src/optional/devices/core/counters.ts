/**
 * Partitions of a device consume shared counters, so only some of them can be in use at the same time. Pure.
 */
import { parseQuantity } from '@kubelab/api';
import type { AnyDevice, DevicesInUse, Pool } from './types.ts';

export class Counters {
  readonly #inUse: DevicesInUse;
  /** What remains of each counter, by pool. */
  readonly #left = new Map<Pool, Map<string, bigint>>();

  constructor(inUse: DevicesInUse) {
    this.#inUse = inUse;
  }

  /**
   * Subtracts the device's consumption from the pool's counters. Returns false and changes nothing if a
   * counter would become negative.
   */
  take(pool: Pool, device: AnyDevice): boolean {
    const left = this.#leftOf(pool);
    change(left, device, -1n);
    if ([...left.values()].every((amount) => amount >= 0n)) return true;
    change(left, device, 1n);
    return false;
  }

  giveBack(pool: Pool, device: AnyDevice): void {
    change(this.#leftOf(pool), device, 1n);
  }

  #leftOf(pool: Pool): Map<string, bigint> {
    let left = this.#left.get(pool);
    if (left !== undefined) return left;
    left = new Map(pool.counters);
    const { whole, shared } = this.#inUse;
    for (const device of pool.devices) {
      const id = `${pool.id}/${device.name}`;
      if (whole.has(id) || shared.has(id)) change(left, device, -1n);
    }
    this.#left.set(pool, left);
    return left;
  }
}

function change(left: Map<string, bigint>, { consumesCounters = [] }: AnyDevice, sign: bigint): void {
  for (const { counterSet, counters } of consumesCounters)
    for (const [name, { value = '0' }] of Object.entries(counters)) {
      const key = `${counterSet}/${name}`;
      left.set(key, (left.get(key) ?? 0n) + sign * parseQuantity(value).nanos);
    }
}
