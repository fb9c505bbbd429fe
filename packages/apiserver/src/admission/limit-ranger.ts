import {
  compareQuantities,
  type Container,
  type DeepReadonly,
  LimitRange,
  type LimitRangeItem,
  type PersistentVolumeClaim,
  type Pod,
  parseQuantity,
  podLimits,
  podRequests,
  quantityOfBytes,
  quantityOfMillis,
} from '@kubelab/api';
import { type AdmissionPlugin, type Attributes, isCore, refused } from '../contracts/admission.ts';
import type { Lookup } from '../objects/lookup.ts';

const ANNOTATION = 'kubernetes.io/limit-ranger';

type Quantities = Readonly<Record<string, string | number>>;

interface Resources {
  readonly requests?: Quantities | undefined;
  readonly limits?: Quantities | undefined;
}

/**
 * Sets the namespace's default requests and limits for containers, and checks the limits for pods and claims.
 */
export function limitRanger(lookup: Lookup): AdmissionPlugin {
  const rangesFor = (attributes: Attributes): LimitRange[] => {
    const { operation, subresource, namespace, object } = attributes;
    const isPod = isCore(attributes, 'pods') && (subresource === '' || subresource === 'resize');
    const isClaim = isCore(attributes, 'persistentvolumeclaims') && subresource === '';
    if ((!isPod && !isClaim) || object === undefined || operation === 'DELETE') return [];
    // Skip ordinary pod updates, because a pod's resources can only be changed through the `resize`
    // subresource.
    if (isPod && operation === 'UPDATE' && subresource === '') return [];
    return lookup.list(LimitRange, namespace);
  };
  return {
    name: 'LimitRanger',
    admit(attributes) {
      if (!isCore(attributes, 'pods') || attributes.subresource !== '') return;
      for (const range of rangesFor(attributes)) setDefaults(attributes.object as Pod, range);
    },
    validate(attributes) {
      for (const range of rangesFor(attributes)) {
        const found = (range.spec?.limits ?? []).flatMap((item) =>
          isCore(attributes, 'pods')
            ? podViolations(item, attributes.object as Pod, attributes.old as Pod | undefined)
            : claimViolations(
                item,
                attributes.object as PersistentVolumeClaim,
                attributes.old as PersistentVolumeClaim | undefined,
              ),
        );
        if (found.length > 0)
          throw refused(attributes, found.length === 1 ? `${found[0]}` : `[${found.join(', ')}]`);
      }
    },
  };
}

/**
 * Applies the LimitRange's defaults, and lists them in an annotation, because they do not appear in the
 * user's manifest.
 */
function setDefaults(pod: Pod, range: LimitRange): void {
  const items = (range.spec?.limits ?? []).filter(({ type }) => type === 'Container');
  const requests: Quantities = Object.assign({}, ...items.map((item) => item.defaultRequest));
  const limits: Quantities = Object.assign({}, ...items.map((item) => item.default));
  const defaulted: string[] = [];
  const fill = (container: Container, word: string) => {
    const resources = { ...container.resources };
    for (const [side, defaults, what] of [
      ['requests', requests, 'request'],
      ['limits', limits, 'limit'],
    ] as const) {
      const missing = Object.keys(defaults).filter((name) => resources[side]?.[name] === undefined);
      if (missing.length === 0) continue;
      resources[side] = {
        ...resources[side],
        ...Object.fromEntries(missing.map((name) => [name, String(defaults[name])])),
      };
      defaulted.push(`${missing.toSorted().join(', ')} ${what} for ${word} ${container.name}`);
    }
    container.resources = resources;
  };
  for (const container of pod.spec.containers) fill(container, 'container');
  for (const container of pod.spec.initContainers ?? []) fill(container, 'init container');
  if (defaulted.length === 0) return;
  pod.metadata.annotations = {
    ...pod.metadata.annotations,
    [ANNOTATION]: `LimitRanger plugin set: ${defaulted.join('; ')}`,
  };
}

function podViolations(item: LimitRangeItem, pod: Pod, old: Pod | undefined): string[] {
  if (item.type === 'Pod') return violations(item, totalsOf(pod), old && totalsOf(old));
  if (item.type !== 'Container') return [];

  const before = new Map(old && containersOf(old).map(({ name, resources = {} }) => [name, resources]));
  return containersOf(pod).flatMap(({ name, resources = {} }) =>
    violations(item, resources, before.get(name)),
  );
}

function containersOf({ spec }: Pod): Container[] {
  return [...spec.containers, ...(spec.initContainers ?? [])];
}

function totalsOf(pod: DeepReadonly<Pod>): Resources {
  return { requests: asQuantities(podRequests(pod)), limits: asQuantities(podLimits(pod)) };
}

function asQuantities(amounts: Readonly<Record<string, number>>): Quantities {
  return Object.fromEntries(
    Object.entries(amounts).map(([name, amount]) => [
      name,
      name === 'cpu' ? quantityOfMillis(amount) : quantityOfBytes(amount),
    ]),
  );
}

function isSame(a: string | number | undefined, b: string | number | undefined): boolean {
  return a === undefined || b === undefined ? a === b : compareQuantities(a, b) === 0;
}

/** A resize is only checked for the resources that it changes, because the LimitRange may be newer. */
function violations(
  { type, min, max, maxLimitRequestRatio }: LimitRangeItem,
  { requests = {}, limits = {} }: Resources,
  old: Resources | undefined,
): string[] {
  const changed = (bounds: Quantities = {}) =>
    Object.entries(bounds).filter(
      ([name]) =>
        old === undefined ||
        !isSame(requests[name], old.requests?.[name]) ||
        !isSame(limits[name], old.limits?.[name]),
    );

  const found: string[] = [];
  const isLess = (a: string | number, b: string | number) => compareQuantities(a, b) < 0;
  for (const [name, bound] of changed(min)) {
    const head = `minimum ${name} usage per ${type} is ${bound}`;
    const [request, limit] = [requests[name], limits[name]];
    if (request === undefined) found.push(`${head}.  No request is specified`);
    else if (isLess(request, bound)) found.push(`${head}, but request is ${request}`);
    else if (limit !== undefined && isLess(limit, bound)) found.push(`${head}, but limit is ${limit}`);
  }
  for (const [name, bound] of changed(max)) {
    const head = `maximum ${name} usage per ${type} is ${bound}`;
    const [request, limit] = [requests[name], limits[name]];
    if (limit === undefined) found.push(`${head}.  No limit is specified`);
    else if (isLess(bound, limit)) found.push(`${head}, but limit is ${limit}`);
    else if (request !== undefined && isLess(bound, request))
      found.push(`${head}, but request is ${request}`);
  }
  for (const [name, bound] of changed(maxLimitRequestRatio)) {
    const head = `${name} max limit to request ratio per ${type} is ${bound}`;
    const request = amount(requests[name]);
    const limit = amount(limits[name]);
    if (request === 0n) found.push(`${head}, but no request is specified or request is 0`);
    else if (limit === 0n) found.push(`${head}, but no limit is specified or limit is 0`);
    else if (limit * amount(1) > request * amount(bound))
      found.push(`${head}, but provided ratio is ${(Number(limit) / Number(request)).toFixed(6)}`);
  }
  return found;
}

function amount(quantity: string | number | undefined): bigint {
  return quantity === undefined ? 0n : parseQuantity(quantity).nanos;
}

/** Returns the claim's LimitRange violations. Only a new or changed storage request is checked. */
function claimViolations(
  { type, min, max }: LimitRangeItem,
  claim: PersistentVolumeClaim,
  old: PersistentVolumeClaim | undefined,
): string[] {
  if (type !== 'PersistentVolumeClaim') return [];
  const request = claim.spec?.resources?.requests?.['storage'];
  if (request !== undefined && isSame(request, old?.spec?.resources?.requests?.['storage'])) return [];

  const found: string[] = [];
  for (const [bound, word, sign] of [
    [min?.['storage'], 'minimum', 1],
    [max?.['storage'], 'maximum', -1],
  ] as const) {
    if (bound === undefined) continue;
    const head = `${word} storage usage per ${type} is ${bound}`;
    if (request === undefined) found.push(`${head}.  No request is specified`);
    else if (compareQuantities(bound, request) * sign > 0) found.push(`${head}, but request is ${request}`);
  }
  return found;
}
