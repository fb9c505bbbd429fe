/** Installs the add-ons of a kind cluster, or of any lab that runs them as pods, and waits for them. */
import {
  ConfigMap,
  DaemonSet,
  Deployment,
  getCondition,
  ignoring,
  isMirrorPod,
  isPodReady,
  isPodTerminal,
  Namespace,
  Pod,
} from '@kubelab/api';
import { builtInContainer } from '@kubelab/api/pods';
import type { KubeClient } from '@kubelab/client';
import type { DriverLab } from '@kubelab/lab';
import { balancerOf, hasKindObjects, inside, type LabPlan, runsInPods } from '@kubelab/lab/plan';
import { adminClient } from '../cluster/clients.ts';
import { dnsReady, until, type Waiter, WaitTimeout } from '../cluster/wait-ready.ts';
import { runsControllers } from '../core/enabled-controllers.ts';
import { writeClusterInfo } from '../join/cluster-info.ts';
import { NAMESPACE } from './core/kubeadm-workloads.ts';
import { addonObjects, proxyOptionsPatch } from './core/objects.ts';
import { updateVersion } from './update-version.ts';

/**
 * An annotation that is set on the kube-system namespace once the add-ons are installed. It keeps kubelab
 * from recreating add-on objects that a user deletes later.
 */
const INSTALLED = 'kubelab.dev/kind-addons-installed';
const CONTROL_PLANE = ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'];
const NEEDED_CONTROLLERS = [
  'nodeipam',
  'nodelifecycle',
  'serviceaccount',
  'deployment',
  'replicaset',
  'daemonset',
];
const PODS_MS = 60_000;
/** Start times are truncated to seconds. */
const SECOND_MS = 1000;

/** The nodes that this command has started and when, and the nodes that lack a CNI plugin. */
interface Start {
  readonly started: ReadonlySet<string>;
  readonly sinceMs: number;
  readonly withoutPlugin: readonly string[];
}

/**
 * In a new cluster, installs the add-ons and waits for their pods. In an existing cluster, only waits for the
 * add-ons' existing pods. As in kind, it is not an error if the cluster's configuration prevents the pods
 * from starting.
 */
export async function addonsReady(
  waiter: Waiter,
  start: Start,
  skip: (reason: string) => void,
): Promise<void> {
  const { lab } = waiter;
  using client = await adminClient(lab);
  let isNew = false;
  await until('the add-ons to be installed', waiter, async () => {
    const { metadata } = await client.get(Namespace, { name: NAMESPACE });
    if (metadata.annotations?.[INSTALLED] === undefined) {
      isNew = true;
      await install(client, lab);
    } else {
      if (await updateVersion(client)) isNew = true;
      if (runsInPods(lab.plan, 'kube-proxy') && (await updateProxy(client, lab.plan))) isNew = true;
    }
    return undefined;
  });
  const hasAddonPods = lab.plan.addonPods !== undefined;
  // Without a CNI plugin, the nodes are NotReady and CoreDNS stays Pending.
  if (!hasAddonPods && lab.plan.cni === 'none') return;
  if (!runsControllers(lab.plan, ...NEEDED_CONTROLLERS)) return;
  const patient = { ...waiter, waitMs: Math.min(waiter.waitMs, PODS_MS) };
  const check = () =>
    isNew ? missingPods(client, hasKindObjects(lab.plan) ? CONTROL_PLANE : []) : unreadyAddons(client, start);
  const ready =
    isNew || hasAddonPods
      ? until('the pods in kube-system', patient, check)
      : dnsReady(patient, await dnsNodes(client));
  await ready.catch((error: unknown) => {
    if (!(error instanceof WaitTimeout)) throw error;
    skip(`The cluster is running, but ${error.message}`);
  });
}

async function install(client: KubeClient, lab: DriverLab): Promise<void> {
  // An earlier attempt may have created some objects, so get each one before creating it. Relying on
  // AlreadyExists would not work for a Service with a fixed address, where `create` fails with a different
  // error.
  for (const { type, object } of addonObjects(lab.plan)) {
    const { namespace, name = '' } = object.metadata;
    if ((await client.get(type, { namespace, name }).catch(ignoring('NotFound'))) === undefined)
      await client.create(type, object);
  }
  // As in kind, cluster-info contains the API address that is reachable from inside the cluster.
  await writeClusterInfo(lab, inside(balancerOf(lab.plan), 'rest'));
  const patch = { metadata: { annotations: { [INSTALLED]: 'true' } } };
  await client.patch(Namespace, { name: NAMESPACE }, patch, { type: 'merge' });
}

/**
 * Applies a changed `--proxy-mode` or `--ipvs-scheduler`. Returns true if that replaces kube-proxy's pods.
 */
export async function updateProxy(client: KubeClient, plan: LabPlan): Promise<boolean> {
  const proxy = { namespace: NAMESPACE, name: 'kube-proxy' };
  const config = await client.get(ConfigMap, proxy).catch(ignoring('NotFound'));
  const patch = config && proxyOptionsPatch(plan, config);
  if (patch === undefined) return false;
  await client.patch(ConfigMap, proxy, patch, { type: 'merge' });
  const annotations = { 'kubectl.kubernetes.io/restartedAt': new Date().toISOString() };
  const restart = { spec: { template: { metadata: { annotations } } } };
  await client.patch(DaemonSet, proxy, restart, { type: 'merge' }).catch(ignoring('NotFound'));
  return true;
}

/** Lists the workloads that are not ready yet. Deployments are left out if any pod is unschedulable. */
async function missingPods(client: KubeClient, components: readonly string[]): Promise<string | undefined> {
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
      ({ metadata, status }) =>
        status === undefined ||
        status.observedGeneration !== metadata.generation ||
        Math.min(status.numberAvailable ?? 0, status.updatedNumberScheduled ?? 0) <
          status.desiredNumberScheduled,
    ),
    ...deployments.items.filter(
      ({ spec, status }) => !isUnschedulable && status?.availableReplicas !== spec.replicas,
    ),
  ].map(({ metadata }) => metadata.name);
  const isShown = (component: string) =>
    pods.items.some((pod) => pod.metadata.labels?.['component'] === component && isPodReady(pod));
  missing.push(...components.filter((component) => !isShown(component)));
  return missing.length === 0 ? undefined : `waiting for ${missing.join(', ')}`;
}

/**
 * Lists the add-ons' pods that have not become ready again since their nodes started. Pods that the user has
 * broken are left out, so that they do not delay the start.
 */
async function unreadyAddons(
  client: KubeClient,
  { started, sinceMs, withoutPlugin }: Start,
): Promise<string | undefined> {
  const { items } = await client.list(Pod, {
    namespace: NAMESPACE,
    labelSelector: 'k8s-app in (kube-dns,kube-proxy)',
  });
  const names = items.flatMap((pod) => {
    const { nodeName = '' } = pod.spec;
    const { running, waiting } = pod.status?.containerStatuses?.[0]?.state ?? {};
    const isExpected =
      started.has(nodeName) &&
      !withoutPlugin.includes(nodeName) &&
      !isPodTerminal(pod) &&
      !/BackOff|Err/.test(waiting?.reason ?? '');
    const isBack = isPodReady(pod) && Date.parse(running?.startedAt ?? '') >= sinceMs - SECOND_MS;
    return isExpected && !isBack && !isMirrorPod(pod) ? [pod.metadata.name] : [];
  });
  return names.length === 0 ? undefined : `waiting for ${names.join(', ')}`;
}

async function dnsNodes(client: KubeClient): Promise<string[]> {
  const { items } = await client.list(Pod, { namespace: NAMESPACE });
  return items.flatMap((pod) =>
    builtInContainer(pod) === 'coredns' && pod.spec.hostNetwork === true && !isPodTerminal(pod)
      ? (pod.spec.nodeName ?? [])
      : [],
  );
}
