/**
 * The control plane as static pods of control-plane nodes, as kubeadm sets it up: the manifests, and the node of each member. Each member
 * keeps the address that the plan gives it, and its node has that address in addition to its own. Pure.
 */
import { quantityValue } from '@kubelab/api/quantity';
import { KUBERNETES_VERSION } from '@kubelab/component-base';
import { formatNetwork, networkSize, parseNetwork, splitList } from '@kubelab/component-base/ip';
import { findMember, type LabPlan, LESSON_NODES, type MemberKind, type MemberPlan } from './plan.ts';
import type { NodeSettings } from './settings.ts';
import { PROGRAM_NAMES } from './upstream.ts';

const CONTROL_PLANE_ROLE = 'node-role.kubernetes.io/control-plane';
/** The image is empty, because programs and libraries are mounted from the machine. */
export const MEMBER_IMAGE = 'kubelab/member:1';

const COMPONENTS: Readonly<Partial<Record<MemberKind, string>>> = PROGRAM_NAMES;

/** The members that run as pods of this node. */
export function hostedBy(plan: Pick<LabPlan, 'members'>, node: string): MemberPlan[] {
  return plan.members.filter(({ host }) => host === node);
}

/** The nodes that run the control plane. Empty unless it runs as static pods. */
export function controlPlaneNodes(plan: Pick<LabPlan, 'members'>): Set<string> {
  return new Set(plan.members.flatMap(({ host }) => (host === undefined ? [] : [host])));
}

/** The role label and the taint of control-plane nodes, which keeps ordinary pods away. */
export function controlPlaneSettings(): NodeSettings {
  return { labels: { [CONTROL_PLANE_ROLE]: '' }, taints: [`${CONTROL_PLANE_ROLE}:NoSchedule`] };
}

/** The node that a member runs on. Members are spread over the nodes in turn. Undefined for members that remain processes. */
export function hostOf(kind: MemberKind, index: number, nodes: readonly string[]): string | undefined {
  if (nodes.length === 0 || COMPONENTS[kind] === undefined) return undefined;
  return nodes[(index - 1) % nodes.length];
}

/** The upstream component name for this kind of member. */
export function componentOf(kind: MemberKind): string {
  return COMPONENTS[kind] ?? kind;
}

/**
 * Returns the image of a control-plane pod. With kubeadm's layout, it is named and tagged after the component, because administrators
 * expect to read and edit that name. The image itself is empty.
 */
export function memberImage({ layout }: Pick<LabPlan, 'layout'>, kind: MemberKind): string {
  const tag = kind === 'etcd' ? '3.5.21-0' : KUBERNETES_VERSION.replace(/\+.*/, '');
  return layout === 'kubeadm' ? `localhost/${componentOf(kind)}:${tag}` : MEMBER_IMAGE;
}

/** The name of a member's static pod. The first member of its kind on a node has the same name as with kubeadm. */
export function manifestName(plan: Pick<LabPlan, 'members'>, member: MemberPlan): string {
  const component = componentOf(member.kind);
  const [first] = hostedBy(plan, member.host ?? '').filter(({ kind }) => kind === member.kind);
  return first === undefined || first.name === member.name ? component : `${component}-${member.index}`;
}

export function manifestFile(plan: Pick<LabPlan, 'members' | 'layout'>, member: MemberPlan): string {
  return `${manifestName(plan, member)}.${plan.layout === 'kubeadm' ? 'yaml' : 'json'}`;
}

/**
 * The pod CIDR of a control-plane node, whose engine starts before an API server could assign one. It is taken from the end of the
 * cluster's range, because other nodes get theirs from the beginning.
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

/** A hostPath volume and its mount, which by default is read-only and has the same path. */
export interface HostVolume {
  readonly name: string;
  readonly path: string;
  readonly type?: string | undefined;
  readonly mountPath?: string | undefined;
  readonly isWritable?: boolean | undefined;
}

export interface MemberProgram {
  readonly command: readonly string[];
  readonly env?: readonly object[] | undefined;
  readonly volumes: readonly HostVolume[];
}

/**
 * Returns the CPU request of a control-plane pod. The default is larger than kubeadm's, so that components keep their leases on a busy
 * machine. Killercoda's much smaller requests are used in two cases: in lessons, whose scripts may expect them, and if the defaults would
 * take more than half of the node's CPU.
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
          image: memberImage(plan, member.kind),
          imagePullPolicy: 'IfNotPresent',
          command: program.command,
          ...(program.env === undefined ? {} : { env: program.env }),
          resources: { requests: { cpu: cpuRequest(plan, member) } },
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

/** The number of control-plane nodes in a lab whose control plane runs as pods. */
export function controlPlaneCount(request: { readonly etcd: number; readonly apiservers: number }): number {
  return Math.max(request.etcd, request.apiservers);
}

/** The number of nodes for ordinary pods, as counted by `--nodes`. */
export function workerCount(plan: Pick<LabPlan, 'members'>): number {
  return plan.members.filter(({ kind }) => kind === 'node').length - controlPlaneNodes(plan).size;
}
