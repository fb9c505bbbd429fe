/**
 * Describes a lab: its members, what each of them runs, and its capabilities. The description is derived from
 * the driver and mode fields of the stored plan, which are optional. Other code can then check for a
 * capability instead of a mode. Pure.
 */
import { oncePer, UsageError } from '@kubelab/component-base';
import { composeCommand } from './compose-command.ts';
import type { Gap } from './gaps.ts';
import {
  type DriverName,
  type JoinedLab,
  type LabPlan,
  type MemberPlan,
  membersOf,
  type NodeRuntime,
} from './plan.ts';
import { isUpstream, onlyOwnPart, type Part, upstreamProgram } from './upstream.ts';

/** What a driver provides to every lab that it runs. */
export interface DriverCapabilities {
  /**
   * If true, each node has its own container runtime, images and file system. If false, pods are only
   * simulated.
   */
  readonly hasContainers: boolean;
  /** Pods and Services are reachable: nodes run kube-proxy, DNS and the ingress controller. */
  readonly hasPodNetwork: boolean;
  /** Each member has its own address. Otherwise all members share the machine's loopback interface. */
  readonly hasMemberNetwork: boolean;
  /**
   * Whether the members are connected by a bridge that kubelab manages. Additional nodes that run containers
   * can join this network, even from other machines.
   */
  readonly hasBridge: boolean;
  /**
   * If true, a supervisor process restarts the lab's components and hosts the control service. If false, the
   * container engine restarts them, and the image server hosts the control service.
   */
  readonly hasSupervisor: boolean;
  /** The lab needs the machine's Docker or podman engine, and the members' image. */
  readonly needsEngine: boolean;
  /** Nodes run the programs that are installed on the machine, and not those of an image. */
  readonly usesHostPrograms: boolean;
  /** The members' data is in volumes that only containers can reach. Otherwise it is in the lab's folder. */
  readonly keepsDataInVolumes: boolean;
  /**
   * If true, the driver publishes the members' ports on the host. If false, the members listen on the host's
   * ports directly.
   */
  readonly publishesPorts: boolean;
  /** The load balancer forwards the ports that nodes publish, so it has to restart when they change. */
  readonly balancerForwardsNodePorts: boolean;
}

const DRIVERS: Readonly<Record<DriverName, DriverCapabilities>> = {
  docker: {
    hasContainers: true,
    hasPodNetwork: true,
    hasMemberNetwork: true,
    hasBridge: false,
    hasSupervisor: false,
    needsEngine: true,
    usesHostPrograms: false,
    keepsDataInVolumes: true,
    publishesPorts: true,
    balancerForwardsNodePorts: false,
  },
  netns: {
    hasContainers: true,
    hasPodNetwork: true,
    hasMemberNetwork: true,
    hasBridge: true,
    hasSupervisor: true,
    needsEngine: false,
    usesHostPrograms: true,
    keepsDataInVolumes: false,
    publishesPorts: false,
    balancerForwardsNodePorts: true,
  },
  hollow: {
    hasContainers: false,
    hasPodNetwork: false,
    hasMemberNetwork: false,
    hasBridge: false,
    hasSupervisor: true,
    needsEngine: false,
    usesHostPrograms: false,
    keepsDataInVolumes: false,
    publishesPorts: false,
    balancerForwardsNodePorts: false,
  },
};

/**
 * Returns a driver's capabilities. Used by code that runs before a plan exists, such as the checks in `up`
 * and `doctor`.
 */
export function describeDriver(driver: DriverName): DriverCapabilities {
  return DRIVERS[driver];
}

/**
 * A member's plan, with derived fields that say what it runs. Do not store it in a plan, because the derived
 * fields would be stored too.
 */
export interface MemberDescription extends MemberPlan {
  /** How the member runs. Several members may share one process or container; see the field `process`. */
  readonly runsAs: 'process' | 'container' | 'static-pod';
  /**
   * The path of the upstream program that the member runs, or undefined if it runs kubelab's implementation.
   */
  readonly program: string | undefined;
  /**
   * False if the member shares a container with other members, because the engine can only stop a whole
   * container.
   */
  readonly canStopAlone: boolean;
  /** Whether the member acts as the leader without leader election, and so holds no Lease. */
  readonly leadsUnelected: boolean;
}

export function describeMember(plan: LabPlan, member: MemberPlan): MemberDescription {
  const { kind, host, process } = member;
  const ownUnit = plan.driver === 'docker' ? 'container' : 'process';
  const isElected = kind === 'scheduler' || kind === 'controller-manager';
  return {
    ...member,
    runsAs: host === undefined ? ownUnit : 'static-pod',
    program: upstreamProgram(plan, kind),
    canStopAlone: ownUnit === 'process' || process === undefined,
    // A light lab skips leader election, because its components always have a single replica. With election,
    // lease renewals would be most of an idle lab's work.
    leadsUnelected: plan.light === true && isElected && membersOf(plan, kind).length === 1,
  };
}

/** Capabilities that a command can require with `requireCapability`. */
interface RequiredCapabilities {
  /**
   * Whether the lab has its own API servers and certificate authority. False for a lab folder that only holds
   * a node that joined another lab.
   */
  readonly hasControlPlane: boolean;
  /** Whether the lab supports `save` and `reset`. */
  readonly canBeSaved: boolean;
  readonly canBeBackedUp: boolean;
  /** The API servers record which write caused which, for `trace`. */
  readonly keepsTraces: boolean;
  /** The scheduler keeps the scores of its recent decisions, for `why`. */
  readonly keepsSchedulerDecisions: boolean;
  /** The etcd members serve their Raft logs, for the dashboard. */
  readonly servesRaftLog: boolean;
}

/**
 * What follows from the kind of cluster that a lab imitates. A plan stores only the settings of its preset.
 */
interface PresetCapabilities {
  /** False if the lab starts without one, as a kubeadm cluster does. */
  readonly hasDefaultStorageClass: boolean;
  /** Whether nodes have the labels, and system pods the resource requests, that kubeadm gives them. */
  readonly hasKubeadmConventions: boolean;
  /** Whether `up` installs the tools that exercises for kubeadm use on the nodes. */
  readonly getsNodeTools: boolean;
  /** Whether an unknown node name from a course leads to a hint about `--like`. */
  readonly suggestsPresets: boolean;
  /** Whether `kubelab minikube` finds the lab. The name of its profile is the plan's `context`. */
  readonly isMinikubeProfile: boolean;
}

export interface LabDescription extends DriverCapabilities, PresetCapabilities, RequiredCapabilities {
  readonly members: readonly MemberDescription[];
  /** The kernel features that the nodes lack. */
  readonly gaps: readonly Gap[];
  /**
   * The name of the lab that owns the cluster. It differs from the plan's name if this plan describes a node
   * that joined another lab's cluster.
   */
  readonly cluster: string;
  /** The driver, as `kubelab labs` shows it. */
  readonly label: DriverName | 'compose';
  /** The value of `kubelab node --runtime`. */
  readonly runtime: NodeRuntime | 'hollow';
  /** Whether the nodes use a CRI runtime. If so, `crictl` works and the runtime writes pod logs to files. */
  readonly hasCri: boolean;
  /**
   * True if nodes have a pod network as soon as they start. False if the lab has no pod network, or if the
   * user has to install a CNI plugin.
   */
  readonly hasBuiltInCni: boolean;
  /**
   * Nodes run systemd, journald, sshd and cron. The kubelet and the runtime are units, configured as kubeadm
   * does it.
   */
  readonly hasSystemd: boolean;
  /**
   * True if this process can create and remove the members, their network and their files. False if Compose
   * does this, and in the image server's container. Only existing containers can then be operated.
   */
  readonly managesMembers: boolean;
  /** What `composeCommand` needs to address the lab, if Compose manages it. */
  readonly composeProject: LabPlan['compose'];
  /** etcd starts in the API server's process, so there is no need to wait for it separately. */
  readonly hasEmbeddedEtcd: boolean;
  /** etcd runs outside the lab, which has no etcd members. */
  readonly hasExternalEtcd: boolean;
  /** kubelab can read the data files of the etcd members. */
  readonly canReadEtcdFiles: boolean;
  /** A reset can replace the data files of the etcd members. */
  readonly canRebuildEtcd: boolean;
  /** The API servers have a gRPC port in addition to REST. */
  readonly hasGrpcApi: boolean;
  /**
   * Whether the API servers create the RBAC roles for the lab's members. If not, `kubelab up` creates the
   * roles before it starts those members.
   */
  readonly hasBuiltInRoles: boolean;
  /**
   * Whether pods that are bound to a nonexistent node are kept. This matters because the pods that represent
   * the lab's control plane are bound to such a node, and upstream's pod garbage collector would delete them.
   */
  readonly keepsPodsWithoutNode: boolean;
  /**
   * Whether a Deployment can represent the nodes' DNS servers. Upstream's controller would create pods for
   * it.
   */
  readonly canShowDnsDeployment: boolean;
  /** Whether the API server has the built-in metrics API. */
  readonly canServeMetricsApi: boolean;
  /**
   * How nodes use the host's images, if the lab imitates Docker Desktop (`shared`), minikube (`fallback`) or
   * kind (`pulled`).
   */
  readonly hostImages: 'shared' | 'fallback' | 'pulled' | undefined;
  /** The type of the key that signs service account tokens. An EC key is much faster to generate. */
  readonly tokenKey: 'ec' | 'rsa';
  /**
   * For a node that joined another lab, the addresses of that lab. Undefined for a lab that runs its own
   * control plane.
   */
  readonly remote: Pick<JoinedLab, 'server' | 'images' | 'registryForward'> | undefined;
}

/**
 * Caches each plan's description, because it is needed for each of up to a thousand members. Plans are
 * immutable, so entries never go stale.
 */
export const describeLab = oncePer(resolve);

/** A plan does not record its preset, but each of these presets has its own provisioner. */
const HOST_IMAGES: Readonly<Record<string, LabDescription['hostImages']>> = {
  'docker.io/hostpath': 'shared',
  'k8s.io/minikube-hostpath': 'fallback',
};

function resolve(plan: LabPlan): LabDescription {
  const driver = DRIVERS[plan.driver];
  const members = plan.members.map((member) => describeMember(plan, member));
  const isOwn = (part: Part) => !isUpstream(plan, part);
  const hasControlPlane = plan.joined === undefined;
  const managesMembers = plan.compose === undefined && plan.isInContainer !== true;
  const canReadEtcdFiles = plan.store === undefined && isOwn('etcd');
  const etcd = members.filter(({ kind }) => kind === 'etcd');
  return {
    ...driver,
    ...presetCapabilities(plan),
    members,
    gaps: plan.gaps ?? [],
    cluster: plan.joined?.lab ?? plan.name,
    label: plan.compose === undefined ? plan.driver : 'compose',
    runtime: driver.hasContainers ? plan.runtime : 'hollow',
    hasCri: driver.hasContainers && plan.runtime !== 'docker',
    hasBuiltInCni: driver.hasPodNetwork && plan.cni !== 'none',
    hasSystemd: plan.init === 'systemd',
    hasControlPlane,
    managesMembers,
    composeProject: plan.compose,
    canBeSaved: hasControlPlane && isOwn('apiserver'),
    canBeBackedUp: managesMembers && plan.upstream === undefined && plan.store === undefined,
    keepsTraces: isOwn('apiserver'),
    canServeMetricsApi: isOwn('apiserver'),
    keepsSchedulerDecisions: isOwn('scheduler'),
    servesRaftLog: isOwn('etcd'),
    hasEmbeddedEtcd: plan.light === true,
    hasExternalEtcd: plan.store !== undefined,
    canReadEtcdFiles,
    canRebuildEtcd:
      canReadEtcdFiles && etcd.length > 0 && etcd.every(({ runsAs }) => runsAs !== 'static-pod'),
    hasGrpcApi: isOwn('apiserver'),
    hasBuiltInRoles: isOwn('apiserver'),
    canShowDnsDeployment: isOwn('controller-manager'),
    keepsPodsWithoutNode: isOwn('controller-manager'),
    hostImages: plan.kindCluster !== undefined ? 'pulled' : HOST_IMAGES[plan.storageProvisioner ?? ''],
    tokenKey: plan.light === true ? 'ec' : 'rsa',
    remote: plan.joined,
  };
}

function presetCapabilities(plan: LabPlan): PresetCapabilities {
  const { init, storageProvisioner, context } = plan;
  const isLikeKubeadm = init === 'systemd';
  return {
    hasDefaultStorageClass: !isLikeKubeadm || storageProvisioner !== undefined,
    hasKubeadmConventions: plan.conventions === 'kubeadm',
    getsNodeTools: isLikeKubeadm,
    suggestsPresets: !isLikeKubeadm,
    isMinikubeProfile: storageProvisioner === 'k8s.io/minikube-hostpath' && context !== undefined,
  };
}

/**
 * Throws a `UsageError` with the reason if the lab lacks the capability. `hint` replaces the default hint.
 */
export function requireCapability(
  plan: LabPlan,
  capability: keyof RequiredCapabilities,
  hint?: string,
): void {
  if (describeLab(plan)[capability]) return;
  const [message, usualHint] = reasonFor(plan, capability);
  throw new UsageError(message, hint ?? usualHint);
}

/**
 * Throws a usage error if the lab's containers are managed by Docker Compose. The `instead` callback receives
 * the lab's `docker compose` command prefix, and returns the hint for the error.
 */
export function requireManagedMembers(
  plan: LabPlan,
  what: string,
  instead: (compose: string) => string,
): void {
  if (!describeLab(plan).managesMembers)
    throw new UsageError(managedByCompose(what), instead(composeCommand(plan.compose)));
}

function managedByCompose(what: string): string {
  return `the lab in this folder is managed by Compose, so kubelab cannot ${what}`;
}

const USE_EXPORT = 'use "kubelab export" to write its objects as manifests';

function reasonFor(plan: LabPlan, capability: keyof RequiredCapabilities): [message: string, hint?: string] {
  const { cluster, hasControlPlane, managesMembers } = describeLab(plan);
  const isNode = `${plan.name} is a node of lab "${cluster}"`;
  switch (capability) {
    case 'hasControlPlane':
      return [isNode, 'run the command in that lab'];
    case 'canBeSaved':
      return hasControlPlane
        ? [
            `a reset has to read pods and nodes, and the kube-apiserver of lab "${plan.name}" stores them in protobuf`,
          ]
        : [isNode, 'save or reset that lab instead'];
    case 'canBeBackedUp':
      if (!managesMembers) return [managedByCompose('back it up'), USE_EXPORT];
      return [
        `only labs that run kubelab's own components can be backed up, and lab "${plan.name}" uses external ones`,
        `${USE_EXPORT}, or "etcdctl snapshot save" to back up etcd`,
      ];
    case 'keepsTraces':
      return [onlyOwnPart(plan, 'apiserver', 'API server keeps traces')];
    case 'keepsSchedulerDecisions':
      return [onlyOwnPart(plan, 'scheduler', 'scheduler keeps a table of its decisions')];
    case 'servesRaftLog':
      return [onlyOwnPart(plan, 'etcd', 'etcd shows its log')];
  }
}
