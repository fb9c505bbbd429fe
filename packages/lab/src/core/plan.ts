/**
 * A lab's plan lists its members and their addresses. `planning.ts` creates it, and it is stored in the lab's
 * folder. Pure.
 */
import { oncePer } from '@kubelab/component-base';
import { addressAt, parseNetwork, splitList } from '@kubelab/component-base/ip';
import type { AddonPods } from './addon-pods.ts';
import type { Gap } from './gaps.ts';
import type { KindAddons } from './kind-addons.ts';
import type { DriverName, KeptSettings, NodeRuntime, NodeSettings, Timings } from './settings.ts';
import type { PassedSettings } from './up-settings.ts';
import type { PartChoices } from './upstream.ts';

export type { DriverName, NodeRuntime, Timings } from './settings.ts';

export type MemberKind =
  | 'etcd'
  | 'apiserver'
  | 'lb'
  | 'scheduler'
  | 'controller-manager'
  /** Runs the kubelab-specific controllers in a lab that uses upstream's controller manager. */
  | 'addons'
  | 'images'
  | 'node'
  | 'dashboard';

/** All kinds of members, in the order in which they are started. */
export const MEMBER_KINDS: readonly MemberKind[] = [
  'etcd',
  'apiserver',
  'lb',
  'images',
  'node',
  'controller-manager',
  'addons',
  'scheduler',
  // The dashboard starts last, because no other member waits for it.
  'dashboard',
];

/** The fields that a plan has in common with the request that created it. */
export interface LabBasics extends KeptSettings, KindAddons {
  readonly name: string;
  /** An address other than loopback on which the API is served. */
  readonly listen?: ApiListener | undefined;
  /** The cluster's name, if the lab was created by `kubelab kind`. That command only sees such labs. */
  readonly kindCluster?: string | undefined;
  /**
   * True if the nodes and API servers are also on the Docker network `kind`, and the nodes' containers have
   * kind's names.
   */
  readonly isOnKindNetwork?: boolean | undefined;
  readonly driver: DriverName;
  readonly timings: Timings;
  /** The size of each node, as Kubernetes quantities. */
  readonly nodeCpu: string;
  readonly nodeMemory: string;
}

export interface LabPlan extends LabBasics, PartChoices, AddonPods {
  /**
   * Used instead of `name` to name containers and namespaces. Set if a lab in another home folder already has
   * the same name.
   */
  readonly nameOnMachine?: string | undefined;
  /** True if the nodes are hollow only because no other driver worked when the lab was created. */
  readonly isFallback?: boolean | undefined;
  /** True if the lab was created for lessons, which reset it and run other people's scripts in it. */
  readonly isForLessons: boolean;
  readonly runtime: NodeRuntime;
  /** The kernel features that the machine lacked when the lab was created. */
  readonly gaps?: readonly Gap[] | undefined;
  /** The members' network, `10.89.N.0/24`. Not used by `hollow`. */
  readonly memberCidr: string;
  /** In a dual-stack lab, `clusterCidr`, `serviceCidr` and `dnsIp` each hold two comma-separated values. */
  readonly clusterCidr: string;
  readonly serviceCidr: string;
  readonly dnsIp: string;
  readonly clusterDomain: string;
  /** Set if the control plane runs as static pods, with kubeadm's files. */
  readonly layout?: 'kubeadm' | undefined;
  /** Present if the user installs the CNI plugin. */
  readonly cni?: 'none' | undefined;
  /** Set if systemd runs as PID 1 on each node. */
  readonly init?: 'systemd' | undefined;
  /** Set if this plan describes a single node that has joined another lab. Identifies that lab. */
  readonly joined?: JoinedLab | undefined;
  /** Set for a lab that `docker compose up` created. */
  readonly compose?: ComposeProject | undefined;
  /** Set if the plan was read inside the image server's container, which cannot see the lab's folder. */
  readonly isInContainer?: true | undefined;
  readonly members: readonly MemberPlan[];
}

/** The names of a Compose lab's project, network and containers. */
export interface ComposeProject {
  readonly project: string;
  readonly network: string;
  /** The Compose files that the lab was started with, and its MTU if one of them sets it. */
  readonly files?: readonly string[] | undefined;
  readonly mtu?: number | undefined;
  /** The container name of each member. */
  readonly containers: Readonly<Record<string, string>>;
  /** A hash of the containers that the project had when the plan was stored. */
  readonly stamp?: string | undefined;
}

/** An address on which the load balancer accepts API connections, including from other machines. */
export interface ApiListener {
  /** `0.0.0.0` means all addresses. */
  readonly address: string;
  /** The addresses that clients use. Certificates include all of them, and commands print the first. */
  readonly names: readonly string[];
}

export interface MemberPlan {
  readonly name: string;
  readonly kind: MemberKind;
  /** The member's index among members of the same kind, starting at 1. */
  readonly index: number;
  /** The member's IP address. Absent with the `docker` driver, where members are addressed by host name. */
  readonly address?: string | undefined;
  /** The ports on which the member listens, by name. */
  readonly ports: Readonly<Record<string, number>>;
  /** Ports that are reachable on the host's loopback, by name. */
  readonly published: Readonly<Record<string, number>>;
  /** The node that runs the member as a static pod. Absent if it is a process or a container of its own. */
  readonly host?: string | undefined;
  /**
   * The name of the process that the member shares with other members. Absent if it has a dedicated process.
   */
  readonly process?: string | undefined;
  /**
   * True if the node registers with a pod CIDR derived from its index, instead of waiting for one to be
   * assigned.
   */
  readonly hasFixedPodCidr?: boolean | undefined;
  /**
   * The ports that the lab's registry had before the lab was restored. Existing image names still contain
   * them.
   */
  readonly formerRegistryPorts?: readonly number[] | undefined;
  readonly node?: NodeSettings | undefined;
}

export const NODE_ENVIRONMENT_FIELDS = [
  'runtime',
  'cni',
  'timings',
  'memberCidr',
  'ipFamily',
  'clusterCidr',
  'serviceCidr',
  'dnsIp',
  'clusterDomain',
  'nodeCpu',
  'nodeMemory',
  'featureGates',
  'kindAddons',
  'addons',
  'addonPods',
] as const;

/** The part of a lab's plan that applies to each of its nodes, including nodes on other machines. */
export type NodeEnvironment = Pick<LabPlan, (typeof NODE_ENVIRONMENT_FIELDS)[number]> & PassedSettings;

/**
 * The information that a node needs to join the lab. It is stored in the cluster, readable with a bootstrap
 * token.
 */
export interface JoinInfo extends NodeEnvironment {
  readonly lab: string;
  readonly nameOnMachine?: string | undefined;
  readonly driver: DriverName;
  /** The URL of the API within the members' network, `https://host:port`. */
  readonly internalServer: string;
  /** The URL of the lab's image server, and the address of its registry. */
  readonly images?: string | undefined;
  readonly registryForward?: string | undefined;
}

/** Describes the lab that a node has joined. It is stored in the plan of that node. */
export interface JoinedLab extends JoinInfo {
  /** The URL of the lab's API as the node reaches it, `https://host:port`. */
  readonly server: string;
  /**
   * The VXLAN link to the lab's network. It is set if the node runs containers and is on a different machine
   * from the lab.
   */
  readonly link?: { readonly vni: number; readonly remote: string } | undefined;
}

/** The node names in a lab for lessons. Killercoda's scenarios expect these names. */
export const LESSON_NODES = ['controlplane', 'node01'] as const;

/** The kubeconfig of the kubelet on a node with systemd. */
export const KUBELET_KUBECONFIG = '/etc/kubernetes/kubelet.conf';

/**
 * The maximum number of nodes. It is limited by the address space: all members share one /24 subnet, and each
 * node needs another /24 for its pods.
 */
export const NODES_MAX = 100;

/** Returns the n-th address of a network: `10.96.0.0/16`, 10 → `10.96.0.10`. */
export function nthAddress(cidrs: string, n: number): string {
  const network = parseNetwork(splitList(cidrs)[0] ?? '');
  if (network === undefined) throw new Error(`invalid CIDR "${cidrs}"`);
  return addressAt(network, n);
}

/** Returns the address in the members' network whose last octet is `lastByte`. */
export function hostAddress(plan: Pick<LabPlan, 'memberCidr'>, lastByte: number): string {
  return `${plan.memberCidr.split('.').slice(0, 3).join('.')}.${lastByte}`;
}

/**
 * Cached, because each node's command line depends on the other members, and there may be thousands of nodes.
 */
const byKind = oncePer((members: readonly MemberPlan[]) => Map.groupBy(members, ({ kind }) => kind));

export function membersOf(plan: LabPlan, kind: MemberKind): MemberPlan[] {
  return byKind(plan.members).get(kind)?.slice() ?? [];
}

export function balancerOf(plan: LabPlan): MemberPlan {
  const [balancer] = membersOf(plan, 'lb');
  if (balancer === undefined) throw new Error('the lab has no load balancer');
  return balancer;
}

export function findMember(plan: LabPlan, name: string): MemberPlan | undefined {
  return plan.members.find((member) => member.name === name);
}

/** Returns the base name for the lab's namespaces, cgroups, containers, volumes and kubeconfig context. */
export function machineName({ name, nameOnMachine }: Pick<LabPlan, 'name' | 'nameOnMachine'>): string {
  return nameOnMachine ?? name;
}

/** Returns the `host:port` at which other members reach `member`. */
export function inside(member: MemberPlan, port: string): string {
  return `${member.address ?? member.name}:${member.ports[port]}`;
}

/**
 * Returns the API's `host:port` for users and joining nodes. The `--listen` address is preferred over
 * loopback.
 */
export function apiAddress(plan: LabPlan): string {
  const own = fromHost(plan, balancerOf(plan), 'rest');
  const [name] = plan.listen?.names ?? [];
  return name === undefined ? own : `${name}:${own.split(':').at(-1)}`;
}

/** Returns the `host:port` at which the host reaches `member`. */
export function fromHost(plan: LabPlan, member: MemberPlan, port: string): string {
  const published = member.published[port];
  if (published !== undefined) return `127.0.0.1:${published}`;
  if (member.address === undefined)
    throw new Error(`port ${port} of ${member.name} is not published in lab "${plan.name}"`);
  return inside(member, port);
}

/** The name of the Compose lab, and of its folder beside `docker-compose.yml`. */
export const COMPOSE_LAB = 'lab';
/** The nodes of the Compose lab that only run if the user names them, as in `docker compose up -d node-4`. */
export const EXTRA_NODES: readonly string[] = ['node-4', 'node-5'];

const SMALL_LAB_NODES_MAX = 100;

/**
 * Reports whether a lab has so many nodes that its processes need other heap sizes and another startup order.
 */
export function isLargeLab(members: readonly MemberPlan[]): boolean {
  return (byKind(members).get('node')?.length ?? 0) > SMALL_LAB_NODES_MAX;
}
