import {
  addLists,
  compareQuantities,
  countsUpdates,
  DeviceClass,
  growth,
  isCounted,
  isInScope,
  type KubeObject,
  maskList,
  Pod,
  quotaDemand,
  quotaNamesOf,
  quotaUsage,
  ResourceClaim,
  ResourceQuota,
  type ResourceList,
  resourceListText,
  semanticEqual,
} from '@kubelab/api';
import { storageKey } from '@kubelab/api/server';
import type { Clock } from '@kubelab/component-base';
import { type CacheEntry, encodeForStore } from '../cache/entry.ts';
import { type AdmissionPlugin, type Attributes, type Charge, refused } from '../contracts/admission.ts';
import { type Lookup, served } from '../objects/lookup.ts';
import type { Amendment } from '../objects/objects.ts';
import { waitOutside } from '../request/outside-waits.ts';
import { requireCoveringQuotas } from './limited-resources.ts';
import type { AdmissionConfiguration } from './read-configuration.ts';

/** How long a write waits for the controller to put a quota's new limits into its status. */
const STATUS_WAIT_MS = 5000;
const STATUS_POLL_MS = 20;

/**
 * Enforces the quotas of a namespace.
 * Invariants
 *   QUOTA-1  the usage of an object is added to `status.used` in the transaction that stores the object, so
 *            API servers that create objects at the same time never exceed the quota
 */
export function resourceQuotaAdmission(deps: {
  readonly lookup: Lookup;
  readonly clock: Clock;
  /** Resolves when the cache has caught up with etcd. */
  readonly upToDate: () => Promise<void>;
  readonly flags: { readonly envtest: boolean };
  readonly configuration: AdmissionConfiguration;
}): AdmissionPlugin {
  const { lookup, clock, upToDate, flags, configuration } = deps;
  const locks = new NamespaceLocks();
  /**
   * The quotas for which `waitForStatus` has timed out. Later writes do not wait for these quotas again, so
   * an outage of the quota controller delays only one write.
   */
  const overdue = new Set<string>();

  /**
   * Waits for the quota controller to copy `spec.hard` to `status.hard`. Only the limits in the status are
   * enforced, so an object created right after its quota would otherwise bypass the quota.
   */
  async function waitForStatus(attributes: Attributes): Promise<void> {
    const deadline = clock.monotonic() + STATUS_WAIT_MS;
    for (let pending = withoutStatus(attributes); pending.length > 0; pending = withoutStatus(attributes)) {
      if (clock.monotonic() < deadline) await waitOutside(() => clock.sleep(STATUS_POLL_MS));
      else for (const limits of pending) overdue.add(limits);
    }
  }

  function withoutStatus({ namespace, resource }: Attributes): string[] {
    // Do not wait under envtest, which runs no quota controller.
    if (flags.envtest) return [];
    return lookup
      .list(ResourceQuota, namespace)
      .filter(({ spec }) => quotaNamesOf(resource, Object.keys(spec?.hard ?? {})).length > 0)
      .filter(({ spec, status }) => !semanticEqual(spec?.hard, status?.hard))
      .map(({ metadata, spec }) => JSON.stringify([metadata.uid, spec?.hard]))
      .filter((limits) => !overdue.has(limits));
  }

  return {
    name: 'ResourceQuota',
    async charge(attributes) {
      const { namespace, resource, subresource, object, old, operation } = attributes;
      if (namespace === '' || object === undefined || !isCounted(resource)) return undefined;
      const quotas = lookup.list(ResourceQuota, namespace);
      const entersScope = (quota: ResourceQuota) =>
        old !== undefined && isInScope(quota, resource, object) && !isInScope(quota, resource, old);
      const counts =
        operation === 'CREATE'
          ? subresource === ''
          : countsUpdates(resource, subresource) || quotas.some(entersScope);
      const limits =
        configuration.limitedResources?.filter(
          (limit) => (limit.apiGroup ?? '') === resource.group && limit.resource === resource.resource,
        ) ?? [];
      if (!counts || quotas.length + limits.length === 0) return undefined;
      // A new object is converted to its storage version while its request holds the lock.
      const waitsOutside = resource.conversion?.asksWebhook === true || withoutStatus(attributes).length > 0;
      const settle = await locks.take(namespace, waitsOutside);
      try {
        await upToDate();
        await waitForStatus(attributes);
        const related = {
          deviceClasses: () => lookup.list(DeviceClass),
          claims: () => lookup.list(ResourceClaim, namespace),
          pod: (name: string) => lookup.get(Pod, `${namespace}/${name}`),
        };
        const usageOf = (counted: KubeObject) => quotaUsage(resource, counted, clock.now(), related);
        const more = limits.length === 0 ? {} : growth(usageOf(object), old ? usageOf(old) : {});
        if (Object.keys(more).length > 0)
          requireCoveringQuotas(attributes, object, more, {
            limits,
            quotas: lookup.list(ResourceQuota, namespace),
          });
        const amend = lookup
          .cache(ResourceQuota)
          .list(`${namespace}/`)
          .flatMap((entry) => addUsage(entry, attributes, object, usageOf));
        if (amend.length > 0 && !attributes.isDryRun) return { amend, settle } satisfies Charge;
      } catch (error) {
        settle();
        throw error;
      }
      settle();
      return undefined;
    },
  };
}

/**
 * Returns the update that adds the object's usage to the quota, or an empty list if the object does not count
 * against the quota. Throws 403 if the quota would be exceeded.
 */
function addUsage(
  entry: CacheEntry,
  attributes: Attributes,
  object: KubeObject,
  usageOf: (object: KubeObject) => ResourceList,
): Amendment[] {
  const quota = entry.object as ResourceQuota;
  const { resource, old, namespace } = attributes;
  const { hard = {}, used = {} } = quota.status ?? {};
  const { name, resourceVersion } = quota.metadata;
  const names = quotaNamesOf(resource, Object.keys(hard));
  if (names.length === 0 || !isInScope(quota, resource, object)) return [];
  const demand = quotaDemand(resource, object, names);
  if (demand !== undefined) throw refused(attributes, `failed quota: ${name}: ${demand}`);
  const unknown = names.filter((counted) => used[counted] === undefined);
  if (unknown.length > 0)
    throw refused(
      attributes,
      `status unknown for quota: ${name}, resources: ${unknown.toSorted().join(',')}`,
    );

  const before = old !== undefined && isInScope(quota, resource, old) ? usageOf(old) : {};
  const asked = maskList(growth(usageOf(object), before), names);
  if (Object.keys(asked).length === 0) return [];
  const next = addLists(used, asked);
  const exceeded = Object.keys(asked).filter(
    (counted) => compareQuantities(next[counted] ?? '0', hard[counted] ?? '0') > 0,
  );
  // A status update reports what has already happened, so it counts against the quota but is never rejected.
  if (exceeded.length > 0 && attributes.subresource !== 'status') {
    const only = (list: Readonly<Record<string, string | number>>) =>
      resourceListText(maskList(list, exceeded));
    const figures = `requested: ${only(asked)}, used: ${only(used)}, limited: ${only(hard)}`;
    throw refused(attributes, `exceeded quota: ${name}, ${figures}`);
  }
  const spent = { ...quota, status: { ...quota.status, used: next } };
  return [
    {
      key: storageKey(served(ResourceQuota), namespace, name),
      modRevision: Number(resourceVersion),
      value: encodeForStore(spent, entry),
    },
  ];
}

/**
 * Serializes quota charges within a namespace. If they ran concurrently, all but one would conflict and have
 * to be retried.
 */
class NamespaceLocks {
  readonly #last = new Map<string, { readonly done: Promise<void>; readonly waitsOutside: boolean }>();

  /**
   * `waitsOutside` says that the caller may wait for another program. The requests behind it then free their
   * seats.
   */
  take(key: string, waitsOutside: boolean): Promise<() => void> {
    const take = () => this.#take(key, waitsOutside);
    return this.#last.get(key)?.waitsOutside === true ? waitOutside(take) : take();
  }

  async #take(key: string, waitsOutside: boolean): Promise<() => void> {
    const before = this.#last.get(key);
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#last.set(key, { done: promise, waitsOutside: waitsOutside || before?.waitsOutside === true });
    await before?.done;
    return () => {
      if (this.#last.get(key)?.done === promise) this.#last.delete(key);
      resolve();
    };
  }
}
