import { Event, Pod } from '@kubelab/api';
import { resources } from '@kubelab/api/server';
import type { Context } from './context.ts';
import { withOwnRules } from './custom-resources/definition-rules.ts';
import type { ApiServerFlags } from './flags.ts';
import { METRICS_RESOURCES } from './metrics-api/kinds.ts';
import { Lookup, served as servedBuiltIn } from './objects/lookup.ts';
import { Objects } from './objects/objects.ts';
import { BY_NODE } from './objects/selection.ts';
import { Served } from './objects/served.ts';
import type { Storage } from './objects/storage.ts';
import { PARTS } from './optional/parts.ts';
import { sharedLease } from './store/shared-lease.ts';
import type { Store } from './store/store.ts';
import { withStoredVersions } from './versions/built-in.ts';
import { GatedRules } from './versions/gated-rules.ts';
import { enabledResources, withoutSubresources } from './versions/runtime-config.ts';

/**
 * Writes to these API groups need an authorization check that is implemented in an optional part. If that
 * part is missing, the groups are not served.
 */
const GUARDED_GROUPS = ['resource.k8s.io'];

/** Wraps the store in the layers that optional features add, such as encryption. */
export async function wrapStore(plain: Store, context: Context<ApiServerFlags>): Promise<Store> {
  let store = plain;
  for (const part of PARTS) store = (await part.wrapStore?.(store, context)) ?? store;
  return store;
}

export function createStorage(store: Store, context: Context<ApiServerFlags>): Storage {
  const { flags, features, clock } = context;
  const unguarded = GUARDED_GROUPS.filter((group) => !PARTS.some((part) => part.guardedGroup === group));
  const enabled = enabledResources(flags['runtime-config']).filter(({ group }) => !unguarded.includes(group));
  const gated = new GatedRules(features);
  const published = withStoredVersions(gated.served(enabled)).map((resource) =>
    withoutSubresources(resource, flags['disable-pod-subresources']),
  );
  const builtIn = [
    ...withOwnRules(published),
    ...(flags.envtest || !flags['built-in-metrics-api'] ? [] : METRICS_RESOURCES),
  ];

  // Include all built-in kinds, even those that `--runtime-config` hides from clients, because admission,
  // authorizers and allocators still read them.
  const objects = new Objects({ ...context, store }, [...builtIn, ...resources]);
  const lookup = new Lookup(objects);
  lookup.cache(Pod).addIndex(BY_NODE, (pod) => [(pod as Pod).spec.nodeName ?? '']);
  objects.setLease(servedBuiltIn(Event), sharedLease(store, clock, flags['event-ttl']));
  return { store, objects, lookup, gated, served: new Served(builtIn, () => objects.upToDate()) };
}
