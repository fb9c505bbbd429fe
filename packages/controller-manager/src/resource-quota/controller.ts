/**
 * ResourceQuota controller — updates the limits and the usage in each quota's status. The API servers increase `used` when they create
 * objects; this controller reduces it after objects were deleted or pods have ended.
 * Reads: resourcequotas, pods (cache); what a quota counts (live). Writes: resourcequotas/status.
 * Invariants
 *   RQ-1  the usage is counted from lists that are newer than the quota's version that is updated, so that no usage added meanwhile is lost
 */
import {
  addLists,
  isInScope,
  isPodTerminal,
  maskList,
  objectKey,
  Pod,
  quotaNamesOf,
  quotaUsage,
  type ResourceList,
  ResourceQuota,
  semanticEqual,
  splitKey,
} from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, done } from '@kubelab/client';
import { discover, objectsOf, type ServedType } from '../shared/discovery.ts';
import { DeletionMonitors } from './monitors.ts';

/** Many deletions often come together, and are counted once. */
const COLLECT_MS = 200;
const RESYNC_MS = 300_000;
/** An object that was admitted before the status had a limit is not charged, and may be stored only after the count. */
const RECOUNT_MS = 1000;

export function resourceQuotaController(deps: ControllerDeps, signal: AbortSignal): ControllerSpec {
  const { client, informers, clock } = deps;
  const quotas = informers.of(ResourceQuota);
  const pods = informers.of(Pod);
  let countAgain: (namespace: string) => void = () => undefined;
  const monitors = new DeletionMonitors(deps, signal, (namespace) => countAgain(namespace));

  return {
    name: 'resourcequota-controller',
    workers: 2,
    watch(enqueue) {
      countAgain = (namespace) => {
        for (const quota of quotas.byNamespace(namespace)) enqueue(objectKey(quota), COLLECT_MS);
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
          if (isPodTerminal(pod) && !isPodTerminal(old)) countAgain(pod.metadata.namespace ?? '');
        },
        onDelete: (pod) => countAgain(pod.metadata.namespace ?? ''),
      });
    },
    async reconcile(key) {
      const { namespace, name } = splitKey(key);
      if (quotas.get(key) === undefined) return done;
      // RQ-1: the quota has to be read before the objects that it counts. Upstream's role allows a list, but no get.
      const { items } = await client.list(ResourceQuota, {
        namespace,
        fieldSelector: `metadata.name=${name}`,
      });
      const [quota] = items;
      if (quota === undefined) return done;
      const hard = quota.spec?.hard ?? {};
      const names = Object.keys(hard);
      const counted = await countedTypes(names);
      monitors.follow(counted);
      let used = zeroes(hard);
      const unknown: string[] = [];
      let failure: unknown;
      for (const type of counted) {
        try {
          for await (const item of objectsOf(client, type, namespace))
            if (isInScope(quota, type, item))
              used = addLists(used, maskList(quotaUsage(type, item, clock.now()), names));
        } catch (error) {
          failure = error;
          unknown.push(...quotaNamesOf(type, names));
        }
      }
      // A resource that cannot be listed keeps its last count, and does not hold up the others.
      const known = names.filter((each) => !unknown.includes(each));
      const status = {
        hard,
        used: { ...maskList(used, known), ...maskList(quota.status?.used ?? {}, unknown) },
      };
      if (!semanticEqual(quota.status, status))
        await client.updateStatus(ResourceQuota, { ...quota, status });
      if (failure !== undefined) throw failure;
      return { requeueAfterMs: semanticEqual(quota.status?.hard ?? {}, hard) ? RESYNC_MS : RECOUNT_MS };
    },
  };

  /** The resources to which the names in the quota refer. */
  async function countedTypes(names: readonly string[]): Promise<ServedType[]> {
    const { resources } = await discover(client);
    return resources.filter(
      (type) => type.namespaced && type.verbs.has('list') && quotaNamesOf(type, names).length > 0,
    );
  }
}

function zeroes(hard: ResourceList): Record<string, string> {
  return Object.fromEntries(Object.keys(hard).map((name) => [name, '0']));
}
