/** Creates and deletes the objects of minikube's add-ons, so that they match the lab's settings. */
import { ConfigMap, Deployment, ignoring, type KubeObject, Namespace, Node, Pod, Secret } from '@kubelab/api';
import { BUILT_IN_ADDRESS } from '@kubelab/api/addons';
import { builtInContainer } from '@kubelab/api/pods';
import type { KubeClient } from '@kubelab/client';
import { type LabPlan, membersOf } from '@kubelab/lab/plan';
import { minikubeObjects } from './core/minikube-objects.ts';
import type { AddonObject } from './core/objects.ts';

const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';
const FIELD_MANAGER = 'kubectl-client-side-apply';

/** Returns a check for `until`, which lists the changes that are not complete. */
export async function syncMinikubeAddons(
  client: KubeClient,
  plan: LabPlan,
): Promise<() => Promise<string | undefined>> {
  const nodes = (await client.list(Node)).items;
  const first = nodes.find(({ metadata }) => metadata.name === membersOf(plan, 'node')[0]?.name);
  const address = first?.status?.addresses?.find(({ type }) => type === 'InternalIP')?.address ?? '';
  const changed: AddonObject[] = [];

  for (const [name, objects] of minikubeObjects(plan, address)) {
    const isOn = plan.addons?.[name];
    if (isOn === true) changed.push(...(await create(client, objects)));
    if (isOn === false) changed.push(...(await remove(client, objects)));
  }

  return async () => {
    for (const each of changed) {
      const found = await find(client, each);
      const isStarting =
        each.type === Deployment && found !== undefined && !(found as Deployment).status?.availableReplicas;
      if (isStarting || found?.metadata.deletionTimestamp) return `waiting for ${found.metadata.name}`;
    }
    return undefined;
  };
}

function find(client: KubeClient, { type, object }: AddonObject): Promise<KubeObject | undefined> {
  const { namespace, name = '' } = object.metadata;
  return client.get(type, { namespace, name }).catch(ignoring('NotFound'));
}

/** Applying the real add-on's manifests removes the label, and the object then belongs to the user. */
const isOwn = ({ metadata }: KubeObject) => metadata.labels?.['kubernetes.io/bootstrapping'] === 'true';

/** Creates nothing if the user has installed the real add-on. */
async function create(client: KubeClient, objects: readonly AddonObject[]): Promise<AddonObject[]> {
  const found = await Promise.all(objects.map((each) => find(client, each)));
  if (found.some((each, at) => each !== undefined && objects[at]?.type !== Namespace && !isOwn(each)))
    return [];

  // A node can get another address when it restarts.
  for (const [at, { type, object }] of objects.entries()) {
    const address = object.metadata.annotations?.[BUILT_IN_ADDRESS];
    const metadata = found[at]?.metadata;
    if (!address || metadata === undefined || metadata.annotations?.[BUILT_IN_ADDRESS] === address) continue;
    const patch = { metadata: { annotations: { [BUILT_IN_ADDRESS]: address } } };
    await client.patch(type, metadata, patch, { type: 'merge', fieldManager: FIELD_MANAGER });
  }

  const missing = objects.filter((_, at) => found[at] === undefined);
  for (const { type, object } of missing) {
    // With this record, `kubectl apply` of the real add-on removes kubelab's fields instead of keeping them.
    const annotations = { ...object.metadata.annotations, [LAST_APPLIED]: JSON.stringify(object) };
    const recorded = { ...object, metadata: { ...object.metadata, annotations } };
    await client.create(type, recorded, { fieldManager: FIELD_MANAGER });
  }
  return missing;
}

async function remove(client: KubeClient, objects: readonly AddonObject[]): Promise<AddonObject[]> {
  const removed: AddonObject[] = [];
  for (const each of objects.toReversed()) {
    const found = await find(client, each);
    if (found === undefined || !isOwn(found)) continue;
    if (each.type === Namespace && (await isInUse(client, found.metadata.name))) continue;

    await client.delete(each.type, found.metadata).catch(ignoring('NotFound'));
    removed.push(each);
  }
  return removed;
}

/** Reports whether the user has workloads or data in the namespace. */
async function isInUse(client: KubeClient, namespace: string): Promise<boolean> {
  const [pods, ...others] = await Promise.all([
    client.list(Pod, { namespace }),
    client.list(Deployment, { namespace }),
    client.list(Secret, { namespace }),
    client.list(ConfigMap, { namespace }),
  ]);
  return (
    pods.items.some((pod) => builtInContainer(pod) === undefined) ||
    others.some(({ items }) => items.some(({ metadata }) => metadata.name !== 'kube-root-ca.crt'))
  );
}
