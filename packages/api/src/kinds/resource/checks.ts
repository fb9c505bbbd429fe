/**
 * Checks shared by the kinds of `resource.k8s.io`: driver, pool and attribute names, taints, configuration,
 * and lists.
 */
import {
  duplicate,
  invalid,
  notSupported,
  ratcheted,
  required,
  tooLong,
  tooMany,
  validateEach,
} from '../../field-errors.ts';
import type {
  Device,
  DeviceTaint,
  DeviceToleration,
  OpaqueDeviceConfiguration,
  Quantity,
} from '../../generated/types.ts';
import { skipsNodeOperation } from '../../helpers/node-operations.ts';
import { semanticEqual } from '../../helpers/semantic-equal.ts';
import { dns1123SubdomainErrors, labelValueErrors, SUBDOMAIN_CHARACTERS_MAX } from '../../names.ts';
import { parseQuantity } from '../../quantity.ts';
import {
  atMostBytes,
  because,
  dnsLabel,
  type Errors,
  oneOf,
  optionalOneOf,
  qualifiedName,
} from '../shared/checks.ts';
import { validateCsiDriverName } from '../shared/volume-sources.ts';

const NAME_BYTES_MAX = 32;
const DOMAIN_BYTES_MAX = 63;
const IDENTIFIER = '[A-Za-z_][A-Za-z0-9_]*';
const WRONG_IDENTIFIER =
  "a valid C identifier must start with alphabetic character or '_', followed by a string of alphanumeric characters or '_' " +
  `(e.g. 'my_name',  or 'MY_NAME',  or 'MyName', regex used for validation is '${IDENTIFIER}')`;

/** DRA driver names follow the same rules as CSI driver names. */
export function driverName(name: string | undefined, path: string): Errors {
  return name ? validateCsiDriverName(name, path) : [required(path)];
}

/** Validates a pool name, which consists of DNS subdomains separated by slashes. */
export function* poolName(name: string | undefined, path: string): Errors {
  if (!name) {
    yield required(path);
    return;
  }
  if (name.length > SUBDOMAIN_CHARACTERS_MAX) yield tooLong(path, SUBDOMAIN_CHARACTERS_MAX);
  for (const part of name.split('/')) yield* because(path, part, dns1123SubdomainErrors(part));
}

/** Validates an attribute name with an optional domain, such as `model` or `gpu.example.com/model`. */
export function* attributeName(name: string, path: string): Errors {
  const parts = name.split('/');
  const [domain = '', id = ''] = parts;
  if (parts.length === 1) yield* identifier(domain, path);
  else if (parts.length === 2) {
    if (domain === '') yield invalid(path, '', 'the domain must not be empty');
    else yield* driverName(domain, path);
    if (id === '') yield invalid(path, '', 'the name must not be empty');
    else yield* identifier(id, path);
  } else yield invalid(path, name, 'must not contain more than one slash');
}

export function* qualifiedAttributeName(name: string, path: string): Errors {
  yield* attributeName(name, path);
  if (!name.includes('/'))
    yield invalid(path, name, 'a fully qualified name must be a domain and a name separated by a slash');
}

function* identifier(name: string, path: string): Errors {
  yield* atMostBytes(path, name, NAME_BYTES_MAX);
  if (!new RegExp(`^${IDENTIFIER}$`).test(name)) yield invalid(path, name, WRONG_IDENTIFIER);
}

export function* amount(value: Quantity | undefined, path: string): Errors {
  if (value !== undefined && parseQuantity(value).nanos < 0n)
    yield invalid(path, value, 'must be greater than or equal to 0');
}

const CAPACITIES_MAX = 32;

/** Validates the amounts of a device's capacities that a claim requests or consumes. */
export function* capacities(amounts: Record<string, Quantity> | undefined, path: string): Errors {
  const entries = Object.entries(amounts ?? {});
  for (const [name] of entries) yield* attributeName(name, path);
  if (entries.length > CAPACITIES_MAX) yield tooMany(path, entries.length, CAPACITIES_MAX);
  else for (const [name, value] of entries) yield* amount(value, `${path}[${name}]`);
}

const NODE_OPERATIONS = ['*', 'NodePrepareResources', 'NodeUnprepareResources'];

/** Validates `skipNodeOperations`. A driver cannot be asked to unprepare a device that it did not prepare. */
export function* skippedOperations(skipped: readonly string[] | undefined, path: string): Errors {
  if (
    skipsNodeOperation(skipped, 'NodePrepareResources') &&
    !skipsNodeOperation(skipped, 'NodeUnprepareResources')
  )
    yield invalid(
      path,
      skipped,
      'NodePrepareResources cannot be skipped unless NodeUnprepareResources is also skipped',
    );
  yield* set(skipped, path, Infinity, {
    check: (name, at) => (NODE_OPERATIONS.includes(name) ? [] : [notSupported(at, name, NODE_OPERATIONS)]),
    key: (name) => name,
  });
}

/** Returns the field path of a map entry, `path[key]`. Long keys are shortened in the middle. */
export function entryPath(path: string, key: string, most = DOMAIN_BYTES_MAX + 1 + NAME_BYTES_MAX): string {
  if (key.length <= most) return `${path}[${key}]`;
  const rest = most - 3;
  const [head, tail] = [Math.floor((rest + 1) / 2), Math.floor(rest / 2)];
  return `${path}[${key.slice(0, head)}...${key.slice(key.length - tail)}]`;
}

/**
 * Validates each item of a list. If there are more than `most` items, reports only that the list is too long.
 */
export function* list<T>(
  items: readonly T[] | undefined,
  path: string,
  most: number,
  check: (item: T, path: string) => Errors,
): Errors {
  const all = items ?? [];
  if (all.length > most) yield tooMany(path, all.length, most);
  else yield* validateEach(all, path, check);
}

/** Like `list`, but each item must also have a unique key. */
export function* set<T>(
  items: readonly T[] | undefined,
  path: string,
  most: number,
  { check, key }: { check: (item: T, path: string) => Errors; key: (item: T) => unknown },
): Errors {
  yield* list(items, path, most, check);
  if ((items ?? []).length > most) return;
  const seen = new Set<string>();
  for (const [index, item] of (items ?? []).entries()) {
    const value = key(item);
    const text = JSON.stringify(value) ?? '';
    if (seen.has(text)) yield duplicate(`${path}[${index}]`, value);
    seen.add(text);
  }
}

/**
 * The names of a claim's requests, such as `gpu`. An alternative within a request has a name such as
 * `gpu/large`.
 */
export type RequestNames = ReadonlySet<string>;

const REFERENCES_MAX = 32;

/** Validates the list of request names that a constraint or configuration applies to. */
export function requestReferences(
  references: readonly string[] | undefined,
  path: string,
  names: RequestNames,
): Errors {
  return set(references, path, REFERENCES_MAX, {
    check: (name, at) => requestReference(name, at, names),
    key: (name) => name,
  });
}

export function* requestReference(name: string, path: string, names: RequestNames): Errors {
  const parts = name.split('/');
  if (parts.length <= 2) for (const part of parts) yield* dnsLabel(path, part);
  const why =
    "must be the name of a request in the claim or the name of a request and a subrequest separated by '/'";
  if (!names.has(name)) yield invalid(path, name, why);
}

const EFFECTS = ['NoExecute', 'NoSchedule', 'None'];

type Taint = Partial<DeviceTaint>;

export function* validateDeviceTaint({ key, value = '', effect }: Taint, path: string): Errors {
  yield* qualifiedName(`${path}.key`, key);
  yield* because(`${path}.value`, value, labelValueErrors(value));
  yield* ratcheted(oneOf(`${path}.effect`, effect, EFFECTS));
}

const OPERATORS = ['Equal', 'Exists'];

export function* validateDeviceToleration(toleration: DeviceToleration, path: string): Errors {
  const { key, value = '', operator, effect } = toleration;
  if (key) yield* qualifiedName(`${path}.key`, key);
  if (operator === 'Exists') {
    if (value !== '') yield invalid(`${path}.value`, value, 'must be empty for operator `Exists`');
  } else if (operator === 'Equal') yield* because(`${path}.value`, value, labelValueErrors(value));
  yield* oneOf(`${path}.operator`, operator, OPERATORS);
  yield* optionalOneOf(`${path}.effect`, effect || undefined, EFFECTS);
}

const PARAMETERS_BYTES_MAX = 10 * 1024;

/**
 * Validates opaque driver parameters. The size limit does not apply to parameters that are already stored.
 */
export function* validateConfiguration(
  opaque: OpaqueDeviceConfiguration | undefined,
  path: string,
  isStored = false,
): Errors {
  if (opaque === undefined) {
    yield required(`${path}.opaque`);
    return;
  }
  yield* driverName(opaque.driver, `${path}.opaque.driver`);
  yield* jsonObject(
    opaque.parameters,
    `${path}.opaque.parameters`,
    isStored ? Infinity : PARAMETERS_BYTES_MAX,
  );
}

export function* jsonObject(value: unknown, path: string, bytesMax: number): Errors {
  if (value === undefined || value === null) yield required(path);
  else if (Buffer.byteLength(JSON.stringify(value)) > bytesMax) yield tooLong(path, bytesMax);
  else if (typeof value !== 'object' || Array.isArray(value))
    yield invalid(path, '<value omitted>', 'must be a valid JSON object');
}

const BINDING_CONDITIONS_MAX = 4;

type BindingRules = Pick<Device, 'bindingConditions' | 'bindingFailureConditions'>;

/** Validates `bindingConditions` and `bindingFailureConditions`. If either list is set, both must be. */
export function* validateBindingConditions(rules: BindingRules, path: string): Errors {
  const { bindingConditions: ready = [], bindingFailureConditions: failed = [] } = rules;
  const lists = { bindingConditions: ready, bindingFailureConditions: failed };
  for (const [name, conditions] of Object.entries(lists))
    yield* list(conditions, `${path}.${name}`, BINDING_CONDITIONS_MAX, (condition, at) =>
      qualifiedName(at, condition),
    );
  for (const [name, conditions] of Object.entries(lists))
    for (const [index, condition] of conditions.entries()) {
      const at = `${path}.${name}[${index}]`;
      if (conditions.indexOf(condition) < index) yield duplicate(at, condition);
      if (conditions === failed && ready.includes(condition))
        yield invalid(at, condition, 'bindingFailureConditions must not overlap with bindingConditions');
    }
  const needs = (name: keyof BindingRules, other: keyof BindingRules) =>
    invalid(`${path}.${name}`, [], `${name} are required to use ${other}`);
  if (ready.length === 0 && failed.length > 0) yield needs('bindingConditions', 'bindingFailureConditions');
  if (failed.length === 0 && ready.length > 0) yield needs('bindingFailureConditions', 'bindingConditions');
}

const UUID = /^[\da-f]{8}-[\da-f]{4}-[\da-f]{4}-[\da-f]{4}-[\da-f]{12}$/;

export function* shareId(id: string | undefined, path: string): Errors {
  if (id !== undefined && !UUID.test(id))
    yield invalid(path, id, 'must be a lowercase UUID in 8-4-4-4-12 format');
}

/** Rejects a change to any of the `fields`. Unlike `immutable`, it does not repeat the value. */
export function* unchanged<T>(path: string, now: T, old: T, fields: readonly (keyof T & string)[]): Errors {
  for (const field of fields)
    if (!semanticEqual(now[field], old[field]) || (now[field] === undefined) !== (old[field] === undefined))
      yield invalid(path === '' ? field : `${path}.${field}`, undefined, 'field is immutable');
}
