import {
  ConfigMap,
  Deployment,
  getCondition,
  Ingress,
  ignoring,
  isNodeReady,
  isPodReady,
  Namespace,
  Node,
  PersistentVolumeClaim,
  Pod,
  type ResourceType,
  Service,
  StorageClass,
} from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import { UsageError } from '@kubelab/component-base';
import { DEMO_MANAGER, DEMO_NAMESPACE } from '@kubelab/ui-common/demo';
import { demoObjects } from '@kubelab/ui-common/demo-manifests';

const TYPES: readonly ResourceType[] = [
  Namespace,
  ConfigMap,
  PersistentVolumeClaim,
  Service,
  Ingress,
  Deployment,
];
const namespace = DEMO_NAMESPACE;

/** Creates the demo's objects, or restores them from the manifests. The visit counter keeps its value. */
export async function applyDemo(client: KubeClient, hasIngress: boolean): Promise<void> {
  const classes = await client.list(StorageClass, { fieldSelector: 'metadata.name=shared' });
  if (classes.items.length === 0)
    throw new UsageError(
      'the demo needs the storage class "shared", which this lab does not have',
      'run it in a lab that does not imitate minikube or Docker Desktop',
    );

  for (const object of await demoObjects(hasIngress)) {
    const type = TYPES.find(({ kind }) => kind === object.kind);
    if (type === undefined) throw new Error(`the demo has an object of the unknown kind ${object.kind}`);
    await client.patch(type, object.metadata, object, {
      type: 'apply',
      fieldManager: DEMO_MANAGER,
      force: true,
    });
  }
}

export async function demoState(client: KubeClient): Promise<'absent' | 'present' | 'terminating'> {
  const { items } = await client.list(Namespace, { fieldSelector: `metadata.name=${namespace}` });
  if (items[0] === undefined) return 'absent';
  return items[0].metadata.deletionTimestamp === undefined ? 'present' : 'terminating';
}

/**
 * Deletes the demo. Returns a description of what is left, or undefined once everything is deleted. Call it
 * repeatedly until it returns undefined.
 */
export async function removeDemo(client: KubeClient): Promise<string | undefined> {
  const state = await demoState(client);
  if (state === 'absent') return undefined;
  if (state === 'present') await client.delete(Namespace, { name: namespace });
  const [pods, nodes] = await Promise.all([client.list(Pod, { namespace }), client.list(Node)]);
  const alive = new Set(nodes.items.filter(isNodeReady).map(({ metadata }) => metadata.name));
  // Pods on a dead node would stay in Terminating and block the deletion of the namespace, so they are
  // force-deleted.
  for (const { metadata } of pods.items.filter(({ spec }) => !alive.has(spec.nodeName ?? ''))) {
    await client.delete(Pod, metadata, { gracePeriodSeconds: 0 }).catch(ignoring('NotFound'));
  }
  return pods.items.length > 0 ? 'its pods are terminating' : `the namespace ${namespace} is being deleted`;
}

/** Returns a message that explains which demo pod is not ready and why, or undefined if all are ready. */
export async function missingPods(client: KubeClient): Promise<string | undefined> {
  const [deployments, pods] = await Promise.all([client.list(Deployment, { namespace }), demoPods(client)]);
  for (const { metadata, spec } of deployments.items) {
    const own = pods.filter((pod) => pod.metadata.labels?.app === metadata.name);
    const waiting = own.find((pod) => !isPodReady(pod));
    if (waiting !== undefined) return `${waiting.metadata.name} ${reasonOf(waiting)}`;
    if (own.length !== spec.replicas) return `${metadata.name} has ${own.length} of ${spec.replicas} pods`;
  }
  return undefined;
}

/** Lists the demo's pods, excluding those that are being deleted or have failed. */
export async function demoPods(client: KubeClient): Promise<Pod[]> {
  const { items } = await client.list(Pod, { namespace, labelSelector: 'app in (front,counter)' });
  return items.filter(
    ({ metadata, status }) => metadata.deletionTimestamp === undefined && status?.phase !== 'Failed',
  );
}

function reasonOf({ spec, status }: Pod): string {
  if (spec.nodeName === undefined) {
    const why = getCondition(status?.conditions, 'PodScheduled')?.message;
    return `is waiting for a node${why === undefined ? '' : `: ${why}`}`;
  }
  const { reason = 'not ready', message } = status?.containerStatuses?.[0]?.state?.waiting ?? {};
  return `on ${spec.nodeName}: ${reason}${message === undefined ? '' : `: ${message}`}`;
}
