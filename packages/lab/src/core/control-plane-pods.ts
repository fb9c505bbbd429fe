/**
 * Runs the control plane as static pods on control-plane nodes, as kubeadm does: builds the manifests and
 * assigns each member to a node. Each member keeps its address from the plan, which is added to its node as
 * an extra address. Pure.
 */
import { CONTROL_PLANE_ROLE } from '@kubelab/api/node-roles';
import { quantityValue } from '@kubelab/api/quantity';
import { KUBERNETES_VERSION } from '@kubelab/component-base';
import { formatNetwork, networkSize, parseNetwork, splitList } from '@kubelab/component-base/ip';
import { describeLab } from './description.ts';
import { marksOf } from './node-marks.ts';
import {
  findMember,
  type LabPlan,
  LESSON_NODES,
  type MemberKind,
  type MemberPlan,
  membersOf,
} from './plan.ts';
import type { NodeSettings } from './settings.ts';
import { PROGRAM_NAMES } from './upstream.ts';

const COMPONENTS: Readonly<Partial<Record<MemberKind, string>>> = PROGRAM_NAMES;

/** Returns the members that run as static pods on `node`. */
export function hostedBy(plan: Pick<LabPlan, 'members'>, node: string): MemberPlan[] {
  return plan.members.filter(({ host }) => host === node);
}

/**
 * Returns the names of the control-plane nodes. The set is empty unless the control plane runs as static
 * pods.
 */
export function controlPlaneNodes(plan: Pick<LabPlan, 'members'>): Set<string> {
  return new Set(plan.members.flatMap(({ host }) => (host === undefined ? [] : [host])));
}

/** Returns the control-plane role label, and the taint that keeps ordinary pods off control-plane nodes. */
export function controlPlaneSettings(): NodeSettings {
  return { labels: { [CONTROL_PLANE_ROLE]: '' }, taints: [`${CONTROL_PLANE_ROLE}:NoSchedule`] };
}

/** Assigns a member to a node, round-robin. Returns undefined for members that do not run as static pods. */
export function hostOf(kind: MemberKind, index: number, nodes: readonly string[]): string | undefined {
  if (nodes.length === 0 || COMPONENTS[kind] === undefined) return undefined;
  return nodes[(index - 1) % nodes.length];
}

/** The upstream component name for this kind of member. */
export function componentOf(kind: MemberKind): string {
  return COMPONENTS[kind] ?? kind;
}

/**
 * Returns the image name for a control plane pod. The image itself contains no files. The name is kubeadm's,
 * because administrators expect to read and edit it in the manifest. The tag has a suffix, so that other pods
 * still get the real image.
 */
export function memberImage(kind: MemberKind): string {
  const tag = kind === 'etcd' ? '3.5.21-0' : KUBERNETES_VERSION.replace(/\+.*/, '');
  return `registry.k8s.io/${componentOf(kind)}:${tag}-kubelab`;
}

/**
 * Returns the name of a member's static pod. The first member of each kind on a node gets the name that
 * kubeadm uses.
 */
export function manifestName(plan: Pick<LabPlan, 'members'>, member: MemberPlan): string {
  const component = componentOf(member.kind);
  const [first] = hostedBy(plan, member.host ?? '').filter(({ kind }) => kind === member.kind);
  return first === undefined || first.name === member.name ? component : `${component}-${member.index}`;
}

/**
 * Returns every file name that the manifests of these members can have, even if the lab is not migrated yet.
 */
export function possibleManifests(members: readonly string[]): string[] {
  return members.flatMap((name) => {
    const [, kind = '', suffix = ''] = /^(.*)(-\d+)$/.exec(name) ?? [];
    const component = componentOf(kind as MemberKind);
    return [component, component + suffix].flatMap((base) => [`${base}.yaml`, `${base}.json`]);
  });
}

export function manifestFile(plan: Pick<LabPlan, 'members'>, member: MemberPlan): string {
  return `${manifestName(plan, member)}.yaml`;
}

/**
 * Returns a fixed pod CIDR for a control-plane node. The node's container engine starts before an API server
 * could assign one. The range is taken from the end of the cluster CIDR, because other nodes get theirs from
 * the beginning.
 */
export function fixedPodCidr(clusterCidr: string, nodeIndex: number): string {
  const parts = splitList(clusterCidr).flatMap((cidr) => {
    const network = parseNetwork(cidr);
    if (network === undefined) return [];
    const { family, first } = network;
    const part = { family, first, prefixBits: family === 'IPv4' ? 24 : 64 };
    const start = first + networkSize(network) - networkSize(part) * BigInt(nodeIndex);
    return [formatNetwork({ ...part, first: start })];
  });
  return parts.join(',');
}

/**
 * A hostPath volume and its mount. By default, the mount is read-only and uses the same path as on the host.
 */
export interface HostVolume {
  readonly name: string;
  readonly path: string;
  readonly type?: string | undefined;
  readonly mountPath?: string | undefined;
  readonly isWritable?: boolean | undefined;
}

export interface MemberProgram {
  readonly command: readonly string[];
  readonly env: readonly object[];
  /** The container's probes and their port. */
  readonly probes?: object;
  readonly volumes: readonly HostVolume[];
}

/** The resource requests of kubeadm's pods, by container. */
export const KUBEADM_REQUESTS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  etcd: { cpu: '100m', memory: '100Mi' },
  'kube-apiserver': { cpu: '250m' },
  'kube-controller-manager': { cpu: '200m' },
  'kube-scheduler': { cpu: '100m' },
  coredns: { cpu: '100m', memory: '70Mi' },
};

/** kubeadm requires two CPUs. On a smaller node, its requests would leave too little for other pods. */
function hasKubeadmRequests(plan: LabPlan, node: string): boolean {
  const cpus = quantityValue(findMember(plan, node)?.node?.cpu ?? plan.nodeCpu) ?? 0;
  return describeLab(plan).hasKubeadmConventions && cpus >= 2;
}

/**
 * If the control plane runs outside the nodes, returns the nodes on which kubeadm would run it. The pods that
 * represent it are bound to them, so that their requests take up the same room.
 */
export function nominalHosts(plan: LabPlan): string[] {
  if (controlPlaneNodes(plan).size > 0) return [];
  return membersOf(plan, 'node')
    .filter((node) => CONTROL_PLANE_ROLE in (marksOf(plan, node).labels ?? {}))
    .map(({ name }) => name)
    .filter((name) => hasKubeadmRequests(plan, name));
}

/**
 * Returns the CPU request of a control-plane pod that does not get kubeadm's. The default is larger, so that
 * components can renew their Leases in time on a busy machine.
 *
 * The much smaller requests of Killercoda's clusters are used in two cases: in lessons, whose scripts may
 * expect those values, and when the defaults would add up to more than half of the node's CPU.
 */
export function cpuRequest(plan: LabPlan, member: MemberPlan): string {
  const { host = '' } = member;
  const usualMillis = ({ kind }: MemberPlan) => (kind === 'etcd' || kind === 'apiserver' ? 500 : 250);
  const totalMillis = hostedBy(plan, host).reduce((sum, each) => sum + usualMillis(each), 0);
  const nodeMillis = 1000 * (quantityValue(findMember(plan, host)?.node?.cpu ?? plan.nodeCpu) ?? 0);
  if (host !== LESSON_NODES[0] && totalMillis <= nodeMillis / 2) return `${usualMillis(member)}m`;
  return member.kind === 'apiserver' ? '50m' : '25m';
}

export function memberManifest(plan: LabPlan, member: MemberPlan, program: MemberProgram): object {
  const component = componentOf(member.kind);
  const requests = hasKubeadmRequests(plan, member.host ?? '')
    ? KUBEADM_REQUESTS[component]
    : { cpu: cpuRequest(plan, member) };
  const volumes = program.volumes.map(({ name, path, type }) => ({ name, hostPath: { path, type } }));
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: manifestName(plan, member),
      namespace: 'kube-system',
      labels: { component, tier: 'control-plane' },
      annotations: { 'kubelab.dev/member': member.name },
    },
    spec: {
      hostNetwork: true,
      priority: 2_000_001_000,
      priorityClassName: 'system-node-critical',
      // This leaves etcd enough time to transfer its leadership when it shuts down.
      terminationGracePeriodSeconds: 15,
      containers: [
        {
          name: component,
          image: memberImage(member.kind),
          imagePullPolicy: 'IfNotPresent',
          command: program.command,
          env: program.env,
          ...program.probes,
          resources: { requests },
          volumeMounts: program.volumes.map(({ name, path, mountPath = path, isWritable = false }) => ({
            name,
            mountPath,
            readOnly: !isWritable,
          })),
        },
      ],
      volumes,
    },
  };
}

/** Returns the number of control-plane nodes that a lab needs to run its control plane as pods. */
export function controlPlaneCount(request: { readonly etcd: number; readonly apiservers: number }): number {
  return Math.max(request.etcd, request.apiservers);
}

/** Returns the number of worker nodes, which is what `--nodes` specifies. */
export function workerCount(plan: Pick<LabPlan, 'members'>): number {
  return plan.members.filter(({ kind }) => kind === 'node').length - controlPlaneNodes(plan).size;
}
