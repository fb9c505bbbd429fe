import {
  formatIp,
  type IpFamily,
  isInNetwork,
  parseIp,
  parseNetwork,
  networkSize,
} from '@kubelab/component-base/ip';

/** A range of addresses, including both ends: `10.89.1.201-10.89.1.250`. */
export class AddressRange {
  readonly text: string;
  readonly family: IpFamily;
  readonly #first: bigint;
  readonly #last: bigint;

  /** Throws if the text is not a valid range. */
  constructor(text: string) {
    const [from = '', to = from] = text.split('-').map((part) => part.trim());
    const [first, last] = [parseIp(from), parseIp(to)];
    if (first === undefined || last === undefined || first.family !== last.family)
      throw new Error(`"${text}" is not a valid address range; expected a range such as 10.0.0.10-10.0.0.20`);
    if (last.value < first.value) throw new Error(`the last address of "${text}" is lower than the first`);
    this.text = text;
    this.family = first.family;
    this.#first = first.value;
    this.#last = last.value;
  }

  has(address: string): boolean {
    const ip = parseIp(address);
    return ip?.family === this.family && ip.value >= this.#first && ip.value <= this.#last;
  }

  firstFree(taken: ReadonlySet<string>): string | undefined {
    for (let value = this.#first; value <= this.#last; value++) {
      const address = formatIp({ family: this.family, value });
      if (!taken.has(address)) return address;
    }
    return undefined;
  }
}

/**
 * Returns an address range at the end of this machine's subnet. The range is unlikely to be in use, because
 * the container engine assigns addresses from the start of the subnet.
 */
export function endOfOwnNetwork(
  interfaces: Readonly<
    Record<string, readonly { cidr: string | null; family: string; internal: boolean }[] | undefined>
  >,
  podNetworks: readonly string[] = [],
): string | undefined {
  const own = Object.values(interfaces)
    .flatMap((list) => list ?? [])
    .find(
      ({ family, internal, cidr }) =>
        family === 'IPv4' && !internal && !podNetworks.some((network) => isWithin(cidr, network)),
    )?.cidr;
  const network = parseNetwork(own ?? '');
  if (network === undefined || network.prefixBits > 24) return undefined;
  const last = network.first + networkSize(network) - 1n;
  const text = (value: bigint) => formatIp({ family: 'IPv4', value });
  return `${text(last - 54n)}-${text(last - 5n)}`;
}

/**
 * Reports whether an interface's address is in the network `text`. Used to skip the node's pod bridge when
 * looking for the node's own network.
 */
function isWithin(cidr: string | null, text: string): boolean {
  const network = parseNetwork(text);
  const address = parseIp(cidr?.split('/')[0] ?? '');
  return network !== undefined && address !== undefined && isInNetwork(network, address);
}
