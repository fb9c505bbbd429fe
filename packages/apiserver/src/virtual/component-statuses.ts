import { errors, Lease } from '@kubelab/api';
import { errorMessage } from '@kubelab/component-base/errors';
import { CacheEntry } from '../cache/entry.ts';
import type { Lookup } from '../objects/lookup.ts';
import type { Objects } from '../objects/objects.ts';
import { selectionOf } from '../objects/selection.ts';
import type { Call } from '../registry/call.ts';
import type { Handlers } from '../registry/dispatch.ts';
import type { Outcome } from '../request/messages.ts';

/**
 * Returns the handlers for `kubectl get componentstatuses`. They check etcd with a request, and the other
 * components through their leader election Leases. Upstream probes localhost instead, but the components may
 * run on other machines.
 */
export function componentStatusHandlers(deps: {
  readonly objects: Objects;
  readonly lookup: Lookup;
}): Handlers {
  const { objects, lookup } = deps;

  const checks: Readonly<Record<string, () => Promise<Health> | Health>> = {
    'controller-manager': () => leaderHealth('kube-controller-manager'),
    'etcd-0': storeHealth,
    scheduler: () => leaderHealth('kube-scheduler'),
  };

  async function storeHealth(): Promise<Health> {
    try {
      await objects.upToDate();
      return { isHealthy: true, message: 'ok' };
    } catch (error) {
      return { isHealthy: false, message: errorMessage(error) };
    }
  }

  function leaderHealth(name: string): Health {
    const spec = lookup.get(Lease, `kube-system/${name}`)?.spec;
    if (!spec?.holderIdentity || !spec.renewTime)
      return { isHealthy: false, message: `no leader holds the lease kube-system/${name}` };
    const endsMs = Date.parse(spec.renewTime) + (spec.leaseDurationSeconds ?? 0) * 1000;
    if (endsMs >= objects.clock.now()) return { isHealthy: true, message: 'ok' };
    return {
      isHealthy: false,
      message: `${spec.holderIdentity} has not renewed its lease since ${spec.renewTime}`,
    };
  }

  async function entryOf(name: string, health: Promise<Health> | Health): Promise<CacheEntry> {
    const { isHealthy, message } = await health;
    const condition = { type: 'Healthy', status: isHealthy ? 'True' : 'False', message };
    const object = { kind: 'ComponentStatus', apiVersion: 'v1', metadata: { name }, conditions: [condition] };
    return CacheEntry.fromStored(name, objects.cache.revision, Buffer.from(JSON.stringify(object)), 'ADDED');
  }

  async function get(call: Call): Promise<Outcome> {
    const { name } = call.info;
    const check = Object.hasOwn(checks, name) ? checks[name] : undefined;
    if (check === undefined) throw errors.notFound(call.resource, name);
    return { kind: 'entry', code: 200, entry: await entryOf(name, check()) };
  }

  async function list(call: Call): Promise<Outcome> {
    const labelSelector = call.query.get('labelSelector') ?? '';
    const fieldSelector = call.query.get('fieldSelector') ?? '';
    const selection = selectionOf(call.resource, '', { labelSelector, fieldSelector });
    const all = await Promise.all(Object.entries(checks).map(([name, check]) => entryOf(name, check())));
    const entries = all.filter((entry) => selection.matches(entry));
    return { kind: 'list', entries, meta: { resourceVersion: '' } };
  }

  return { componentstatuses: { get, list } };
}

interface Health {
  readonly isHealthy: boolean;
  readonly message: string;
}
