import { isIPv4, isIPv6 } from 'node:net';
import { dns1123LabelErrors, dns1123SubdomainErrors, ownValue } from '@kubelab/api';
import { isCalendarTime } from '@kubelab/api/server';

type Test = (value: string) => boolean;

const matching =
  (pattern: RegExp): Test =>
  (value) =>
    pattern.test(value);

const isDate: Test = (value) => isCalendarTime(`${value}T00:00:00`);
const isDateTime: Test = (value) => {
  const [, date, time] = /^(.{10})t(.{8})(?:.\d+)?(?:z|[+-]\d\d:\d\d)$/i.exec(value) ?? [];
  return isCalendarTime(`${date}T${time}`);
};

/** Go's addresses have no zone. */
const isIpv6: Test = (value) => isIPv6(value) && !value.includes('%');
const isCidr: Test = (value) => {
  const [, address = '', length] = /^(.*)\/(\d{1,3})$/.exec(value) ?? [];
  return (isIPv4(address) && Number(length) <= 32) || (isIpv6(address) && Number(length) <= 128);
};

/** A duration in Go's syntax, or any text that contains a number with a unit. */
const isDuration: Test = (value) =>
  /^[+-]?(0|((\d+(\.\d*)?|\.\d+)(ns|[uµμ]s|ms|s|m|h))+)$/.test(value) ||
  /\d\s*((ns|[uµ]s|ms|s|m|hr?|d|wk?)(?![a-zµ])|nano|micro|milli|sec|min|hour|day|week)/i.test(value);

const DOTTED_WORDS = /^[^\s\p{Cc}()<>[\]:;@\\,."]+(\.[^\s\p{Cc}()<>[\]:;@\\,."]+)*$/u;
/** An address, which may follow a name in angle brackets. */
const isEmail: Test = (value) => {
  const address = /^[^<>@]*<(.*)>$/.exec(value.trim())?.[1] ?? value.trim();
  const [, local = '', domain = ''] = /^(.*)@([^@]*)$/.exec(address) ?? [];
  return (DOTTED_WORDS.test(local) || /^"([^"\\]|\\.)+"$/.test(local)) && DOTTED_WORDS.test(domain);
};

/**
 * As in Kubernetes, a name without dots may only have a dash as its second character, and the last label of
 * any other name is a word.
 */
const isHostname: Test = (value) => {
  const labels = value.split('.');
  if (Buffer.byteLength(value) > 255 || labels.some((label) => Buffer.byteLength(label) > 63)) return false;
  if (labels.length === 1) return /^[\d\p{S}\p{L}]-?[\d\p{S}\p{L}]*$/u.test(value);
  const last = labels.pop() ?? '';
  return /^\p{L}{2,}$/u.test(last) && labels.every((label) => /^(?!-)[-\d\p{S}\p{L}]+(?<!-)$/u.test(label));
};

/** An absolute path, or a URL with a scheme. Only the query may have a broken escape. */
const isUri: Test = (value) =>
  !/^\s|\p{Cc}|^[^?]*%(?![\da-f]{2})/iu.test(value) &&
  (value === '*' || value.startsWith('/') || URL.canParse(value));

/**
 * Returns a test for digits, which may be grouped. `weigh` gets each digit and its position from the right.
 */
const withChecksum =
  (pattern: RegExp, modulus: number, weigh: (digit: number, position: number) => number): Test =>
  (value) => {
    const digits = value.replaceAll(/[\s-]/g, '');
    const terms = Array.from(digits)
      .toReversed()
      .map((digit, at) => weigh(digit === 'X' ? 10 : Number(digit), at));
    return pattern.test(digits) && terms.reduce((sum, term) => sum + term, 0) % modulus === 0;
  };
const isIsbn10 = withChecksum(/^\d{9}[\dX]$/, 11, (digit, at) => digit * (at + 1));
const isIsbn13 = withChecksum(/^\d{13}$/, 10, (digit, at) => digit * (at % 2 === 1 ? 3 : 1));
const CARD_NUMBER =
  /^(4\d{12}(\d{3})?|(5[1-5]|65)\d{14}|6011\d{12}|3[47]\d{13}|3(0[0-5]|[68]\d)\d{11}|(2131|1800|35\d{3})\d{11})$/;

const isRgbColor: Test = (value) => {
  const parts = /^rgb\((.*)\)$/s.exec(value)?.[1]?.split(',') ?? [];
  return parts.length === 3 && parts.every((part) => /^\s*(0|[1-9]\d*)\s*$/.test(part) && Number(part) < 256);
};

/** The formats that Kubernetes validates. Others are allowed and have no effect. */
const FORMATS: Readonly<Record<string, Test>> = {
  bsonobjectid: matching(/^[\da-f]{24}$/i),
  byte: (value) => value.length % 4 === 0 && /^[A-Za-z0-9+/]+={0,2}$/.test(value),
  cidr: isCidr,
  creditcard: withChecksum(CARD_NUMBER, 10, (digit, at) =>
    at % 2 === 1 ? digit * 2 - (digit > 4 ? 9 : 0) : digit,
  ),
  date: isDate,
  datetime: isDateTime,
  duration: isDuration,
  email: isEmail,
  hexcolor: matching(/^#?([\da-f]{3}){1,2}$/i),
  hostname: isHostname,
  ipv4: (value) => isIPv4(value),
  ipv6: isIpv6,
  isbn: (value) => isIsbn10(value) || isIsbn13(value),
  isbn10: isIsbn10,
  isbn13: isIsbn13,
  k8slongname: (value) => dns1123SubdomainErrors(value).length === 0,
  k8sshortname: (value) => dns1123LabelErrors(value).length === 0,
  mac: matching(/^[\da-f]{2}([:-])[\da-f]{2}(\1[\da-f]{2}){4}$/i),
  password: () => true,
  rgbcolor: isRgbColor,
  ssn: matching(/^\d{3}[- ]\d{2}[- ]\d{4}$/),
  uri: isUri,
  uuid: matching(/^[\da-f]{8}-?[\da-f]{4}-?[\da-f]{4}-?[\da-f]{4}-?[\da-f]{12}$/i),
  uuid3: matching(/^[\da-f]{8}-?[\da-f]{4}-?3[\da-f]{3}-?[\da-f]{4}-?[\da-f]{12}$/i),
  uuid4: matching(/^[\da-f]{8}-?[\da-f]{4}-?4[\da-f]{3}-?[89ab][\da-f]{3}-?[\da-f]{12}$/i),
  uuid5: matching(/^[\da-f]{8}-?[\da-f]{4}-?5[\da-f]{3}-?[89ab][\da-f]{3}-?[\da-f]{12}$/i),
};

/** Returns true if `value` is invalid for the format. */
export function formatError(format: string, value: string): boolean {
  return ownValue(FORMATS, format.replaceAll('-', ''))?.(value) === false;
}

/**
 * Returns whether Kubernetes recognizes the format for values of this type. Dashes in the format name are
 * ignored.
 */
export function isKnownFormat(format: string, type = 'string'): boolean {
  if (type === 'integer') return format === 'int32' || format === 'int64';
  if (type === 'number') return format === 'float' || format === 'double';
  if (type !== 'string') return true;
  return Object.hasOwn(FORMATS, format.replaceAll('-', ''));
}
