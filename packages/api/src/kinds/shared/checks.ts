/**
 * Small checks from which validators are built. Validators are generators that `yield` errors in upstream's
 * order. These checks are plain functions instead, because they run dozens of times for each pod. They return
 * a shared empty list if there is no error.
 */
import { type FieldError, invalid, notSupported, required, tooLong, tooMany } from '../../field-errors.ts';
import { percentOf } from '../../helpers/int-or-percent.ts';
import { semanticEqual } from '../../helpers/semantic-equal.ts';
import {
  dns1123LabelErrors,
  dns1123SubdomainErrors,
  pathSegmentErrors,
  portNameErrors,
  portNumberErrors,
  qualifiedNameErrors,
  regexError,
} from '../../names.ts';

export type Errors = Iterable<FieldError>;

export const NONE: readonly FieldError[] = [];

/** Converts each message that a name check returns into an `Invalid` field error. */
export function because(field: string, value: unknown, reasons: readonly string[]): Errors {
  return reasons.length === 0 ? NONE : reasons.map((reason) => invalid(field, value, reason));
}

export function nonNegative(field: string, value: number | undefined): Errors {
  return value !== undefined && value < 0
    ? [invalid(field, value, 'must be greater than or equal to 0')]
    : NONE;
}

export function positive(field: string, value: number | undefined): Errors {
  return value !== undefined && value <= 0 ? [invalid(field, value, 'must be greater than 0')] : NONE;
}

/** Like `positive`, for fields where upstream's message says "zero" instead of "0". */
export function aboveZero(field: string, value: number | undefined): Errors {
  return value !== undefined && value <= 0 ? [invalid(field, value, 'must be greater than zero')] : NONE;
}

/** Like `nonNegative`, for fields where upstream's message says "zero" instead of "0". */
export function atLeastZero(field: string, value: number): Errors {
  return value < 0 ? [invalid(field, value, 'must be greater than or equal to zero')] : NONE;
}

export function atMostBytes(field: string, text: string, bytesMax: number): Errors {
  return Buffer.byteLength(text) > bytesMax ? [tooLong(field, bytesMax)] : NONE;
}

export function atMostItems(field: string, { length }: readonly unknown[], countMax: number): Errors {
  return length > countMax ? [tooMany(field, length, countMax)] : NONE;
}

/** Checks that the value is set and is one of the `supported` values. */
export function oneOf(field: string, value: string | undefined, supported: readonly string[]): Errors {
  if (value === undefined || value === '') return [required(field)];
  return supported.includes(value) ? NONE : [notSupported(field, value, supported)];
}

/** Like `oneOf`, for an optional value. */
export function optionalOneOf(
  field: string,
  value: string | undefined,
  supported: readonly string[],
): Errors {
  return value === undefined || supported.includes(value) ? NONE : [notSupported(field, value, supported)];
}

export function present(field: string, value: unknown, detail = ''): Errors {
  return value === undefined || value === null || value === '' ? [required(field, detail)] : NONE;
}

/** Checks that the value is set and passes the `format` check. */
export function requiredAs(format: Format, field: string, value: string | undefined, detail = ''): Errors {
  return value ? format(field, value) : [required(field, detail)];
}

type Format = (field: string, value: string) => Errors;

export function pathSegment(field: string, value: string): Errors {
  return because(field, value, pathSegmentErrors(value));
}

export function dnsLabel(field: string, value: string): Errors {
  return because(field, value, dns1123LabelErrors(value));
}

export function dnsSubdomain(field: string, value: string): Errors {
  return because(field, value, dns1123SubdomainErrors(value));
}

export function qualifiedName(field: string, value: string | undefined): Errors {
  return because(field, value ?? '', qualifiedNameErrors(value ?? ''));
}

export function portNumberOrName(field: string, port: number | string | undefined): Errors {
  return typeof port === 'string' ? because(field, port, portNameErrors(port)) : portNumber(field, port);
}

export function portNumber(field: string, port: number | undefined): Errors {
  return because(field, port ?? 0, portNumberErrors(port ?? 0));
}

export const PROTOCOLS = ['SCTP', 'TCP', 'UDP'];

/** Validates a non-negative integer or percentage, such as `3` or `25%`. */
export function intOrPercent(field: string, value: number | string | undefined): Errors {
  if (typeof value === 'number') return nonNegative(field, value);
  if (value === undefined || percentOf(value) !== undefined) return NONE;
  const why =
    "a valid percent string must be a numeric string followed by an ending '%' " +
    "(e.g. '1%',  or '93%', regex used for validation is '[0-9]+%')";
  return [invalid(field, value, why)];
}

export function notMoreThanAll(field: string, value: number | string | undefined): Errors {
  const percent = value === undefined ? undefined : percentOf(value);
  return percent !== undefined && percent > 100
    ? [invalid(field, value, 'must not be greater than 100%')]
    : NONE;
}

const USER_ID_MAX = 2_147_483_647;
export const USER_ID_RANGE = `must be between 0 and ${USER_ID_MAX}, inclusive`;

/** Whether the number is a valid user or group ID. */
export function isUserId(id: number): boolean {
  return id >= 0 && id <= USER_ID_MAX;
}

export function userId(field: string, id: number | undefined): Errors {
  return id === undefined || isUserId(id) ? NONE : [invalid(field, id, USER_ID_RANGE)];
}

const URL_PATH = "[A-Za-z0-9/\\-._~%!$&'()*+,;=:]+";
const RE_URL_PATH = new RegExp(`^${URL_PATH}$`);

/** Requires a path with a domain prefix, such as `example.com/a/path`. */
export function domainPrefixedPath(field: string, value: string | undefined): Errors {
  if (!value) return [required(field)];
  const slash = value.indexOf('/');
  if (slash <= 0 || slash === value.length - 1)
    return [invalid(field, value, 'must be a domain-prefixed path (such as "acme.io/foo")')];
  const [domain, path] = [value.slice(0, slash), value.slice(slash + 1)];
  const found = [...because(field, domain, dns1123SubdomainErrors(domain))];
  if (!RE_URL_PATH.test(path)) found.push(invalid(field, path, regexError('Invalid path', URL_PATH)));
  return found;
}

export function immutable(field: string, value: unknown, old: unknown): Errors {
  return semanticEqual(value, old) ? NONE : [invalid(field, value, 'field is immutable')];
}

/** Like `immutable`, for the fields that upstream validates declaratively. Those errors omit the value. */
export function unchanged(field: string, value: unknown, old: unknown): Errors {
  return semanticEqual(value, old) ? NONE : [invalid(field, null, 'field is immutable')];
}

const TOKEN_SECONDS_MIN = 600;
const TOKEN_SECONDS_MAX = 2 ** 32;

/** Validates the requested lifetime of a service account token. */
export function tokenSeconds(field: string, seconds: number): Errors {
  if (seconds < TOKEN_SECONDS_MIN)
    return [invalid(field, seconds, 'may not specify a duration less than 10 minutes')];
  return seconds > TOKEN_SECONDS_MAX
    ? [invalid(field, seconds, 'may not specify a duration larger than 2^32 seconds')]
    : NONE;
}
