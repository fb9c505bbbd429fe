/**
 * Validates IP addresses and CIDRs. Forms that programs interpret differently, such as `010.0.0.1` and
 * `::ffff:10.0.0.1`, are rejected. Other non-canonical forms are accepted with a warning.
 */
import { isIP } from 'node:net';
import {
  formatIp,
  formatNetwork,
  type IpNetwork,
  isInNetwork,
  parseIp,
  parseNetwork,
} from '@kubelab/component-base/ip';
import { invalid } from '../../field-errors.ts';
import { type Errors, NONE } from './checks.ts';

const IP_EXAMPLE = 'must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)';
const CIDR_EXAMPLE = 'must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)';

/**
 * Returns 4 or 6, or 0 if the text is not an IP address. Unlike Node's `isIP`, it rejects addresses with a
 * zone, such as `%eth0`.
 */
export function addressFamily(text: string): number {
  return text.includes('%') ? 0 : isIP(text);
}

/** Whether the text is an IP address in any form, including forms that validation rejects. */
export function isAddress(text: string): boolean {
  return addressFamily(text) !== 0 || isIP(withoutZeros(text)) === 4;
}

/** Strips leading zeros from an IPv4 address, so that `010.0.0.1` becomes `10.0.0.1`. */
function withoutZeros(text: string): string {
  return text.includes(':') ? text : text.replace(/(^|[./])0+(?=\d)/g, '$1');
}

/**
 * Returns the IPv4 part of an IPv4-mapped IPv6 address such as `::ffff:10.0.0.1`, or undefined for any other
 * input.
 */
function mappedAddress(text: string): bigint | undefined {
  const ip = parseIp(text);
  return ip?.family === 'IPv6' && ip.value >> 32n === 0xffffn ? ip.value & 0xffff_ffffn : undefined;
}

/**
 * Validates an IP address. The addresses in `known`, which come from the stored object, are always accepted,
 * because they may predate the current rules.
 */
export function ipAddress(field: string, value: string | undefined, known?: readonly string[]): Errors {
  const text = value ?? '';
  const family = addressFamily(text);
  if (family === 4 || known?.includes(text) === true) return NONE;
  if (family === 6)
    return mappedAddress(text) === undefined
      ? NONE
      : [invalid(field, text, 'must not be an IPv4-mapped IPv6 address')];
  return [invalid(field, text, isAddress(text) ? 'must not have leading 0s' : IP_EXAMPLE)];
}

const SPECIAL_RANGES = [
  [['127.0.0.0/8', '::1/128'], 'may not be in the loopback range (127.0.0.0/8, ::1/128)'],
  [['169.254.0.0/16', 'fe80::/10'], 'may not be in the link-local range (169.254.0.0/16, fe80::/10)'],
  [['224.0.0.0/24', 'ff02::/16'], 'may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)'],
].map(([ranges, why]) => ({
  ranges: (ranges as string[]).map((range) => parseNetwork(range) as IpNetwork),
  why: why as string,
}));

/** Rejects addresses that other hosts cannot reach, such as loopback and link-local addresses. */
export function* reachableIp(field: string, text: string): Errors {
  const ip = parseIp(withoutZeros(text));
  if (ip === undefined) {
    yield invalid(field, text, 'must be a valid IP address');
    return;
  }
  if (ip.value === 0n) yield invalid(field, text, `may not be unspecified (${text})`);
  for (const { ranges, why } of SPECIAL_RANGES)
    if (ranges.some((range) => isInNetwork(range, ip))) yield invalid(field, text, why);
}

/** Validates a CIDR. */
export function cidr(field: string, text: string): Errors {
  const network = parseNetwork(text);
  const [address = '', bits = ''] = text.split('/');
  if (network === undefined || /^0\d/.test(bits)) {
    const isSloppy = parseNetwork(`${withoutZeros(address)}/${bits.replace(/^0+(?=\d)/, '')}`) !== undefined;
    const why = isSloppy ? 'must not have leading 0s in IP or prefix length' : CIDR_EXAMPLE;
    return [invalid(field, text, why)];
  }
  if (mappedAddress(address) !== undefined)
    return [invalid(field, text, 'must not have an IPv4-mapped IPv6 address')];
  if (parseIp(address)?.value !== network.first)
    return [invalid(field, text, 'must not have bits set beyond the prefix length')];
  return NONE;
}

/** Requires an IP address in canonical form. Newer API fields use this stricter check. */
export function canonicalIp(field: string, text: string): Errors {
  const found = ipAddress(field, text);
  const ip = found === NONE ? parseIp(text) : undefined;
  return ip === undefined ? found : canonical(field, text, formatIp(ip));
}

/** Like `canonicalIp`, for a CIDR. */
export function canonicalCidr(field: string, text: string): Errors {
  const found = cidr(field, text);
  const network = found === NONE ? parseNetwork(text) : undefined;
  return network === undefined ? found : canonical(field, text, formatNetwork(network));
}

function canonical(field: string, text: string, form: string): Errors {
  return text === form ? NONE : [invalid(field, text, `must be in canonical form (${JSON.stringify(form)})`)];
}

export function* ipWarnings(text: string | undefined, path: string): Iterable<string> {
  if (text?.includes(':') !== true) return;
  const ip = parseIp(text);
  if (ip !== undefined) yield* notCanonical('IPv6 address', text, formatIp(ip), path);
}

export function* cidrWarnings(text: string, path: string): Iterable<string> {
  if (!text.includes(':')) return;
  const network = parseNetwork(text);
  if (network !== undefined) yield* notCanonical('IPv6 CIDR value', text, formatNetwork(network), path);
}

function* notCanonical(what: string, text: string, canonical: string, path: string): Iterable<string> {
  if (text !== canonical)
    yield `${path}: ${what} "${text}" should be in RFC 5952 canonical format ("${canonical}")`;
}
