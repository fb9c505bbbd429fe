import { formatNetwork, type IpNetwork, networkSize, parseNetwork } from '@kubelab/component-base/ip';

/** The maximum number of subnets into which a range is divided. No cluster has this many nodes. */
const PARTS_MAX = 65_536;

/**
 * Divides the cluster CIDR into equal subnets ("parts") for nodes. It keeps no allocation state, because the
 * nodes record it.
 */
export class CidrSet {
  readonly #cluster: IpNetwork;
  readonly #partBits: number;
  readonly #partSize: bigint;
  /**
   * For each CIDR that was passed in the last call, the range of node subnets that it overlaps. Without this
   * cache, parsing all CIDRs again for each new node would take seconds.
   */
  #parsed = new Map<string, readonly [from: number, to: number]>();
  /** Number of nodes for which the cluster CIDR has room. */
  readonly size: number;

  /**
   * Throws if `clusterCidr` is not a valid CIDR, or if it cannot be split into subnets with the prefix length
   * `nodeMaskSize`.
   */
  constructor(clusterCidr: string, nodeMaskSize: number) {
    const cluster = parseNetwork(clusterCidr);
    if (cluster === undefined) throw new Error(`--cluster-cidr ${clusterCidr} is not a valid CIDR`);
    const { family, prefixBits, first } = cluster;
    if (nodeMaskSize < prefixBits || nodeMaskSize > (family === 'IPv4' ? 30 : 126)) {
      throw new Error(
        `--node-cidr-mask-size ${nodeMaskSize} is out of range for --cluster-cidr ${clusterCidr}`,
      );
    }
    this.#cluster = cluster;
    this.#partBits = nodeMaskSize;
    this.#partSize = networkSize({ family, first, prefixBits: nodeMaskSize });
    this.size = Math.min(PARTS_MAX, 2 ** (nodeMaskSize - prefixBits));
  }

  /** Returns the first subnet that does not overlap any CIDR in `taken`, or undefined if there is none. */
  firstFree(taken: Iterable<string>): string | undefined {
    const used = new Set<number>();
    const before = this.#parsed;
    this.#parsed = new Map();
    for (const cidr of taken) this.#parsed.set(cidr, before.get(cidr) ?? this.#partsOf(cidr));
    for (const [from, to] of this.#parsed.values())
      for (let index = from; index <= to; index++) used.add(index);
    for (let index = 0; index < this.size; index++) if (!used.has(index)) return this.#at(index);
    return undefined;
  }

  /**
   * Returns the first and last subnet that a CIDR of any size overlaps. The range is empty if there is no
   * overlap, or if the text is not a CIDR of this IP family.
   */
  #partsOf(cidr: string): [from: number, to: number] {
    const other = parseNetwork(cidr);
    if (other === undefined || other.family !== this.#cluster.family) return [0, -1];
    const start = other.first - this.#cluster.first;
    const end = start + networkSize(other) - 1n;
    if (end < 0n) return [0, -1];
    const from = start < 0n ? 0n : start / this.#partSize;
    const last = end / this.#partSize;
    return [Number(from), Math.min(this.size - 1, Number(last))];
  }

  #at(index: number): string {
    const { family, first } = this.#cluster;
    return formatNetwork({
      family,
      first: first + BigInt(index) * this.#partSize,
      prefixBits: this.#partBits,
    });
  }
}
