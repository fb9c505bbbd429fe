/**
 * ResourceQuota controller — updates the limits and the usage in each quota's status. The API servers
 * increase `used` when they create objects; this controller reduces it when objects are deleted, use less, or
 * no longer match the quota's scopes.
 * Reads: resourcequotas, pods (cache); the objects that a quota counts (live). Writes: resourcequotas/status.
 * Invariants
 *   RQ-1  objects are listed and counted after the quota is read, so that the status update loses no usage
 *         that was added meanwhile
 */
import {
  addLists,
  type DeepReadonly,
  DeviceClass,
  isInScope,
  type KubeObject,
  maskList,
  type NamedResource,
  objectKey,
  parseGroupVersion,
  Pod,
  quotaNamesOf,
  quotaUsage,
  type RelatedObjects,
  ResourceClaim,
  type ResourceList,
  ResourceQuota,
  semanticEqual,
  splitKey,
} from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, done } from '@kubelab/client';
import { type Discovery, discover, objectsOf } from '../shared/discovery.ts';
import { restAfterListing } from '../shared/rest.ts';
import { UsageMonitors } from './monitors.ts';

/** Deletions often come in bursts, so wait this long and recount once. */
const COLLECT_MS = 200;
const RESYNC_MS = 300_000;
/**
 * The interval between discovery retries while a quota counts a resource that the API server does not serve.
 */
const REDISCOVER_MS = 30_000;
/**
 * The delay before a quota's usage is counted a second time. Admission does not charge objects to a quota
 * until the quota's status lists its limits. If such an object has not been stored yet, the first count
 * misses it.
 */
const RECOUNT_MS = 1000;

export function resourceQuotaController(deps: ControllerDeps, signal: AbortSignal): ControllerSpec {
  const { client, informers, clock } = deps;
  const quotas = informers.of(ResourceQuota);
  const pods = informers.of(Pod);
  /** The last discovery, while it is known to work. */
  let discovered: { readonly discovery: Discovery; readonly atMs: number } | undefined;
  let countAgain: (namespace: string) => void = () => undefined;
  let countAllAgain: () => void = () => undefined;
  /**
   * A fingerprint of the object's usage and scopes for the quotas in its namespace. A change triggers a
   * recount.
   */
  const footprint = (type: NamedResource, object: DeepReadonly<KubeObject>): string => {
    const relevant = quotas.byNamespace(object.metadata.namespace ?? '');
    if (relevant.length === 0) return '';
    const scopes = relevant.map((quota) => [quota.metadata.name, isInScope(quota, type, object)]);
    return JSON.stringify([quotaUsage(type, object, clock.now()), scopes]);
  };
  const monitors = new UsageMonitors(deps, signal, {
    footprint,
    onChange: (namespace) => countAgain(namespace),
    onNotServed: () => {
      discovered = undefined;
      countAllAgain();
    },
  });

  return {
    name: 'resourcequota-controller',
    workers: 2,
    watch(enqueue) {
      countAgain = (namespace) => {
        for (const quota of quotas.byNamespace(namespace)) enqueue(objectKey(quota), COLLECT_MS);
      };
      countAllAgain = () => {
        for (const quota of quotas.list()) enqueue(objectKey(quota), RECOUNT_MS);
      };
      quotas.addHandler({
        onAdd: (quota) => enqueue(objectKey(quota)),
        onUpdate: (old, quota) => {
          if (!semanticEqual(old.spec, quota.spec) || quota.status?.hard === undefined)
            enqueue(objectKey(quota));
        },
      });
      pods.addHandler({
        onUpdate: (old, pod) => {
          if (footprint(Pod, old) !== footprint(Pod, pod)) countAgain(pod.metadata.namespace ?? '');
        },
        onDelete: (pod) => countAgain(pod.metadata.namespace ?? ''),
      });
    },
    async reconcile(key) {
      const { namespace, name } = splitKey(key);
      if (quotas.get(key) === undefined) return done;
      // RQ-1: read the quota before the objects that it counts. Use a list request, because upstream's role
      // for this controller does not allow get.
      const { items } = await client.list(ResourceQuota, {
        namespace,
        fieldSelector: `metadata.name=${name}`,
      });
      const [quota] = items;
      if (quota === undefined) return done;
      const hard = quota.spec?.hard ?? {};
      const names = Object.keys(hard);
      const { counted, unserved, unknown } = await resolve(names);
      monitors.follow(counted);
      let used = zeroes(hard);
      let failure: unknown;
      let listedCount = 0;
      for (const type of counted) {
        try {
          const related = type.group === ResourceClaim.group ? await relatedObjects(namespace) : undefined;
          for await (const item of objectsOf(client, type, namespace)) {
            listedCount++;
            if (isInScope(quota, type, item))
              used = addLists(used, maskList(quotaUsage(type, item, clock.now(), related), names));
          }
        } catch (error) {
          failure = error;
          discovered = undefined;
          unknown.push(...quotaNamesOf(type, names));
        }
      }
      // If a resource cannot be listed, keep its previous count, and still update the counts of the other
      // resources.
      const known = names.filter((each) => !unknown.includes(each));
      const status = {
        hard,
        used: { ...maskList(used, known), ...maskList(quota.status?.used ?? {}, unknown) },
      };
      if (!semanticEqual(quota.status, status))
        await client.updateStatus(ResourceQuota, { ...quota, status });
      if (failure !== undefined) throw failure;
      if (!semanticEqual(quota.status?.hard ?? {}, hard)) return { requeueAfterMs: RECOUNT_MS };
      return restAfterListing(listedCount, unserved.length > 0 ? REDISCOVER_MS : RESYNC_MS);
    },
  };

  async function relatedObjects(namespace: string | undefined): Promise<RelatedObjects> {
    const classes = await client.list(DeviceClass);
    const claims = await client.list(ResourceClaim, { namespace });
    return {
      deviceClasses: () => classes.items,
      claims: () => claims.items,
      pod: (name) => pods.get(`${namespace}/${name}`),
    };
  }

  /** Reuses a recent discovery if it has every resource that the quota names. */
  async function resolve(names: readonly string[]) {
    const atMs = clock.monotonic();
    if (discovered !== undefined && atMs - discovered.atMs < REDISCOVER_MS) {
      const found = resourcesFor(names, discovered.discovery);
      if (found.unserved.length === 0) return found;
    }
    const discovery = await discover(client);
    discovered = discovery.failures.length === 0 ? { discovery, atMs } : undefined;
    return resourcesFor(names, discovery);
  }
}

/**
 * Finds the API resources that a quota's resource names refer to. In the result, `unserved` lists the
 * `count/…` names that match no API resource. `unknown` lists the names whose API group failed discovery.
 */
function resourcesFor(names: readonly string[], { resources, failures }: Discovery) {
  const counted = resources.filter(
    (type) => type.namespaced && type.verbs.has('list') && quotaNamesOf(type, names).length > 0,
  );
  const matched = new Set(counted.flatMap((type) => quotaNamesOf(type, names)));
  const failed = failures.map(({ groupVersion }) => parseGroupVersion(groupVersion).group);
  const groupOf = (name: string) => /^count\/[^.]+\.(.+)$/.exec(name)?.[1] ?? '';
  const unknown = names.filter((name) => !matched.has(name) && failed.includes(groupOf(name)));
  const unserved = names.filter((name) => !matched.has(name) && name.startsWith('count/'));
  return { counted, unserved: [...unserved, ...unknown], unknown };
}

function zeroes(hard: ResourceList): Record<string, string> {
  return Object.fromEntries(Object.keys(hard).map((name) => [name, '0']));
}
