/**
 * Validates a ResourceClaim's status: the allocated devices, the pods that use them, and the state of each
 * device.
 */
import { formatIp, parseIp, parseNetwork } from '@kubelab/component-base/ip';
import { forbidden, invalid, validateEach } from '../../../field-errors.ts';
import type {
  AllocatedDeviceStatus,
  AllocationResult,
  DeviceAllocationConfiguration,
  DeviceRequestAllocationResult,
  NetworkDeviceData,
  ResourceClaim,
} from '../../../generated/types.ts';
import { semanticEqual } from '../../../helpers/semantic-equal.ts';
import { atMostBytes, atMostItems, dnsLabel, type Errors, oneOf, present } from '../../shared/checks.ts';
import { validateConditions } from '../../shared/conditions.ts';
import { validateNodeSelector } from '../../shared/pod-template/affinity.ts';
import * as check from '../checks.ts';

const CONSUMERS_MAX = 256;
const RESULTS_MAX = 32;
const CONFIGURATIONS_MAX = 64;
const CONDITIONS_MAX = 8;
const DATA_BYTES_MAX = 10 * 1024;
const ADDRESSES_MAX = 16;
const INTERFACE_NAME_BYTES_MAX = 256;
const HARDWARE_ADDRESS_BYTES_MAX = 128;

export function* validateClaimStatus(
  { metadata, status = {} }: ResourceClaim,
  { status: old = {} }: ResourceClaim,
  names: check.RequestNames,
): Errors {
  const { allocation, reservedFor = [] } = status;
  yield* check.set(reservedFor, 'status.reservedFor', CONSUMERS_MAX, {
    *check({ resource, name, uid }, at) {
      yield* present(`${at}.resource`, resource);
      yield* present(`${at}.name`, name);
      yield* present(`${at}.uid`, uid);
    },
    key: ({ uid }) => uid,
  });
  const allocated = new Set((allocation?.devices?.results ?? []).map((result) => keyText(result)));
  yield* check.set(status.devices, 'status.devices', Infinity, {
    check: (device, at) => validateDeviceStatus(device, at, allocated),
    key: keyOf,
  });
  if (reservedFor.length > 0 && allocation === undefined)
    yield forbidden('status.reservedFor', 'may not be specified when `allocated` is not set');
  const isNew = (consumer: (typeof reservedFor)[number]) =>
    old.reservedFor?.some((other) => semanticEqual(other, consumer)) !== true;
  if (allocation !== undefined && metadata.deletionTimestamp !== undefined && reservedFor.some(isNew))
    yield forbidden(
      'status.reservedFor',
      'new entries may not be added while `deallocationRequested` or `deletionTimestamp` are set',
    );
  if (allocation === undefined) return;
  if (old.allocation === undefined) yield* validateAllocation(allocation, 'status.allocation', names);
  else if (!semanticEqual(allocation, old.allocation))
    yield invalid('status.allocation', undefined, 'field cannot be modified once set');
}

type DevicePlace = Pick<AllocatedDeviceStatus, 'driver' | 'pool' | 'device' | 'shareID'>;

function keyOf({ driver, pool, device, shareID = '' }: DevicePlace): object {
  return { Driver: driver, Pool: pool, Device: device, ShareID: shareID };
}

const keyText = (place: DevicePlace): string => JSON.stringify(keyOf(place));

function* validateAllocation(
  { devices, nodeSelector }: AllocationResult,
  path: string,
  names: check.RequestNames,
): Errors {
  yield* check.list(devices?.results, `${path}.devices.results`, RESULTS_MAX, (result, at) =>
    validateResult(result, at, names),
  );
  yield* check.list(devices?.config, `${path}.devices.config`, CONFIGURATIONS_MAX, (config, at) =>
    validateUsedConfiguration(config, at, names),
  );
  if (nodeSelector !== undefined) yield* validateNodeSelector(nodeSelector, `${path}.nodeSelector`);
}

function* validateResult(
  result: DeviceRequestAllocationResult,
  path: string,
  names: check.RequestNames,
): Errors {
  yield* check.requestReference(result.request ?? '', `${path}.request`, names);
  yield* check.driverName(result.driver, `${path}.driver`);
  yield* check.poolName(result.pool, `${path}.pool`);
  yield* dnsLabel(`${path}.device`, result.device ?? '');
  yield* check.validateBindingConditions(result, path);
  yield* validateEach(result.tolerations, `${path}.tolerations`, check.validateDeviceToleration);
  yield* check.shareId(result.shareID, `${path}.shareID`);
  yield* check.skippedOperations(result.skipNodeOperations, `${path}.skipNodeOperations`);
  yield* check.capacities(result.consumedCapacity, `${path}.consumedCapacity`);
}

function* validateUsedConfiguration(
  { source, requests, opaque }: DeviceAllocationConfiguration,
  path: string,
  names: check.RequestNames,
): Errors {
  yield* oneOf(`${path}.source`, source, ['FromClaim', 'FromClass']);
  yield* check.requestReferences(requests, `${path}.requests`, names);
  yield* check.validateConfiguration(opaque, path);
}

function* validateDeviceStatus(
  status: AllocatedDeviceStatus,
  path: string,
  allocated: ReadonlySet<string>,
): Errors {
  const { conditions = [], data, networkData } = status;
  yield* check.driverName(status.driver, `${path}.driver`);
  yield* check.poolName(status.pool, `${path}.pool`);
  yield* dnsLabel(`${path}.device`, status.device ?? '');
  yield* check.shareId(status.shareID, `${path}.shareID`);
  if (!allocated.has(keyText(status)))
    yield invalid(path, keyOf(status), 'must be an allocated device in the claim');
  yield* atMostItems(`${path}.conditions`, conditions, CONDITIONS_MAX);
  yield* validateConditions(conditions, `${path}.conditions`);
  if (data !== undefined) yield* check.jsonObject(data, `${path}.data`, DATA_BYTES_MAX);
  if (networkData !== undefined) yield* validateNetworkData(networkData, `${path}.networkData`);
}

function* validateNetworkData(data: NetworkDeviceData, path: string): Errors {
  const { interfaceName = '', hardwareAddress = '', ips } = data;
  yield* atMostBytes(`${path}.interfaceName`, interfaceName, INTERFACE_NAME_BYTES_MAX);
  yield* atMostBytes(`${path}.hardwareAddress`, hardwareAddress, HARDWARE_ADDRESS_BYTES_MAX);
  yield* check.set(ips, `${path}.ips`, ADDRESSES_MAX, {
    check: (ip, at) => interfaceAddress(at, ip),
    key: (ip) => ip,
  });
}

/** Requires an IP address with a prefix length, such as `10.9.8.7/24`. The text must be in canonical form. */
function* interfaceAddress(path: string, text: string): Errors {
  const [address = '', bits = '', more] = text.split('/');
  const ip = parseIp(address);
  if (ip === undefined || more !== undefined || !/^\d{1,3}$/.test(bits) || parseNetwork(text) === undefined) {
    const why = 'must be a valid address in CIDR form, (e.g. 10.9.8.7/24 or 2001:db8::1/64)';
    yield invalid(path, text, why);
    return;
  }
  const canonical = `${formatIp(ip)}/${Number(bits)}`;
  if (text !== canonical) yield invalid(path, text, `must be in canonical form ("${canonical}")`);
}

export function dropReleasedDevices(claim: ResourceClaim, old: ResourceClaim): void {
  const { status } = claim;
  if (status?.devices === undefined) return;
  const allocated = ({ status: of }: ResourceClaim) =>
    new Set((of?.allocation?.devices?.results ?? []).map(keyText));
  const [before, now] = [allocated(old), allocated(claim)];
  const isReleased = (place: string) => before.has(place) && !now.has(place);
  const devices = status.devices.filter((device) => !isReleased(keyText(device)));
  if (devices.length > 0) status.devices = devices;
  else delete status.devices;
}
