/** Validates ResourceSlices, in which drivers publish their devices. */
import {
  type FieldError,
  fieldNotFound,
  forbidden,
  invalid,
  required,
  tooMany,
  validateEach,
} from '../../../field-errors.ts';
import type {
  CounterRequirement,
  CounterSet,
  Device,
  DeviceAttribute,
  DeviceCounterConsumption,
  ResourcePool,
  ResourceSlice,
  ResourceSliceSpec,
} from '../../../generated/types.ts';
import { semanticEqual } from '../../../helpers/semantic-equal.ts';
import type { ValidationOptions } from '../../../kind-rules.ts';
import { parseQuantity } from '../../../quantity.ts';
import {
  aboveZero,
  atLeastZero,
  atMostBytes,
  dnsLabel,
  dnsSubdomain,
  type Errors,
  immutable,
  requiredAs,
} from '../../shared/checks.ts';
import { validateNodeSelector } from '../../shared/pod-template/affinity.ts';
import { exactlyOne } from '../../shared/union.ts';
import * as check from '../checks.ts';
import { validatePolicy } from './request-policy.ts';

const DEVICES_MAX = 128;
/**
 * The maximum number of devices in a slice if any device has taints, counters or list attributes. It is lower
 * than usual, because such devices are larger.
 */
const LARGE_DEVICES_MAX = 64;
const COUNTER_SETS_MAX = 8;
const COUNTERS_MAX = 32;
const CONSUMED_SETS_MAX = 2;
const TAINTS_MAX = 16;
const ENTRIES_MAX = 32;
const ATTRIBUTE_VALUES_MAX = 48;
const VALUE_BYTES_MAX = 64;

export function* validateResourceSlice(
  { spec }: ResourceSlice,
  old?: ResourceSlice,
  _subresource?: string,
  options: ValidationOptions = {},
): Errors {
  const before = old?.spec;
  yield* check.driverName(spec.driver, 'spec.driver');
  yield* validatePool(spec.pool ?? {}, 'spec.pool');
  if (before !== undefined) {
    yield* immutable('spec.pool.name', spec.pool?.name, before.pool?.name);
    yield* immutable('spec.driver', spec.driver, before.driver);
    yield* immutable('spec.nodeName', spec.nodeName, before.nodeName);
  }
  yield* validatePlaces(spec);
  const { devices, sharedCounters } = spec;
  if (devices !== undefined && sharedCounters !== undefined)
    yield invalid('spec', '', 'only one of `sharedCounters` or `devices` is allowed');
  // Skip validation if the device list is unchanged, so that stored devices remain valid.
  const areNew = before === undefined || !semanticEqual(devices, before.devices);
  const most = (devices ?? []).some(isLarge) ? LARGE_DEVICES_MAX : DEVICES_MAX;
  if (areNew)
    yield* check.set(devices, 'spec.devices', most, {
      check: (device, at) => validateDevice(device, at, options),
      key: ({ name }) => name,
    });
  if (areNew || spec.perDeviceNodeSelection !== before.perDeviceNodeSelection)
    for (const [index, device] of (devices ?? []).entries())
      yield* validateDevicePlace(device, `spec.devices[${index}]`, spec.perDeviceNodeSelection === true);
  if (before === undefined || !semanticEqual(sharedCounters, before.sharedCounters))
    yield* check.set(sharedCounters, 'spec.sharedCounters', COUNTER_SETS_MAX, {
      check: validateCounterSet,
      key: ({ name }) => name,
    });
  yield* check.skippedOperations(spec.skipNodeOperations, 'spec.skipNodeOperations');
}

function* validatePool(pool: Partial<ResourcePool>, path: string): Errors {
  const { name, resourceSliceCount = 0, generation = 0 } = pool;
  yield* check.poolName(name, `${path}.name`);
  yield* aboveZero(`${path}.resourceSliceCount`, resourceSliceCount);
  yield* atLeastZero(`${path}.generation`, generation);
}

type Places = Pick<Device, 'nodeName' | 'nodeSelector' | 'allNodes'>;

const ONE_PLACE =
  'exactly one of `nodeName`, `nodeSelector`, `allNodes`, `perDeviceNodeSelection` is required';

function* validatePlaces(spec: ResourceSliceSpec): Errors {
  const found = yield* nodeSelectionFields(spec, 'spec', 'must be either unset or set to a non-empty string');
  if (spec.perDeviceNodeSelection === true) found.push('`perDeviceNodeSelection`');
  else if (spec.perDeviceNodeSelection === false)
    yield invalid('spec.perDeviceNodeSelection', false, 'must be either unset or set to true');
  if (found.length === 0) yield required('spec', ONE_PLACE);
  if (found.length > 1)
    yield invalid('spec', `{${found.join(', ')}}`, `${ONE_PLACE}, but multiple fields are set`);
}

const OWN_PLACES = '`perDeviceNodeSelection` is set to true in the ResourceSlice spec';
const ONE_OWN_PLACE = `exactly one of \`nodeName\`, \`nodeSelector\`, or \`allNodes\` is required when ${OWN_PLACES}`;

function* validateDevicePlace(device: Device, path: string, isOwn: boolean): Errors {
  const { nodeName, nodeSelector, allNodes } = device;
  if (!isOwn) {
    if (nodeName !== undefined || nodeSelector !== undefined || allNodes !== undefined)
      yield invalid(
        path,
        undefined,
        `\`nodeName\`, \`nodeSelector\` and \`allNodes\` can only be set if ${OWN_PLACES}`,
      );
    return;
  }
  const found = yield* nodeSelectionFields(device, path, 'must not be empty');
  if (found.length === 0) yield required(path, ONE_OWN_PLACE);
  if (found.length > 1) yield invalid(path, `{${found.join(', ')}}`, ONE_OWN_PLACE);
}

/** Validates the node selection fields, and returns the names of those that are set. */
function* nodeSelectionFields(
  { nodeName, nodeSelector, allNodes }: Places,
  path: string,
  whenEmpty: string,
): Generator<FieldError, string[]> {
  const found: string[] = [];
  if (nodeName === '') yield invalid(`${path}.nodeName`, nodeName, whenEmpty);
  else if (nodeName !== undefined) {
    found.push('`nodeName`');
    yield* dnsSubdomain(`${path}.nodeName`, nodeName);
  }
  if (nodeSelector !== undefined) {
    found.push('`nodeSelector`');
    yield* validateNodeSelector(nodeSelector, `${path}.nodeSelector`);
    const terms = nodeSelector.nodeSelectorTerms;
    if (terms?.length !== 1)
      yield invalid(
        `${path}.nodeSelector.nodeSelectorTerms`,
        terms,
        'must have exactly one node selector term',
      );
  }
  if (allNodes === true) found.push('`allNodes`');
  else if (allNodes === false)
    yield invalid(`${path}.allNodes`, false, 'must be either unset or set to true');
  return found;
}

function isLarge({ taints = [], consumesCounters = [], attributes = {} }: Device): boolean {
  const isList = ({ bools, ints, strings, versions }: DeviceAttribute) =>
    (bools ?? ints ?? strings ?? versions) !== undefined;
  return taints.length > 0 || consumesCounters.length > 0 || Object.values(attributes).some(isList);
}

function* validateDevice(device: Device, path: string, options: ValidationOptions): Errors {
  const { attributes = {}, capacity = {} } = device;
  yield* dnsLabel(`${path}.name`, device.name ?? '');
  const entryCount = Object.keys(attributes).length + Object.keys(capacity).length;
  if (entryCount > ENTRIES_MAX)
    yield invalid(
      path,
      entryCount,
      `the total number of attributes and capacities must not exceed ${ENTRIES_MAX}`,
    );
  const valueCount = Object.values(attributes).reduce((sum, attribute) => sum + countOf(attribute), 0);
  if (valueCount > ATTRIBUTE_VALUES_MAX)
    yield invalid(
      path,
      valueCount,
      `the total number of attribute values must not exceed ${ATTRIBUTE_VALUES_MAX}`,
    );
  for (const [name, attribute] of Object.entries(attributes)) {
    yield* check.attributeName(name, `${path}.attributes`);
    yield* validateAttribute(attribute, check.entryPath(`${path}.attributes`, name));
  }
  for (const [name, offer] of Object.entries(capacity)) {
    yield* check.attributeName(name, `${path}.capacity`);
    const at = `${check.entryPath(`${path}.capacity`, name)}.requestPolicy`;
    if (offer.requestPolicy === undefined) continue;
    if (device.allowMultipleAllocations === true)
      yield* validatePolicy(offer.requestPolicy, at, offer.value, options);
    else yield forbidden(at, 'allowMultipleAllocations must be true');
  }
  yield* check.list(device.taints, `${path}.taints`, TAINTS_MAX, check.validateDeviceTaint);
  yield* check.set(device.consumesCounters, `${path}.consumesCounters`, CONSUMED_SETS_MAX, {
    check: validateConsumption,
    key: ({ counterSet }) => counterSet,
  });
  yield* check.validateBindingConditions(device, path);
  yield* validateNodeResources(device, `${path}.nodeAllocatableResources`);
}

function* validateNodeResources(
  { nodeAllocatableResources = {}, capacity = {} }: Device,
  path: string,
): Errors {
  for (const [name, { mapping, overhead }] of Object.entries(nodeAllocatableResources)) {
    const at = `${path}[${name}]`;
    if (!/^(cpu|memory|ephemeral-storage|hugepages-.*)$/.test(name))
      yield invalid(at, name, 'must be a node allocatable resource name');
    if (mapping === undefined) {
      if (overhead === undefined) yield required(at, 'at least one of mapping or overhead must be set');
      continue;
    }
    yield* exactlyOne(`${at}.mapping`, mapping, ['capacityKey', 'deviceMultiplier']);
    const { capacityKey: key, capacityMultiplier, deviceMultiplier } = mapping;
    if (key !== undefined && !Object.hasOwn(capacity, key))
      yield fieldNotFound(`${at}.mapping.capacityKey`, key);
    for (const [field, factor] of Object.entries({ capacityMultiplier, deviceMultiplier }))
      if (factor !== undefined && parseQuantity(factor).nanos <= 0n)
        yield invalid(`${at}.mapping.${field}`, factor, 'must be positive');
  }
}

function countOf({ bools, ints, strings, versions }: DeviceAttribute): number {
  return Math.max(1, [bools, ints, strings, versions].flatMap<unknown>((items) => items ?? []).length);
}

const NUMBER = String.raw`(0|[1-9]\d{0,17})`;
const SEMVER_PART = String.raw`(${NUMBER}|\d*[a-zA-Z-][0-9a-zA-Z-]*)`;
const SEMVER = new RegExp(
  String.raw`^${NUMBER}\.${NUMBER}\.${NUMBER}(-${SEMVER_PART}(\.${SEMVER_PART})*)?(\+[0-9a-zA-Z-]+(\.[0-9a-zA-Z-]+)*)?$`,
);

function* validateAttribute(attribute: DeviceAttribute, path: string): Errors {
  const { string, strings, version, versions } = attribute;
  if (string !== undefined) yield* attributeText(string, `${path}.string`);
  if (version !== undefined) yield* attributeVersion(version, `${path}.version`);
  for (const [name, value] of Object.entries(attribute))
    if (Array.isArray(value) && value.length === 0)
      yield invalid(`${path}.${name}`, value, 'must not be empty if specified');
  yield* validateEach(strings, `${path}.strings`, attributeText);
  yield* validateEach(versions, `${path}.versions`, attributeVersion);
  yield* exactlyOne(path, attribute, [
    'int',
    'bool',
    'string',
    'version',
    'ints',
    'bools',
    'strings',
    'versions',
  ]);
}

function attributeText(text: string, path: string): Errors {
  return atMostBytes(path, text, VALUE_BYTES_MAX);
}

function* attributeVersion(text: string, path: string): Errors {
  if (!SEMVER.test(text))
    yield invalid(
      path,
      text,
      'must be a string compatible with semver.org spec 2.0.0, with at most 18 digits in numbers',
    );
  yield* attributeText(text, path);
}

function* validateCounterSet({ name, counters }: CounterSet, path: string): Errors {
  yield* requiredAs(dnsLabel, `${path}.name`, name);
  yield* validateCounters(counters, `${path}.counters`);
}

function* validateConsumption({ counterSet, counters }: DeviceCounterConsumption, path: string): Errors {
  yield* requiredAs(dnsLabel, `${path}.counterSet`, counterSet);
  yield* validateCounters(counters, `${path}.counters`);
  for (const [name, counter] of Object.entries(counters ?? {}))
    yield* exactlyOne(`${path}.counters[${name}]`, counter, ['value', 'valueFrom']);
}

function* validateCounters(counters: Record<string, CounterRequirement> | undefined, path: string): Errors {
  const names = Object.keys(counters ?? {});
  if (names.length === 0) yield required(path);
  else if (names.length > COUNTERS_MAX) yield tooMany(path, names.length, COUNTERS_MAX);
  else for (const name of names) yield* dnsLabel(path, name);
  for (const name of names) yield* check.amount(counters?.[name]?.value, `${path}[${name}].value`);
}
