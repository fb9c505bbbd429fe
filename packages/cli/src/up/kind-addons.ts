/** Installs the objects of a kind cluster, and reads the state of its add-ons. */
import {
  DaemonSet,
  Deployment,
  getCondition,
  ignoring,
  isPodReady,
  isPodTerminal,
  Namespace,
  Pod,
} from '@kubelab/api';
import { builtInContainer } from '@kubelab/api/pods';
import type { KubeClient } from '@kubelab/client';
import type { DriverLab } from '@kubelab/lab';
import { balancerOf, inside } from '@kubelab/lab/plan';
import { adminClient } from '../cluster/clients.ts';
import { writeClusterInfo } from '../join/join-objects.ts';
import { kindObjects } from './core/kind-objects.ts';
import { NAMESPACE } from './core/kind-workloads.ts';
import { dnsReady, until, type Waiter, WaitTimeout } from './wait-ready.ts';

/**
 * An annotation that is set on the kube-system namespace once the add-ons are installed. It keeps kubelab from recreating add-on objects
 * that a user deletes later.
 */
const INSTALLED = 'kubelab.dev/kind-addons-installed';
const CONTROL_PLANE = ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'];
const PODS_MS = 60_000;

/**
 * In a new cluster, installs the add-ons and waits for their pods. In an existing cluster, only waits for DNS on the nodes that have a DNS
 * pod. As in kind, it is not an error if the cluster's configuration prevents the pods from starting.
 */
export async function kindAddonsReady(waiter: Waiter, skip: (reason: string) => void): Promise<void> {
  const { lab } = waiter;
  using client = await adminClient(lab);
  let isNew = false;
  await until('the add-ons to be installed', waiter, async () => {
    const { metadata } = await client.get(Namespace, { name: NAMESPACE });
    if (metadata.annotations?.[INSTALLED] !== undefined) return undefined;
    isNew = true;
    await install(client, lab);
    return undefined;
  });
  // Do not wait for pods if the lab has no CNI plugin, because the nodes are NotReady and CoreDNS stays Pending.
  if (lab.plan.cni === 'none') return;
  const patient = { ...waiter, waitMs: Math.min(waiter.waitMs, PODS_MS) };
  const ready = isNew
    ? until('the pods in kube-system', patient, () => missingPods(client))
    : dnsReady(patient, await dnsNodes(client));
  await ready.catch((error: unknown) => {
    if (!(error instanceof WaitTimeout)) throw error;
    skip(`The cluster is running, but ${error.message}`);
  });
}

async function install(client: KubeClient, lab: DriverLab): Promise<void> {
  // An earlier attempt may have created some objects, so get each one before creating it. Relying on AlreadyExists would not work for a
  // Service with a fixed address, where `create` fails with a different error.
  for (const { type, object } of kindObjects(lab.plan)) {
    const { namespace, name = '' } = object.metadata;
    if ((await client.get(type, { namespace, name }).catch(ignoring('NotFound'))) === undefined)
      await client.create(type, object);
  }
  // As in kind, cluster-info contains the API address that is reachable from inside the cluster.
  await writeClusterInfo(client, lab, inside(balancerOf(lab.plan), 'rest'));
  const patch = { metadata: { annotations: { [INSTALLED]: 'true' } } };
  await client.patch(Namespace, { name: NAMESPACE }, patch, { type: 'merge' });
}

/** Lists the workloads that are not ready yet. Deployments are left out if any pod is unschedulable. */
async function missingPods(client: KubeClient): Promise<string | undefined> {
  const scope = { namespace: NAMESPACE };
  const [pods, deployments, daemonSets] = await Promise.all([
    client.list(Pod, scope),
    client.list(Deployment, scope),
    client.list(DaemonSet, scope),
  ]);
  const isUnschedulable = pods.items.some(
    ({ status }) => getCondition(status?.conditions, 'PodScheduled')?.reason === 'Unschedulable',
  );
  const missing = [
    ...daemonSets.items.filter(
      ({ status }) =>
        status?.observedGeneration === undefined ||
        (status.numberAvailable ?? 0) < status.desiredNumberScheduled,
    ),
    ...deployments.items.filter(
      ({ spec, status }) => !isUnschedulable && status?.availableReplicas !== spec.replicas,
    ),
  ].map(({ metadata }) => metadata.name);
  const isShown = (component: string) =>
    pods.items.some((pod) => pod.metadata.labels?.['component'] === component && isPodReady(pod));
  missing.push(...CONTROL_PLANE.filter((component) => !isShown(component)));
  return missing.length === 0 ? undefined : `waiting for ${missing.join(', ')}`;
}

async function dnsNodes(client: KubeClient): Promise<string[]> {
  const { items } = await client.list(Pod, { namespace: NAMESPACE });
  return items.flatMap((pod) =>
    builtInContainer(pod) === 'coredns' && pod.spec.hostNetwork === true && !isPodTerminal(pod)
      ? (pod.spec.nodeName ?? [])
      : [],
  );
}
