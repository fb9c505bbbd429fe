/**
 * Builds the pods in `kube-system` that represent the lab's members, much as mirror pods represent kubeadm's
 * control plane. Pure.
 *
 * A node's kube-proxy and DNS pods are bound to that node. The control plane runs outside the nodes, so its
 * pods have a `nodeName` for which no Node object exists, unless the lab has kubeadm's conventions. All these
 * pods are mirror pods, so `kubectl drain` skips them. They tolerate every NoExecute taint.
 */
import { rfc3339 } from '@kubelab/component-base';
import type { ShownMember } from '@kubelab/lab';
import type { ContainerStateTerminated, ContainerStatus, NewObject, Pod, PodStatus } from '@kubelab/lab/api';
import {
  describeLab,
  hasKindObjects,
  KUBEADM_REQUESTS,
  type LabPlan,
  type MemberKind,
  type MemberPlan,
  nominalHosts,
} from '@kubelab/lab/plan';
import type { KeptProcess } from '@kubelab/lab/processes';

/**
 * The `schedulerName` of the pods that represent members. It is also used to select these pods. The value is
 * duplicated from `@kubelab/api`, because the supervisor does not load that package.
 */
export const MEMBERS_SCHEDULER = 'kubelab-members';

/**
 * The `nodeName` of the control plane's pods. Without a node name, tools would treat these pods as
 * unscheduled.
 */
const CONTROL_PLANE = 'control-plane';

export type MemberPod = NewObject<Pod> & {
  metadata: { name: string; deletionTimestamp?: string | undefined };
};

interface Part {
  /** The component's upstream name, such as `kube-scheduler`. The pod's name starts with it. */
  readonly component: string;
  readonly labels: Readonly<Record<string, string>>;
}

const controlPlane = (component: string): Part => ({
  component,
  labels: { component, tier: 'control-plane' },
});
const onNode = (component: string, app = component): Part => ({ component, labels: { 'k8s-app': app } });

const PARTS: Readonly<Partial<Record<MemberKind, readonly Part[]>>> = {
  etcd: [controlPlane('etcd')],
  apiserver: [controlPlane('kube-apiserver')],
  scheduler: [controlPlane('kube-scheduler')],
  'controller-manager': [controlPlane('kube-controller-manager')],
  node: [onNode('kube-proxy'), onNode('dns', 'kube-dns')],
};

/** A pod that should exist, and the member that it represents. */
export interface WantedPod {
  readonly member: ShownMember;
  readonly pod: MemberPod;
}

/**
 * Returns the Pod objects that stand in for the lab's components in the API. Hollow nodes get no such pods,
 * because they run neither kube-proxy nor DNS.
 */
export function memberPods(plan: LabPlan, commandOf: (member: MemberPlan) => readonly string[]): WantedPod[] {
  const { members, hasPodNetwork, keepsPodsWithoutNode } = describeLab(plan);
  const kindNodes = hasKindObjects(plan) ? kindControlPlanes(plan.members) : undefined;
  const hosts = nominalHosts(plan);
  return plan.members.flatMap((member, i) => {
    const isShown = member.kind === 'node' ? hasPodNetwork : keepsPodsWithoutNode;
    if (!isShown || members[i]?.runsAs === 'static-pod') return [];
    return podsOfMember(member, () => commandOf(member), kindNodes, hosts);
  });
}

/**
 * Returns the sorted names of the control plane nodes, as identified by the kind tool's naming convention.
 */
function kindControlPlanes(members: readonly ShownMember[]): string[] {
  return members
    .flatMap(({ kind, name }) => (kind === 'node' && /-control-plane\d*$/.test(name) ? [name] : []))
    .toSorted();
}

/**
 * Returns the pods that represent a component or node of the lab.
 *
 * `kindNodes` is set only for a kind cluster, and lists its control plane nodes. In a kind cluster, control
 * plane pods are named after those nodes, as with kubeadm. A kind cluster's nodes get no mirror pods, because
 * their components run as ordinary pods.
 *
 * `hosts` is the result of `nominalHosts`. Pods on these nodes have kubeadm's names and resource requests.
 */
export function podsOfMember(
  member: ShownMember,
  command: () => readonly string[],
  kindNodes?: readonly string[],
  hosts: readonly string[] = [],
): WantedPod[] {
  if (kindNodes !== undefined && member.kind === 'node') return [];
  // An add-on that runs in ordinary pods needs no pod to represent it.
  const addonPods =
    member.kind === 'node' ? command().find((word) => word.startsWith('--addon-pods=')) : undefined;
  const parts = (PARTS[member.kind] ?? []).filter(({ component }) => addonPods?.includes(component) !== true);
  const node = member.kind === 'node' ? member.name : hosts[member.index - 1];
  return parts.map(({ component, labels }) => {
    const requests =
      hosts.includes(node ?? '') && KUBEADM_REQUESTS[component === 'dns' ? 'coredns' : component];
    // For a process on a node, show only the component's name as the command, because the node chooses the
    // flags itself.
    const words = member.kind === 'node' ? [component] : command();
    // Upstream binaries are started by absolute path, so they get no `kubelab` prefix.
    const start = words[0]?.startsWith('/') === true ? [] : ['kubelab'];
    return {
      member,
      pod: {
        metadata: {
          name: podNameOf(component, member, hosts.length > 0 ? hosts : kindNodes),
          namespace: 'kube-system',
          labels,
          annotations: {
            // Backup tools expect the node to have a pod folder of this name.
            'kubernetes.io/config.mirror': node ?? member.name,
            'kubelab.dev/member': member.name,
            'kubelab.dev/log': `kubelab logs ${member.name}`,
          },
        },
        spec: {
          schedulerName: MEMBERS_SCHEDULER,
          nodeName: node ?? CONTROL_PLANE,
          priorityClassName: member.kind === 'node' ? 'system-node-critical' : 'system-cluster-critical',
          tolerations: [{ operator: 'Exists', effect: 'NoExecute' }],
          hostNetwork: true,
          automountServiceAccountToken: false,
          containers: [
            {
              name: component,
              image: 'kubelab',
              command: [...start, ...words],
              ...(requests && { resources: { requests } }),
            },
          ],
        },
      },
    };
  });
}

function podNameOf(
  component: string,
  { kind, name, index }: ShownMember,
  kindNodes: readonly string[] = [],
): string {
  return `${component}-${kind === 'node' ? name : (kindNodes[index - 1] ?? index)}`;
}

/**
 * Maps the name of each built-in container in a kind cluster to the component name that appears in its log
 * lines. The API server requests such a container's log under the name `<container>-<node>`.
 */
const LOG_NAMES = Object.entries({
  coredns: 'dns',
  'kindnet-cni': 'network-policies',
  controller: 'ingress',
  'metrics-server': 'metrics-server',
});

/** Finds the member that a pod represents. For a node, also returns the component that the pod represents. */
export function memberOfPod<M extends ShownMember>(
  members: readonly M[],
  podName: string,
): { readonly member: M; readonly component: string | undefined } | undefined {
  const kindNodes = kindControlPlanes(members);
  for (const member of members) {
    const part = PARTS[member.kind]?.find(({ component }) =>
      [podNameOf(component, member), podNameOf(component, member, kindNodes)].includes(podName),
    );
    if (part !== undefined) return { member, component: member.kind === 'node' ? part.component : undefined };
    const builtIn = LOG_NAMES.find(([container]) => `${container}-${member.name}` === podName);
    if (builtIn !== undefined) return { member, component: builtIn[1] };
  }
  return undefined;
}

/**
 * Whether the existing pod still matches the desired one. If not, it is replaced, because most pod fields are
 * immutable.
 */
export function isSamePod(found: MemberPod, wanted: MemberPod): boolean {
  // A terminating pod is replaced too. Otherwise it would stay in Terminating forever, because no kubelet
  // reports that its containers have stopped.
  return found.metadata.deletionTimestamp === undefined && identityOf(found) === identityOf(wanted);
}

function identityOf({ metadata, spec }: MemberPod): string {
  const labels = Object.entries(metadata.labels ?? {}).sort(([a], [b]) => (a < b ? -1 : 1));
  return JSON.stringify([spec.nodeName, labels, spec.containers.map(({ name, command }) => [name, command])]);
}

/**
 * Derives the pod's status from its member's process and the previous status.
 * MEMBERS-1: the status does not change as long as the process and its state stay the same.
 */
export function memberPodStatus(
  { member, pod }: WantedPod,
  process: KeptProcess | undefined,
  before: PodStatus | undefined,
  nowMs: number,
): PodStatus {
  const now = rfc3339(nowMs);
  const [old] = before?.containerStatuses ?? [];
  const container = { ...containerStatus(process, old, now), name: pod.spec.containers[0]?.name ?? '' };
  const isReady = container.ready;
  const status = isReady ? 'True' : 'False';
  const condition = (type: string) => ({
    type,
    status,
    lastTransitionTime: now,
    ...(isReady ? {} : { reason: 'ContainersNotReady', message: `${member.name} is not running` }),
  });
  // The pod IP is only set for members with their own address, because members on loopback would all share
  // the same IP.
  const { address } = member;
  const hasAddress = address !== undefined && !address.startsWith('127.');
  return {
    phase: 'Running',
    startTime: before?.startTime ?? now,
    conditions: [
      {
        type: 'PodScheduled',
        status: 'True',
        lastTransitionTime: before?.startTime ?? now,
        ...(member.kind === 'node'
          ? {}
          : {
              reason: 'RunsBesideNodes',
              message: `${member.name} is a process of the lab and does not run on a Node`,
            }),
      },
      { type: 'Initialized', status: 'True', lastTransitionTime: before?.startTime ?? now },
      condition('Ready'),
      condition('ContainersReady'),
    ],
    ...(hasAddress ? { hostIP: address, podIP: address, podIPs: [{ ip: address }] } : {}),
    containerStatuses: [{ image: 'kubelab', imageID: '', started: isReady, ...container }],
  };
}

type ProcessStatus = Omit<ContainerStatus, 'name' | 'image' | 'imageID'>;

function containerStatus(
  process: KeptProcess | undefined,
  old: ProcessStatus | undefined,
  now: string,
): ProcessStatus {
  const restartCount = old?.restartCount ?? 0;
  const pid = process?.pid ?? 0;
  const ended = old === undefined ? undefined : endOf(old, process?.lastEnd, now);
  const lastState = ended === undefined ? {} : { terminated: ended };
  if (pid !== 0) {
    const containerID = `kubelab://${pid}`;
    const rest = { ready: process?.state === 'running', restartCount, containerID };
    const startedAt = old?.state?.running?.startedAt;
    if (old?.containerID === containerID && startedAt !== undefined)
      return { ...rest, state: { running: { startedAt } }, lastState: old.lastState ?? {} };
    // The first process that is observed does not count as a restart.
    const count = old?.containerID === undefined ? restartCount : restartCount + 1;
    return { ...rest, restartCount: count, state: { running: { startedAt: now } }, lastState };
  }
  const rest = { ready: false, restartCount, containerID: old?.containerID };
  if (process?.state === 'waiting')
    return {
      ...rest,
      state: { waiting: { reason: 'CrashLoopBackOff', message: process.lastEnd } },
      lastState,
    };
  // The member was already down when it was first observed.
  if (ended === undefined) return { ...rest, state: { waiting: { reason: 'Stopped' } }, lastState };
  return { ...rest, state: { terminated: ended }, lastState: old?.lastState ?? {} };
}

/** Returns the terminated state of the container's last process, or undefined if it has never run. */
function endOf(
  old: ProcessStatus,
  how: string | undefined,
  now: string,
): ContainerStateTerminated | undefined {
  if (old.containerID === undefined) return undefined;
  const known =
    old.state?.terminated ?? (old.state?.waiting === undefined ? undefined : old.lastState?.terminated);
  if (known !== undefined) return known;
  const exitCode = exitCodeOf(how);
  return {
    exitCode,
    reason: exitCode === 0 ? 'Completed' : 'Error',
    startedAt: old.state?.running?.startedAt,
    finishedAt: now,
    containerID: old.containerID,
  };
}

/**
 * Converts `exit 1` or a signal name to an exit code, as a shell does. An exit that was not observed counts
 * as SIGKILL.
 */
function exitCodeOf(how = 'SIGKILL'): number {
  const code = /^exit (\d+)$/.exec(how)?.[1];
  if (code !== undefined) return Number(code);
  return how === 'SIGTERM' ? 143 : 137;
}

/**
 * Reports whether the status has changed enough to be written. Changes that only affect timestamps are
 * ignored.
 */
export function hasStateChanged(before: PodStatus | undefined, status: PodStatus): boolean {
  return stateText(before) !== stateText(status);
}

function stateText(status: PodStatus | undefined): string {
  const [container] = status?.containerStatuses ?? [];
  const { running, waiting, terminated } = container?.state ?? {};
  const state = running !== undefined ? 'running' : (terminated?.finishedAt ?? waiting?.reason);
  return JSON.stringify([
    status?.podIP,
    container?.ready,
    container?.restartCount,
    container?.containerID,
    state,
  ]);
}
