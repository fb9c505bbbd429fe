/** Validates what a pod's status says about its resource claims and devices. */
import {
  duplicate,
  forbidden,
  invalid,
  ratcheted,
  required,
  unique,
  withPaths,
} from '../../../field-errors.ts';
import type {
  Container,
  ContainerStatus,
  Pod,
  PodExtendedResourceClaimStatus,
  PodSpec,
} from '../../../generated/types.ts';
import { ownValue } from '../../../helpers/own-value.ts';
import {
  atMostBytes,
  dnsLabel,
  dnsSubdomain,
  type Errors,
  optionalOneOf,
  requiredAs,
} from '../../shared/checks.ts';

export function* validateClaimStatuses({ spec, status }: Pod): Errors {
  const names = new Set<string>();
  for (const [{ name, resourceClaimName }, at] of withPaths(
    status?.resourceClaimStatuses,
    'status.resourceClaimStatuses',
  )) {
    if (!spec.resourceClaims?.some((claim) => claim.name === name))
      yield invalid(`${at}.name`, name, 'must match the name of an entry in `spec.resourceClaims`');
    yield* unique(`${at}.name`, name, names);
    if (resourceClaimName !== undefined) yield* dnsSubdomain(`${at}.resourceClaimName`, resourceClaimName);
  }
  const extended = status?.extendedResourceClaimStatus;
  if (extended !== undefined) yield* ratcheted(validateExtendedClaim(extended, spec));
}

function containerNamed(name: string, { containers, initContainers = [] }: PodSpec): Container | undefined {
  return [...containers, ...initContainers].find((container) => container.name === name);
}

const NO_CONTAINER = 'must match the name of an entry in spec.initContainers.name or spec.containers.name';
const NO_RESOURCE =
  'must match the extended resource name of an entry in spec.initContainers.resources.requests or spec.containers.resources.requests';

/**
 * Validates the claim that the scheduler creates for extended resources. Each of its requests must belong to
 * a container's request.
 */
function* validateExtendedClaim(
  { requestMappings, resourceClaimName }: PodExtendedResourceClaimStatus,
  spec: PodSpec,
): Errors {
  const path = 'status.extendedResourceClaimStatus';
  if (requestMappings.length === 0)
    yield required(`${path}.requestMappings`, 'at least one request mapping is required');
  const seen = new Set<string>();
  for (const [{ containerName, resourceName, requestName }, at] of withPaths(
    requestMappings,
    `${path}.requestMappings`,
  )) {
    const container = containerNamed(containerName, spec);
    if (container === undefined) yield invalid(`${at}.containerName`, containerName, NO_CONTAINER);
    else if (ownValue(container.resources?.requests, resourceName) === undefined)
      yield invalid(`${at}.resourceName`, resourceName, NO_RESOURCE);
    yield* dnsLabel(`${path}.requestName`, requestName);
    const key = { containerName, resourceName, requestName };
    if (seen.has(JSON.stringify(key)))
      for (const [field, value] of Object.entries(key)) yield duplicate(`${at}.${field}`, value);
    seen.add(JSON.stringify(key));
  }
  yield* requiredAs(dnsSubdomain, `${path}.resourceClaimName`, resourceClaimName);
}

const HEALTH = ['Healthy', 'Unhealthy', 'Unknown'];
const MESSAGE_BYTES_MAX = 1024;

/**
 * Validates a container's `allocatedResourcesStatus`. `list` names the list of container statuses that it is
 * in.
 */
export function* validateResourceHealth(
  status: ContainerStatus,
  list: string,
  pod: Pod,
  path: string,
): Errors {
  if (list === 'ephemeralContainerStatuses') {
    yield forbidden(path, 'must not be specified in container status');
    return;
  }
  const container = containerNamed(status.name, pod.spec);
  for (const [{ name, resources }, place] of withPaths(status.allocatedResourcesStatus, path)) {
    if (container !== undefined) yield* validateAllocatedName(name, container, pod, `${place}.name`);
    const ids = new Set<string>();
    for (const [{ resourceID, health = '', message }, at] of withPaths(resources, `${place}.resources`)) {
      yield* optionalOneOf(`${at}.health`, health, HEALTH);
      if (message === '') yield required(`${at}.message`, 'must be non-empty if specified');
      yield* atMostBytes(`${at}.message`, message ?? '', MESSAGE_BYTES_MAX);
      yield* unique(`${at}.resourceID`, resourceID, ids);
    }
  }
}

function* validateAllocatedName(name: string, container: Container, { status }: Pod, path: string): Errors {
  const { resources } = container;
  const { resourceClaimName, requestMappings = [] } = status?.extendedResourceClaimStatus ?? {};
  const isForExtendedResource = requestMappings.some(
    ({ containerName, requestName }) =>
      containerName === container.name && name === `claim:${resourceClaimName}/${requestName}`,
  );
  if (isForExtendedResource) return;
  const claims = resources?.claims?.map(
    (claim) => `claim:${claim.name}${claim.request ? `/${claim.request}` : ''}`,
  );
  if (claims?.includes(name) || ownValue(resources?.requests, name) !== undefined) return;
  const what = name.startsWith('claim:')
    ? "claims as 'claim:<claimName>/<requestName>' when container.resources.claims[*].request is set " +
      "or 'claim:<claimName>' when it is empty"
    : 'requests';
  yield invalid(path, name, `must match one of the container's resource ${what}`);
}
