/** Reconciles the built-in roles and bindings of a save, as an API server does in etcd when it starts. */
import { ClusterRoleBinding, type KubeObject, type ObjectMeta } from '@kubelab/api';
import { type ServedResource, storageKey } from '@kubelab/api/server';
import { served } from '../objects/lookup.ts';
import type { Objects } from '../objects/objects.ts';
import { prepared } from './ensure.ts';
import { wantedPolicy } from './policy.ts';

/**
 * Returns each built-in object by its etcd key. `find` returns the stored one, which is used if it is
 * complete.
 */
export function reconciledPolicy(
  find: (key: string) => KubeObject | undefined,
  deps: Pick<Objects, 'clock' | 'random'>,
): Map<string, KubeObject> {
  const keyOf = (resource: ServedResource, { namespace, name }: Pick<ObjectMeta, 'namespace' | 'name'>) =>
    storageKey(resource, namespace, name);
  const discovery = find(keyOf(served(ClusterRoleBinding), { name: 'system:discovery' }));

  return new Map(
    wantedPolicy(discovery as ClusterRoleBinding | undefined).map((one) => {
      const key = keyOf(one.resource, one.object.metadata);
      const stored = find(key);
      return [
        key,
        stored === undefined ? prepared(deps, one) : (one.complete?.(stored, one.object) ?? stored),
      ];
    }),
  );
}
