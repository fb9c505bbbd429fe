import { getCondition, ServiceCIDR } from '@kubelab/api';
import { attempt, oncePer, type Random } from '@kubelab/component-base';
import { type IpFamily, splitList } from '@kubelab/component-base/ip';
import type { Lookup } from '../objects/lookup.ts';
import { IpRange } from './ip-range.ts';

/**
 * The IP ranges for Services, which are those of the ServiceCIDRs that are ready and not being deleted.
 * `--service-cluster-ip-range` only sets the IP families, and the ranges of the default ServiceCIDR when that
 * is created.
 */
export class ServiceRanges {
  /** The ranges from `--service-cluster-ip-range`. The first is the default for Services. */
  readonly own: readonly IpRange[];
  readonly #lookup: Lookup;

  /**
   * `text` is the value of `--service-cluster-ip-range`. Throws an Error unless it contains a single range,
   * or one range per IP family.
   */
  constructor(text: string, lookup: Lookup) {
    this.own = splitList(text).map((cidr) => new IpRange(cidr));
    if (this.own.length === 0 || this.own.length > 2 || this.own[0]?.family === this.own[1]?.family)
      throw new Error(`--service-cluster-ip-range takes one range, or one of each IP family: ${text}`);
    this.#lookup = lookup;
  }

  get families(): IpFamily[] {
    return this.own.map(({ family }) => family);
  }

  contains(address: string): boolean {
    return this.#all().some((range) => range.contains(address));
  }

  pick(family: IpFamily, isTaken: (address: string) => boolean, random: Random): string | undefined {
    for (const range of this.#all(family)) {
      const address = range.pick(isTaken, random);
      if (address !== undefined) return address;
    }
    return undefined;
  }

  #all(family?: IpFamily): IpRange[] {
    const objects = this.#lookup.list(ServiceCIDR);
    const usable = objects.filter(
      ({ metadata, status }) =>
        metadata.deletionTimestamp === undefined &&
        (getCondition(status?.conditions, 'Ready')?.status ?? 'True') === 'True',
    );
    // The server accepts requests shortly before it has created the default ServiceCIDR.
    const ranges = objects.length === 0 ? this.own : usable.flatMap((object) => rangesOf(object));
    return ranges.filter((range) => family === undefined || range.family === family);
  }
}

/**
 * Parses a ServiceCIDR's ranges, skipping any that are too large or too small to allocate from. The result is
 * memoized for each object, which is safe because objects in the watch cache are immutable.
 */
const rangesOf = oncePer(({ spec }: ServiceCIDR) =>
  (spec?.cidrs ?? []).flatMap((cidr) => attempt(() => new IpRange(cidr)) ?? []),
);
