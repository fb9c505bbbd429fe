/** Validates resource names and quantities in containers, pods, ResourceQuotas and LimitRanges. */
import {
  forbidden,
  ifEnabled,
  invalid,
  notSupported,
  ratcheted,
  required,
  withPaths,
} from '../../field-errors.ts';
import type { Container, PodSpec, ResourceRequirements } from '../../generated/types.ts';
import { ownValue } from '../../helpers/own-value.ts';
import { podLimits, podRequests, quantityOf, resourceAmounts } from '../../helpers/pod-resources.ts';
import { qualifiedNameErrors } from '../../names.ts';
import { compareQuantities, formatQuantity, isQuantity, parseQuantity } from '../../quantity.ts';
import { because, type Errors } from './checks.ts';

type Quantities = Readonly<Record<string, string | number>> | undefined;

const CONTAINER_RESOURCES = new Set(['cpu', 'memory', 'ephemeral-storage']);
const POD_LEVEL_RESOURCES = new Set(['cpu', 'memory']);
const COUNTED = [
  'pods',
  'services',
  'replicationcontrollers',
  'resourcequotas',
  'secrets',
  'configmaps',
  'persistentvolumeclaims',
  'services.nodeports',
  'services.loadbalancers',
];
const STANDARD = new Set([
  ...CONTAINER_RESOURCES,
  'requests.cpu',
  'requests.memory',
  'requests.ephemeral-storage',
  'requests.storage',
  'limits.cpu',
  'limits.memory',
  'limits.ephemeral-storage',
  'storage',
  ...COUNTED,
]);
/**
 * The resource names that a ResourceQuota may use. `storage` without a prefix is left out, because it is only
 * valid for volumes.
 */
const QUOTA = new Set([...STANDARD].filter((name) => name !== 'storage'));
const NANOS_PER_UNIT = 1_000_000_000n;

/** These resources have no requests. Both belong to features that are off by default. */
export const isLimitOnly = (name: string) => name === 'swap' || name === 'pids';
export const isPageSize = (name: string) => name.startsWith('hugepages-');
const isHugePages = (name: string) => isPageSize(name) || name.startsWith('requests.hugepages-');
/** Resources that Kubernetes defines: those without a domain, or in `kubernetes.io`. */
const isNative = (name: string) => !name.includes('/') || name.includes('kubernetes.io/');
/**
 * Whether the name is an extended resource, such as `example.com/gpu`. Returns false for quota names that
 * begin with `requests.`.
 */
export const isExtendedResource = (name: string) =>
  !isNative(name) && !name.startsWith('requests.') && qualifiedNameErrors(`requests.${name}`).length === 0;
/** Whether the resource can be overcommitted, that is, its limit may be above its request. */
export const mayOvercommit = (name: string) => isNative(name) && !isPageSize(name);

export function* validateResourceName(name: string, path: string): Errors {
  const reasons = qualifiedNameErrors(name);
  yield* because(path, name, reasons);
  if (reasons.length === 0 && !name.includes('/') && !STANDARD.has(name) && !isHugePages(name)) {
    yield invalid(path, name, 'must be a standard resource type or fully qualified');
  }
}

export function* validateContainerResourceName(name: string, path: string): Errors {
  yield* validateResourceName(name, path);
  if (!name.includes('/')) {
    if (!CONTAINER_RESOURCES.has(name) && !isPageSize(name)) {
      yield invalid(path, name, 'must be a standard resource for containers');
    }
  } else if (!isNative(name) && !isExtendedResource(name)) {
    yield invalid(path, name, "doesn't follow extended resource name standard");
  }
}

export const isStandardForQuota = (name: string) => QUOTA.has(name) || isHugePages(name);

/**
 * Validates a resource name in a ResourceQuota. Object counts such as `count/deployments.apps` are allowed
 * for any resource.
 */
export function* validateQuotaName(name: string, path: string): Errors {
  yield* validateResourceName(name, path);
  if (!name.includes('/') && !isStandardForQuota(name))
    yield invalid(path, name, 'must be a standard resource for quota');
}

/**
 * Validates a resource quantity. It must not be negative, and must be an integer for object counts and
 * extended resources.
 */
export function* validateAmount(name: string, amount: string | number, path: string): Errors {
  if (!isQuantity(amount)) {
    yield invalid(path, amount, 'must be a quantity');
    return;
  }
  const { nanos } = parseQuantity(amount);
  if (nanos < 0n) yield invalid(path, String(amount), 'must be greater than or equal to 0');
  const isWhole = nanos % NANOS_PER_UNIT === 0n;
  if (!isWhole && (COUNTED.includes(name) || name === 'pids' || isExtendedResource(name)))
    yield invalid(path, String(amount), 'must be an integer');
}

export function* positiveAmount(amount: string | number, path: string): Errors {
  if (isQuantity(amount) && parseQuantity(amount).nanos <= 0n)
    yield invalid(path, String(amount), 'must be greater than zero');
}

export function* notBelowZero(amount: string | number, path: string): Errors {
  if (isQuantity(amount) && parseQuantity(amount).nanos < 0n)
    yield invalid(path, String(amount), 'must be a valid resource quantity');
}

/** Checks that a huge pages quantity is a multiple of the page size. */
function* validatePages(name: string, amount: string | number, path: string): Errors {
  if (!isPageSize(name) || !isQuantity(amount)) return;
  const size = name.slice('hugepages-'.length);
  const page = isQuantity(size) ? parseQuantity(size).nanos : 0n;
  if (page > 0n && page % NANOS_PER_UNIT === 0n && parseQuantity(amount).nanos % page === 0n) return;
  yield* ratcheted([invalid(path, String(amount), `${amount} is not positive integer multiple of ${name}`)]);
}

/**
 * Validates a container's `resources`: names must be known, amounts must be valid, and no request may exceed
 * its limit.
 */
export function* validateRequirements(
  resources: ResourceRequirements | undefined,
  path: string,
  nameCheck: (name: string, path: string) => Errors = validateContainerResourceName,
): Errors {
  const limits = resources?.limits;
  for (const [name, amount] of Object.entries(limits ?? {})) {
    const at = `${path}.limits[${name}]`;
    yield* nameCheck(name, at);
    yield* validateAmount(name, amount, at);
    yield* validatePages(name, amount, at);
  }
  for (const [name, amount] of Object.entries(resources?.requests ?? {})) {
    const at = `${path}.requests[${name}]`;
    yield* nameCheck(name, at);
    yield* validateAmount(name, amount, at);
    if (isLimitOnly(name)) continue;
    yield* validateAgainstLimit(name, amount, limits, `${path}.requests`);
    yield* validatePages(name, amount, at);
  }
  const names = [...Object.keys(limits ?? {}), ...Object.keys(resources?.requests ?? {})];
  if (names.some(isPageSize) && !names.includes('cpu') && !names.includes('memory'))
    yield forbidden(path, 'HugePages require cpu or memory');
}

function* validateAgainstLimit(
  name: string,
  amount: string | number,
  limits: Quantities,
  path: string,
): Errors {
  const limit = ownValue(limits, name);
  if (limit === undefined) {
    if (!mayOvercommit(name))
      yield required(
        path.replace(/requests$/, 'limits'),
        'Limit must be set for non overcommitable resources',
      );
    return;
  }
  if (!isQuantity(amount) || !isQuantity(limit)) return;
  const order = compareQuantities(amount, limit);
  if (order !== 0 && !mayOvercommit(name)) {
    yield invalid(path, String(amount), `must be equal to ${name} limit of ${limit}`);
  } else if (order > 0) {
    yield invalid(path, String(amount), `must be less than or equal to ${name} limit of ${limit}`);
  }
}

/**
 * Validates a pod's `spec.resources`. The pod's requests must cover the sum of its containers' requests, and
 * no container's limit may exceed the pod's limit.
 */
export function* validatePodRequirements(spec: PodSpec, specPath: string): Errors {
  const { resources } = spec;
  if (resources === undefined) return;
  const path = `${specPath}.resources`;
  if (spec.os?.name === 'windows') {
    yield* ratcheted([forbidden(path, 'may not be set for a windows pod')]);
    return;
  }
  if (resources.claims !== undefined)
    yield forbidden(`${path}.claims`, 'claims may not be set for Resources at pod-level');
  yield* validateRequirements(resources, path, function* podLevelName(name, at) {
    if (name === 'pids') {
      const isLimit = at.startsWith(`${path}.limits`);
      return yield forbidden(
        at,
        isLimit
          ? 'requires the PerPodPIDLimit feature gate'
          : 'pids may only be specified in limits, not requests',
      );
    }
    const errors = [...validateResourceName(name, at)];
    yield* errors;
    if (errors.length > 0 || POD_LEVEL_RESOURCES.has(name) || isPageSize(name)) return;
    yield notSupported(at, name, ['cpu', 'hugepages-', 'memory']);
  });
  if (hasBadAmounts(spec)) return;
  const containers = { spec: { ...spec, resources: undefined, overhead: undefined } };
  const atLeast = function* (side: 'requests' | 'limits', sums: readonly [string, number][]): Errors {
    const own = resourceAmounts(resources[side]);
    for (const [name, amount] of sums) {
      const whole = ownValue(own, name);
      if (whole === undefined || amount <= whole) continue;
      const why = `must be greater than or equal to aggregate container ${side} of ${quantityOf(name, amount)}`;
      yield invalid(`${path}.${side}[${name}]`, String(ownValue(resources[side], name) ?? 0), why);
    }
  };
  yield* atLeast('requests', Object.entries(podRequests(containers)));
  // Huge pages cannot be overcommitted.
  yield* ratcheted(
    atLeast(
      'limits',
      Object.entries(podLimits(containers)).filter(([name]) => isPageSize(name)),
    ),
  );

  const withinPodLimits = function* (
    { resources: own }: Container,
    pathOf: (name: string) => string,
  ): Errors {
    for (const [name, limit] of Object.entries(own?.limits ?? {})) {
      const most = ownValue(resources.limits, name);
      if (most === undefined || compareQuantities(limit, most) <= 0) continue;
      yield invalid(pathOf(name), String(limit), `must be less than or equal to pod limits of ${most}`);
    }
  };
  for (const [container, at] of withPaths(spec.containers, `${path}.containers`))
    yield* withinPodLimits(container, (name) => `${at}[${name}].limits`);
  for (const [container, at] of withPaths(spec.initContainers, `${specPath}.initContainers`)) {
    const errors = withinPodLimits(container, (name) => `${at}.resources.limits[${name}]`);
    yield* ratcheted(ifEnabled('PodLevelResourcesFixInitContainerLimits', errors));
  }
}

/**
 * Whether any request or limit is not a valid quantity. Such values are reported elsewhere, and cannot be
 * summed.
 */
export function hasBadAmounts({ containers, initContainers, resources }: PodSpec): boolean {
  const all = [resources, ...[...(containers ?? []), ...(initContainers ?? [])].map((one) => one.resources)];
  return all
    .flatMap((one) => [...Object.values(one?.requests ?? {}), ...Object.values(one?.limits ?? {})])
    .some((amount) => !isQuantity(amount));
}

const NANOS_PER_MILLI = 1_000_000n;

/**
 * Converts all quantities of a resource list to canonical form, rounded up to thousandths (upstream's
 * `SetDefaults_ResourceList`). Invalid quantities stay for validation to report.
 */
export function canonicalizeResources(list: Record<string, string | number> | undefined): void {
  if (list === undefined || list === null) return;
  for (const [name, text] of Object.entries(list)) if (isQuantity(text)) list[name] = roundedToMillis(text);
}

export function canonicalizeRequirements(resources: ResourceRequirements | undefined): void {
  canonicalizeResources(resources?.limits);
  canonicalizeResources(resources?.requests);
}

function roundedToMillis(text: string | number): string {
  const { nanos, format } = parseQuantity(text);
  const rest = nanos % NANOS_PER_MILLI;
  if (rest === 0n) return formatQuantity({ nanos, format });
  return formatQuantity({ nanos: nanos - rest + (rest > 0n ? NANOS_PER_MILLI : 0n), format });
}

export function* fractionWarnings(
  amounts: Readonly<Record<string, unknown>> | undefined,
  names: readonly string[],
  path: string,
): Iterable<string> {
  for (const name of names) {
    const value = amounts?.[name];
    if (!isQuantity(value) || parseQuantity(value).nanos % NANOS_PER_UNIT === 0n) continue;
    yield `${path}[${name}]: fractional byte value ${JSON.stringify(String(value))} is invalid, must be an integer`;
  }
}
