/** IPv4 and IPv6 addresses and networks, represented as numbers. */
import ipaddr from 'ipaddr.js';

export type IpFamily = 'IPv4' | 'IPv6';

export interface IpAddress {
  readonly family: IpFamily;
  readonly value: bigint;
}

export interface IpNetwork {
  readonly family: IpFamily;
  /** The first address, in which all host bits are zero. */
  readonly first: bigint;
  readonly prefixBits: number;
}

const BITS: Readonly<Record<IpFamily, number>> = { IPv4: 32, IPv6: 128 };

/**
 * Parses an IP address such as `10.0.0.1`, `fd00::1` or `::ffff:10.0.0.1`. Returns undefined if the text is
 * invalid.
 */
export function parseIp(text: string): IpAddress | undefined {
  const family = ipFamilyOf(text);
  // Reject the forms that ipaddr.js accepts but Kubernetes does not: IPv6 zones, groups of more than four hex
  // digits, and IPv4 octets that are octal, hexadecimal or missing.
  const last = text.slice(text.lastIndexOf(':') + 1);
  const isDotted = family === 'IPv4' || last.includes('.');
  if (/[^\da-f:.]|[\da-f]{5}/i.test(text) || (isDotted && !ipaddr.IPv4.isValidFourPartDecimal(last)))
    return undefined;
  // Add a leading 0, because ipaddr.js would otherwise parse `::10.0.0.1` as `::ffff:10.0.0.1`.
  const exact = isDotted && text === `::${last}` ? `0${text}` : text;
  if (!ipaddr.isValid(exact)) return undefined;
  const bytes = ipaddr.parse(exact).toByteArray();
  return { family, value: bytes.reduce((sum, byte) => (sum << 8n) | BigInt(byte), 0n) };
}

/**
 * Formats an address in canonical form (RFC 5952): lower case, with the longest run of zeros written as `::`.
 */
export function formatIp({ family, value }: IpAddress): string {
  const bytes = Array.from({ length: BITS[family] / 8 }, (_, index) =>
    Number((value >> BigInt(8 * index)) & 0xffn),
  );
  const address = ipaddr.fromByteArray(bytes.reverse());
  return address instanceof ipaddr.IPv6 ? address.toRFC5952String() : address.toString();
}

/** Parses a CIDR such as `10.244.0.0/16` or `fd00:10:244::/56`. Returns undefined if the text is invalid. */
export function parseNetwork(text: string): IpNetwork | undefined {
  const [address = '', prefix = '', more] = text.split('/');
  const ip = parseIp(address);
  const prefixBits = Number(prefix);
  if (ip === undefined || more !== undefined || !/^\d{1,3}$/.test(prefix) || prefixBits > BITS[ip.family])
    return undefined;
  const hostBits = BigInt(BITS[ip.family] - prefixBits);
  return { family: ip.family, first: (ip.value >> hostBits) << hostBits, prefixBits };
}

export function formatNetwork({ family, first, prefixBits }: IpNetwork): string {
  return `${formatIp({ family, value: first })}/${prefixBits}`;
}

/** Returns the number of addresses in a network. */
export function networkSize({ family, prefixBits }: IpNetwork): bigint {
  return 1n << BigInt(BITS[family] - prefixBits);
}

/** Returns the address at a zero-based index in the network. */
export function addressAt({ family, first }: IpNetwork, index: bigint | number): string {
  return formatIp({ family, value: first + BigInt(index) });
}

export function isInNetwork(network: IpNetwork, { family, value }: IpAddress): boolean {
  return family === network.family && value >= network.first && value < network.first + networkSize(network);
}

/** Returns the IP family of an address or a CIDR, without validating the text. */
export function ipFamilyOf(text: string): IpFamily {
  return text.includes(':') ? 'IPv6' : 'IPv4';
}

/** Picks the entry of one family from a list such as `10.96.0.0/16,fd00:10:96::/112`. */
export function ofFamily(list: string, family: IpFamily): string | undefined {
  return splitList(list).find((part) => ipFamilyOf(part) === family);
}

export function splitList(list: string): string[] {
  return list
    .split(',')
    .map((part) => part.trim())
    .filter((part) => part !== '');
}

/** Joins a host and a port, as in `10.0.0.1:80` or `[fd00::1]:80`. */
export function hostPort(host: string, port: number | string | undefined): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}
