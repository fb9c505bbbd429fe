/** Creates and extends a lab's plan. Free ports and subnets are passed in. Pure. */
import { UsageError } from '@kubelab/component-base';
import { DEFAULT_CLUSTER_DOMAIN } from '@kubelab/component-base/default-networks';
import { splitList } from '@kubelab/component-base/ip';
import { chooseAddonPods } from './addon-pods.ts';
import { hasAddon } from './built-in-addons.ts';
import { controlPlaneCount, controlPlaneNodes, controlPlaneSettings, hostOf } from './control-plane-pods.ts';
import { definedFields } from './defined-fields.ts';
import { describeLab } from './description.ts';
import { labNetworks, withRoomFor } from './ip-family.ts';
import { nextNodeName } from './node-names.ts';
import {
  hostAddress,
  type LabBasics,
  type LabPlan,
  MEMBER_KINDS,
  type MemberKind,
  type MemberPlan,
  membersOf,
  NODES_MAX,
  nthAddress,
} from './plan.ts';
import { withTunnel } from './publishing.ts';
import type { KubeletArgs, NodeSettings, RequestSettings } from './settings.ts';
import { sharedProcessOf } from './shared-processes.ts';
import { isChangeable, pickSettings, type Setting } from './up-settings.ts';
import { isUpstream, type PartChoices } from './upstream.ts';

export interface LabRequest extends LabBasics, Omit<RequestSettings, keyof LabBasics> {
  readonly nodes: number;
  readonly etcd: number;
  readonly apiservers: number;
  /** The settings of `node-1`, `node-2` and so on. The list may be shorter than the number of nodes. */
  readonly nodeSettings?: readonly NodeSettings[] | undefined;
  /**
   * Whether the control plane runs as static pods on dedicated nodes. If so, `nodes` is the number of worker
   * nodes.
   */
  readonly controlPlanePods?: boolean | undefined;
  /**
   * The settings of the nodes that run the control plane, in order. They replace the default label and taint.
   */
  readonly controlPlaneSettings?: readonly NodeSettings[] | undefined;
  /**
   * Selects upstream programs, an external etcd and extra flags. If absent, an existing lab keeps its current
   * settings.
   */
  readonly parts?: PartChoices | undefined;
  /** True for a temporary lab, which takes no well-known ports. */
  readonly isForTests?: boolean | undefined;
  readonly isForLessons?: boolean | undefined;
}

/** Provides free ports and networks on this machine. No two calls return the same value. */
export interface Allocator {
  port(): number;
  /** Returns a free port for the API, preferring the default port. */
  apiPort(): number;
  /** A free port for the dashboard. */
  pagePort(): number;
  /** A free port for the lab's registry. Without this method the lab has no registry. */
  registryPort?(): number;
  /** Returns free HTTP and HTTPS ports for Ingresses. */
  webPorts(): { readonly web: number; readonly webTls: number };
  /** Returns an N such that `10.89.N.0/24` is not used by another lab or by a route. */
  subnet(): number;
}

const PORTS: Readonly<Record<MemberKind, Readonly<Record<string, number>>>> = {
  etcd: { client: 2379, peer: 2380 },
  apiserver: { rest: 6443, grpc: 6444 },
  lb: { rest: 6443, web: 80, webTls: 443, metrics: 9101 },
  images: { https: 5443, registry: 5000, metrics: 9102 },
  node: { kubelet: 10250 },
  scheduler: { https: 10259 },
  'controller-manager': { https: 10257 },
  addons: { https: 10257 },
  dashboard: { http: 6480, metrics: 9103 },
};

/**
 * The last octet of the address at which each member kind's IP range starts. The range for nodes comes last,
 * because there may be many nodes.
 */
const ADDRESS_BASE: Readonly<Record<MemberKind, number>> = {
  etcd: 10,
  apiserver: 20,
  lb: 30,
  images: 31,
  scheduler: 40,
  'controller-manager': 50,
  dashboard: 60,
  addons: 70,
  node: 100,
};

export function planLab(request: LabRequest, allocate: Allocator): LabPlan {
  const { clusterCidr, serviceCidr } = labNetworks(request.ipFamily ?? 'ipv4', request.network);
  const isFixed = (setting: Setting, value: unknown) =>
    !isChangeable(setting) && !setting.isCompound && !setting.hasNoField && value !== setting.default;
  const empty: LabPlan = {
    ...(pickSettings(request, isFixed) as Partial<LabPlan>),
    name: request.name,
    ...(request.kindCluster === undefined ? {} : { kindCluster: request.kindCluster }),
    ...(request.isOnKindNetwork === true ? { isOnKindNetwork: true } : {}),
    ...(request.kindAddons === undefined ? {} : { kindAddons: request.kindAddons }),
    driver: request.driver,
    timings: request.timings,
    memberCidr: `10.89.${request.driver === 'hollow' ? 0 : allocate.subnet()}.0/24`,
    clusterCidr,
    serviceCidr,
    dnsIp: splitList(serviceCidr)
      .map((cidr) => nthAddress(cidr, 10))
      .join(','),
    clusterDomain: request.network?.dnsDomain ?? DEFAULT_CLUSTER_DOMAIN,
    nodeCpu: request.nodeCpu,
    nodeMemory: request.nodeMemory,
    ...(request.controlPlanePods === true ? { layout: 'kubeadm' } : {}),
    runtime: request.runtime ?? 'docker',
    isForLessons: request.isForLessons === true,
    ...chooseAddonPods(request),
    members: [],
  };
  return extendPlan(empty, request, allocate);
}

/**
 * Adds the requested members to a plan. PLAN-1: an existing member keeps its name, address and ports. This
 * never changes etcd's membership, which would need a Raft configuration change.
 */
export function extendPlan(plan: LabPlan, request: LabRequest, allocate: Allocator): LabPlan {
  const isNew = plan.members.length === 0;
  const hosts = hostCount(request, isNew ? undefined : plan);
  const newNodes = planNodes(plan, request, hosts);
  const hostNames = isNew
    ? Array.from({ length: hosts }, (_, at) => newNodes.get(at + 1)?.name ?? `node-${at + 1}`)
    : [...controlPlaneNodes(plan)];
  const parts = request.parts ?? plan;
  // One standby is enough for a failover, but exercises expect kubeadm's manifests on every control-plane
  // node.
  const elected = plan.init === 'systemd' && hosts > 0 ? request.apiservers : Math.min(2, request.apiservers);
  const wanted: Readonly<Record<MemberKind, number>> = {
    etcd: isNew && parts.store === undefined ? request.etcd : countOf(plan, 'etcd'),
    apiserver: request.apiservers,
    lb: 1,
    images: request.driver === 'hollow' ? 0 : 1,
    scheduler: elected,
    'controller-manager': elected,
    addons: isUpstream(parts, 'controller-manager') ? 1 : 0,
    node: hosts + request.nodes,
    dashboard: 1,
  };
  // In a large lab, give nodes fixed pod CIDRs. A node is then Ready as soon as it registers, which halves
  // its API writes. Only do this in a new lab, where no pod CIDR is in use yet.
  const fixesPodCidrs = isNew && request.nodes > NODES_MAX && request.network === undefined;
  const added = MEMBER_KINDS.flatMap((kind) => {
    const have = countOf(plan, kind);
    const missing = Math.max(0, wanted[kind] - have);
    return freeIndexes(plan, kind, missing).map((index) => {
      const alone = planMember(plan, kind, index, allocate);
      const process = sharedProcessOf(request, kind, index);
      const member = process === undefined ? alone : { ...alone, process };
      const host = hostOf(kind, index, hostNames);
      if (host !== undefined) return { ...member, host };
      if (kind !== 'node') return member;
      const node = withFreePorts(newNodes.get(index), allocate);
      const placed = fixesPodCidrs ? { ...member, hasFixedPodCidr: true } : member;
      return node === undefined ? placed : { ...placed, name: node.name ?? placed.name, node };
    });
  });
  const extended = {
    ...plan,
    clusterCidr: withRoomFor(wanted.node, plan.clusterCidr),
    ...(pickSettings(request, isChangeable) as Partial<LabPlan>),
    ...request.parts,
    members: [...plan.members.filter(({ kind }) => kind !== 'addons' || wanted.addons > 0), ...added],
  };
  return withTunnel(hasAddon(plan, 'ingress') ? extended : withWebPorts(extended, allocate), allocate);
}

/** Publishes the Ingress ports of a lab whose ingress controller has just been turned on. */
function withWebPorts(plan: LabPlan, allocate: Allocator): LabPlan {
  if (!hasAddon(plan, 'ingress')) return plan;

  const members = plan.members.map((member) =>
    member.ports.web !== undefined && member.published.web === undefined
      ? { ...member, published: { ...member.published, ...allocate.webPorts() } }
      : member,
  );
  return { ...plan, members };
}

/**
 * Returns the number of nodes that run the control plane as pods, in an existing lab or else in a new one.
 */
export function hostCount(
  request: Pick<LabRequest, 'controlPlanePods' | 'etcd' | 'apiservers'>,
  current: LabPlan | undefined,
): number {
  if (current === undefined && request.controlPlanePods === true) return controlPlaneCount(request);
  return controlPlaneNodes(current ?? { members: [] }).size;
}

/** Returns the settings that the request gives to the node with this index. */
export function requestedNode(
  request: Pick<LabRequest, 'controlPlaneSettings' | 'nodeSettings'>,
  hosts: number,
  index: number,
): NodeSettings | undefined {
  return index <= hosts
    ? request.controlPlaneSettings?.[index - 1]
    : request.nodeSettings?.[index - hosts - 1];
}

/**
 * Returns the settings of the nodes to add, by index. Throws a usage error if two nodes would have the same
 * name.
 */
function planNodes(plan: LabPlan, request: LabRequest, hosts: number): Map<number, NodeSettings | undefined> {
  const prefix = request.nodePrefix ?? plan.nodePrefix;
  const indexes = freeIndexes(plan, 'node', hosts + request.nodes - countOf(plan, 'node'));
  const names = new Set(membersOf(plan, 'node').map(({ name }) => name));
  const chosen = indexes.flatMap((index) => requestedNode(request, hosts, index)?.name ?? []);

  const nodes = new Map<number, NodeSettings | undefined>();
  for (const index of indexes) {
    const given = requestedNode(request, hosts, index);
    const isDefaultHost = index <= hosts && given === undefined;
    let node = isDefaultHost ? controlPlaneSettings() : withKubeletArgs(given, request.kubeletExtraArgs);
    if (prefix !== undefined && !isDefaultHost && node?.name === undefined)
      node = { ...node, name: nextNodeName(prefix, [...names, ...chosen], index) };

    const name = node?.name ?? `node-${index}`;
    if (names.has(name)) throw new UsageError(`two nodes would have the name "${name}"`, 'name each node');
    names.add(name);
    nodes.set(index, node);
  }
  return nodes;
}

/**
 * Returns the `count` lowest unused indexes for this kind of member. The index of a removed member is reused.
 */
function freeIndexes(plan: LabPlan, kind: MemberKind, count: number): number[] {
  const taken = new Set(membersOf(plan, kind).map(({ index }) => index));
  const free: number[] = [];
  for (let index = 1; free.length < count; index++) if (!taken.has(index)) free.push(index);
  return free;
}

/** Allocates a free host port for each of the node's published ports whose `hostPort` is 0. */
function withFreePorts(node: NodeSettings | undefined, allocate: Allocator): NodeSettings | undefined {
  const ports = node?.ports?.map((port) =>
    port.hostPort === 0 ? { ...port, hostPort: allocate.port() } : port,
  );
  return ports === undefined ? node : { ...node, ports };
}

/** Adds the lab-wide kubelet flags to a node's settings. The node's own flags take precedence. */
function withKubeletArgs(
  node: NodeSettings | undefined,
  args: KubeletArgs | undefined,
): NodeSettings | undefined {
  return args === undefined ? node : { ...node, kubeletExtraArgs: { ...args, ...node?.kubeletExtraArgs } };
}

/** Plans one member, and allocates free ports for it on this machine. */
export function planMember(plan: LabPlan, kind: MemberKind, index: number, allocate: Allocator): MemberPlan {
  const name = `${kind}-${index}`;
  // Exercises use 6444 as the API server's wrong port, so nothing may listen there.
  const ports =
    kind === 'apiserver' && plan.init === 'systemd' ? { ...PORTS[kind], grpc: 16_444 } : PORTS[kind];
  if (kind === 'dashboard' && plan.driver !== 'docker') return planLocalDashboard(plan, name, allocate);
  switch (plan.driver) {
    case 'hollow': {
      // The load balancer gets no Ingress ports, because hollow nodes do not serve Ingresses.
      const own =
        kind === 'lb'
          ? { rest: allocate.apiPort(), metrics: allocate.port() }
          : Object.fromEntries(Object.keys(ports).map((port) => [port, allocate.port()]));
      return { name, kind, index, address: '127.0.0.1', ports: own, published: own };
    }
    case 'netns': {
      const published = publishedPorts(plan, kind, allocate);
      return { name, kind, index, address: hostAddress(plan, ADDRESS_BASE[kind] + index), ports, published };
    }
    case 'docker': {
      const published = publishedPorts(plan, kind, allocate);
      if (kind === 'etcd') published.client = allocate.port();
      if (kind === 'dashboard') published.http = allocate.pagePort();
      // In a light lab, the load balancer runs in the API server's container.
      if (kind === 'lb' && plan.light === true)
        return { name, kind, index, ports: { ...ports, rest: 7443 }, published };
      return { name, kind, index, ports, published };
    }
  }
}

/** Allocates the host ports that are forwarded to a member, in a lab with real nodes. */
function publishedPorts(plan: LabPlan, kind: MemberKind, allocate: Allocator): Record<string, number> {
  if (kind === 'lb')
    return { rest: allocate.apiPort(), ...(hasAddon(plan, 'ingress') ? allocate.webPorts() : {}) };
  // The image server also acts as the lab's registry, which is reachable at `localhost:PORT` from the host
  // and from every node.
  if (kind === 'images' && allocate.registryPort !== undefined) return { registry: allocate.registryPort() };
  return {};
}

/**
 * Plans the dashboard as a local process on loopback. The supervisor serves the control service on the port
 * `control`.
 */
function planLocalDashboard(plan: LabPlan, name: string, allocate: Allocator): MemberPlan {
  const ports = { http: allocate.pagePort(), control: allocate.port(), metrics: allocate.port() };
  const address = plan.driver === 'hollow' ? '127.0.0.1' : hostAddress(plan, ADDRESS_BASE.dashboard + 1);
  return { name, kind: 'dashboard', index: 1, address, ports, published: ports };
}

function countOf(plan: LabPlan, kind: MemberKind): number {
  return membersOf(plan, kind).length;
}

/**
 * Returns a copy of the plan with a new name and with ports that are free on this machine. Members keep their
 * names and settings. Pure.
 */
export function relocatePlan(plan: LabPlan, name: string, allocate: Allocator): LabPlan {
  // Drop machine-specific settings. A plan from a backup file must not be able to choose which programs run
  // on this machine, or to point the lab at an external etcd.
  const { insecurePort: _, nameOnMachine: __, upstream: ___, store: ____, ...kept } = plan;
  // Drop the kind fields, so that `kubelab kind` does not delete a lab that it did not create.
  const { kindCluster: _cluster, isOnKindNetwork: _network, ...own } = kept;
  const subnet = describeLab(plan).hasMemberNetwork ? allocate.subnet() : 0;
  const moved: LabPlan = { ...own, name, memberCidr: `10.89.${subnet}.0/24`, members: [] };
  const move = (before: MemberPlan): MemberPlan => {
    const { kind, index, node, published, formerRegistryPorts = [] } = before;
    const member = planMember(moved, kind, index, allocate);
    const former = [...formerRegistryPorts, published.registry ?? []]
      .flat()
      .filter((port) => port !== member.published.registry);
    return {
      ...member,
      ...definedFields(before, ['host', 'process']),
      ...(node === undefined ? {} : { name: node.name ?? member.name, node }),
      ...(former.length === 0 ? {} : { formerRegistryPorts: former }),
    };
  };
  return withTunnel({ ...moved, members: plan.members.map(move) }, allocate);
}

/**
 * Builds a `LabRequest` with the same members and node settings as `plan`. The request is used to reserve the
 * ports that the lab needs.
 */
export function requestOf(plan: LabPlan, name: string): LabRequest {
  return {
    ...plan,
    name,
    insecurePort: undefined,
    nodes: countOf(plan, 'node'),
    etcd: countOf(plan, 'etcd'),
    apiservers: countOf(plan, 'apiserver'),
    nodeSettings: membersOf(plan, 'node').flatMap(({ node }) => (node === undefined ? [] : [node])),
  };
}
