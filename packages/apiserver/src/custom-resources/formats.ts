import { isIPv4, isIPv6 } from 'node:net';
import { dns1123LabelErrors, dns1123SubdomainErrors, ownValue } from '@kubelab/api';

type Test = (value: string) => boolean;

const matching =
  (pattern: RegExp): Test =>
  (value) =>
    pattern.test(value);

const isDateTime: Test = (value) =>
  /^\d{4}-\d\d-\d\d[Tt ]\d\d:\d\d:\d\d(\.\d+)?([Zz]|[+-]\d\d:?\d\d)$/.test(value) &&
  !Number.isNaN(Date.parse(value));
const isCidr: Test = (value) => {
  const [address = '', length = ''] = value.split('/');
  return (
    /^\d{1,3}$/.test(length) &&
    ((isIPv4(address) && Number(length) <= 32) || (isIPv6(address) && Number(length) <= 128))
  );
};

/** The formats that Kubernetes validates. Others are allowed and have no effect. */
const FORMATS: Readonly<Record<string, Test>> = {
  byte: (value) => value.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(value),
  cidr: isCidr,
  date: (value) => /^\d{4}-\d\d-\d\d$/.test(value) && !Number.isNaN(Date.parse(value)),
  datetime: isDateTime,
  duration: matching(
    /^-?((\d+(\.\d*)?|\.\d+)(ns|us|µs|ms|s|m|h|d|w))+$|^0$|^\d+ ?(days?|weeks?|hours?|minutes?|seconds?)$/,
  ),
  email: matching(/^[^@\s<>]+@[^@\s<>]+$/),
  hostname: matching(/^(?=.{1,255}$)[A-Za-z0-9]([A-Za-z0-9-]{0,62})(\.[A-Za-z0-9][A-Za-z0-9-]{0,62})*\.?$/),
  ipv4: (value) => isIPv4(value),
  ipv6: (value) => isIPv6(value),
  k8slongname: (value) => dns1123SubdomainErrors(value).length === 0,
  k8sshortname: (value) => dns1123LabelErrors(value).length === 0,
  mac: matching(/^([\da-fA-F]{2}[:-]){5}[\da-fA-F]{2}$/),
  uri: (value) => value.startsWith('/') || URL.canParse(value),
  uuid: matching(/^[\da-f]{8}-?[\da-f]{4}-?[\da-f]{4}-?[\da-f]{4}-?[\da-f]{12}$/i),
  uuid3: matching(/^[\da-f]{8}-?[\da-f]{4}-?3[\da-f]{3}-?[\da-f]{4}-?[\da-f]{12}$/i),
  uuid4: matching(/^[\da-f]{8}-?[\da-f]{4}-?4[\da-f]{3}-?[89ab][\da-f]{3}-?[\da-f]{12}$/i),
  uuid5: matching(/^[\da-f]{8}-?[\da-f]{4}-?5[\da-f]{3}-?[89ab][\da-f]{3}-?[\da-f]{12}$/i),
};

/** Returns true if `value` is invalid for the format. */
export function formatError(format: string, value: string): boolean {
  return ownValue(FORMATS, format.replaceAll('-', ''))?.(value) === false;
}

/** Formats that Kubernetes recognizes, but that are not validated here. */
const OTHER_FORMATS = new Set(
  'bsonobjectid creditcard hexcolor isbn isbn10 isbn13 password rgbcolor ssn'.split(' '),
);

/** Returns whether Kubernetes recognizes the format for values of this type. Dashes in the format name are ignored. */
export function isKnownFormat(format: string, type = 'string'): boolean {
  if (type === 'integer') return format === 'int32' || format === 'int64';
  if (type === 'number') return format === 'float' || format === 'double';
  if (type !== 'string') return true;
  const name = format.replaceAll('-', '');
  return Object.hasOwn(FORMATS, name) || OTHER_FORMATS.has(name);
}
