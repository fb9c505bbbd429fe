import { type Random, UsageError } from '@kubelab/component-base';
import {
  addressAt,
  formatNetwork,
  type IpFamily,
  type IpNetwork,
  isInNetwork,
  networkSize,
  parseIp,
  parseNetwork,
} from '@kubelab/component-base/ip';
import { firstFree } from './port-range.ts';

/**
 * Random allocation uses at most this many addresses of a range. Any further addresses can only be requested
 * explicitly.
 */
const PICKED_MAX = 2 ** 31;
const SMALLEST_BITS = 3;
const LARGEST_BITS: Readonly<Record<IpFamily, number>> = { IPv4: 24, IPv6: 64 };

/** A CIDR range from which Service IPs are allocated. */
export class IpRange {
  readonly family: IpFamily;
  readonly text: string;
  readonly #network: IpNetwork;

  /** Throws an Error if `cidr` is not a valid CIDR, or if the range is too small or too large. */
  constructor(cidr: string) {
    const network = parseNetwork(cidr);
    const hostBits = network === undefined ? 0 : (network.family === 'IPv4' ? 32 : 128) - network.prefixBits;
    if (network === undefined || hostBits < SMALLEST_BITS || hostBits > LARGEST_BITS[network.family])
      throw new UsageError(
        `the Service IP range must be an IPv4 CIDR from /8 to /29 or an IPv6 CIDR from /64 to /125: ${cidr}`,
      );
    this.family = network.family;
    this.#network = network;
    this.text = formatNetwork(network);
  }

  /** The first usable address, which is the cluster IP of the `kubernetes` Service. */
  get first(): string {
    return addressAt(this.#network, 1);
  }

  contains(address: string): boolean {
    const ip = parseIp(address);
    if (ip === undefined || !isInNetwork(this.#network, ip)) return false;
    const index = ip.value - this.#network.first;
    return index > 0n && (this.family === 'IPv6' || index < networkSize(this.#network) - 1n);
  }

  /**
   * Returns a random free address, or undefined if none is left. Prefers the upper part of the range
   * (upstream's dynamic band), because the lower part (the static band) is reserved for users who choose
   * their own addresses.
   */
  pick(isTaken: (address: string) => boolean, random: Random): string | undefined {
    const size = Math.min(Number(networkSize(this.#network)), PICKED_MAX);
    const usable = size - 2;
    const reserved = Math.min(Math.max(16, Math.floor(size / 16)), 256, usable - 1);
    const pickFrom = (offset: number, count: number) =>
      firstFree(count, (index) => addressAt(this.#network, offset + index), isTaken, random);
    return pickFrom(1 + reserved, usable - reserved) ?? pickFrom(1, reserved);
  }
}
