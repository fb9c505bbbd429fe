import { isIPv4, isIPv6 } from 'node:net';
import ipaddr from 'ipaddr.js';
import { EvaluationError } from '../errors.ts';
import { opaque } from '../types.ts';
import { Opaque } from '../values.ts';
import { declare, declareMember, type Overload } from './declare.ts';

class Address extends Opaque {
  override readonly type = opaque('net.IP');
  readonly bytes: readonly number[];
  constructor(bytes: readonly number[]) {
    super();
    this.bytes = bytes;
  }
  override equals(other: Address): boolean {
    return this.toString() === other.toString();
  }
  get isV4(): boolean {
    return this.bytes.length === 4;
  }
  override toString(): string {
    const address = ipaddr.fromByteArray([...this.bytes]);
    return address.kind() === 'ipv6' ? (address as ipaddr.IPv6).toRFC5952String() : address.toString();
  }
}

class Cidr extends Opaque {
  override readonly type = opaque('net.CIDR');
  readonly address: Address;
  readonly prefix: number;
  constructor(address: Address, prefix: number) {
    super();
    this.address = address;
    this.prefix = prefix;
  }
  override equals(other: Cidr): boolean {
    return this.prefix === other.prefix && this.address.equals(other.address);
  }
  get network(): Address {
    return new Address(
      this.address.bytes.map(
        (byte, i) => byte & (0xff00 >> Math.min(8, Math.max(0, this.prefix - i * 8))) & 0xff,
      ),
    );
  }
  contains(address: Address): boolean {
    return (
      address.bytes.length === this.address.bytes.length &&
      new Cidr(address, this.prefix).network.equals(this.network)
    );
  }
  override toString(): string {
    return `${this.address.toString()}/${this.prefix}`;
  }
}

/**
 * Returns an error message if the text is not a valid IP address, or undefined if it is valid. Zones and
 * IPv4-mapped IPv6 addresses are rejected, as in upstream.
 */
function addressError(text: string): string | undefined {
  if (text.includes('%')) return `IP address "${text}" with zone value is not allowed`;
  if (isIPv6(text) && (ipaddr.parse(text) as ipaddr.IPv6).isIPv4MappedAddress()) {
    return `IPv4-mapped IPv6 address "${text}" is not allowed`;
  }
  return isIPv4(text) || isIPv6(text)
    ? undefined
    : `IP Address "${text}" parse error during conversion from string: ParseAddr("${text}"): unable to parse IP`;
}

function parseAddress(text: string): Address {
  const error = addressError(text);
  if (error !== undefined) throw new EvaluationError(error);
  return new Address(ipaddr.parse(text).toByteArray());
}

function readCidr(text: string): Cidr | undefined {
  const [, address = '', prefix = ''] = /^(.*)\/(0|[1-9]\d{0,2})$/.exec(text) ?? [];
  if (addressError(address) !== undefined || Number(prefix) > (isIPv4(address) ? 32 : 128)) return undefined;
  return new Cidr(parseAddress(address), Number(prefix));
}

function parseCidr(text: string): Cidr {
  const cidr = readCidr(text);
  if (cidr === undefined) {
    throw new EvaluationError(
      `network address parse error during conversion from string: invalid CIDR address "${text}"`,
    );
  }
  return cidr;
}

/** Classifies an IPv4 or IPv6 address with ipaddr.js, for example as `loopback` or `multicast`. */
const rangeOf = (address: Address): string => ipaddr.fromByteArray([...address.bytes]).range();

const isLinkLocalMulticast = ({ bytes, isV4 }: Address): boolean =>
  isV4
    ? bytes[0] === 224 && bytes[1] === 0 && bytes[2] === 0
    : bytes[0] === 0xff && (bytes[1] ?? 0) % 16 === 2;
const isGlobalUnicast = (address: Address): boolean =>
  !['unspecified', 'loopback', 'multicast', 'linkLocal', 'broadcast'].includes(rangeOf(address));

const IP = 'net.IP';
const CIDR = 'net.CIDR';

export const NETWORK: readonly Overload[] = [
  declare(`ip(string) ${IP}`, parseAddress),
  declare('isIP(string) bool', (text: string) => addressError(text) === undefined),
  declare('ip.isCanonical(string) bool', (text: string) => parseAddress(text).toString() === text),
  declare(`string(${IP}) string`, String),
  declareMember(`family(${IP}) int`, ({ isV4 }: Address) => (isV4 ? 4n : 6n)),
  declareMember(`isUnspecified(${IP}) bool`, ({ bytes }: Address) => bytes.every((byte) => byte === 0)),
  declareMember(`isLoopback(${IP}) bool`, (address: Address) => rangeOf(address) === 'loopback'),
  declareMember(`isLinkLocalMulticast(${IP}) bool`, isLinkLocalMulticast),
  declareMember(`isLinkLocalUnicast(${IP}) bool`, (address: Address) => rangeOf(address) === 'linkLocal'),
  declareMember(`isGlobalUnicast(${IP}) bool`, isGlobalUnicast),
  declare(`cidr(string) ${CIDR}`, parseCidr),
  declare('isCIDR(string) bool', (text: string) => readCidr(text) !== undefined),
  declare(`string(${CIDR}) string`, String),
  declareMember(`containsIP(${CIDR}, string) bool`, (cidr: Cidr, ip: string) =>
    cidr.contains(parseAddress(ip)),
  ),
  declareMember(`containsIP(${CIDR}, ${IP}) bool`, (cidr: Cidr, ip: Address) => cidr.contains(ip)),
  declareMember(`containsCIDR(${CIDR}, string) bool`, (cidr: Cidr, text: string) =>
    isWithin(parseCidr(text), cidr),
  ),
  declareMember(`containsCIDR(${CIDR}, ${CIDR}) bool`, (cidr: Cidr, inner: Cidr) => isWithin(inner, cidr)),
  declareMember(`ip(${CIDR}) ${IP}`, ({ address }: Cidr) => address, 'cidr_ip'),
  declareMember(`prefixLength(${CIDR}) int`, ({ prefix }: Cidr) => BigInt(prefix)),
  declareMember(`masked(${CIDR}) ${CIDR}`, (cidr: Cidr) => new Cidr(cidr.network, cidr.prefix)),
];

function isWithin(inner: Cidr, outer: Cidr): boolean {
  return inner.prefix >= outer.prefix && outer.contains(inner.address);
}
