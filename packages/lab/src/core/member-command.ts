import { ipFamilyOf, splitList } from '@kubelab/component-base/ip';
import { hasKubeadmObjects } from './addon-pods.ts';
import { hasAddon } from './built-in-addons.ts';
import { extraArgsOf } from './component-files.ts';
import { fixedPodCidr, hostedBy } from './control-plane-pods.ts';
import { describeLab, describeMember } from './description.ts';
import { hasIpv6, memberAddresses, memberIpv6, nodeIps } from './ip-family.ts';
import { hasKindObjects } from './kind-addons.ts';
import {
  fromHost,
  hostAddress,
  inside,
  isLargeLab,
  type LabPlan,
  type MemberPlan,
  membersOf,
  NODES_MAX,
} from './plan.ts';
import { clocksOf, clocksOfLab } from './timings.ts';
import { type Component, type PassedSettings, settingsFor } from './up-settings.ts';
import { isPart, withArgs } from './upstream.ts';
import { upstreamFlags } from './upstream-flags.ts';

/** The folders in which a member finds its files. */
export interface MemberPaths {
  /** The member's certificates and kubeconfigs: `pki/…`, `*.conf`. */
  readonly config: string;
  /** Data that has to survive a restart. */
  readonly data: string;
  /** The image cache. Only the image server uses it. */
  readonly imageCache?: string;
}

/**
 * The value of etcd's `--max-txn-ops`. A Service claims and releases one key per node port in a single
 * transaction, so the default of 128 would limit its number of ports.
 */
const TXN_OPS_MAX = 4096;

/**
 * The controllers that `addons-1` runs: DNS, storage, load balancers, the Gateway API, and serving
 * certificates for joining nodes.
 */
const ADDONS = [
  'cluster-dns-controller',
  'storage-class-installer',
  'persistentvolume-binder-controller',
  'service-lb-controller',
  'gateway-api-installer',
  'certificatesigningrequest-approving-controller',
];

/**
 * Returns the arguments of `kubelab` that start a member. They use upstream's flags and are the same for
 * every driver. If the member runs an upstream program, the first element is that program's path. Pure.
 */
export function memberCommand(plan: LabPlan, member: MemberPlan, paths: MemberPaths): string[] {
  const words = ownCommand(plan, member, paths);
  const { kind } = member;
  if (!isPart(kind)) return words;
  const { program } = describeMember(plan, member);
  const all = program === undefined ? words : [program, ...upstreamFlags(plan, kind, words.slice(1), paths)];
  return withArgs(all, extraArgsOf(plan, member, paths));
}

function ownCommand(plan: LabPlan, member: MemberPlan, paths: MemberPaths): string[] {
  switch (member.kind) {
    case 'etcd':
      return ['etcd-lite', ...etcdFlags(plan, member, paths)];
    case 'apiserver':
      return ['apiserver', ...apiserverFlags(plan, member, paths)];
    case 'lb':
      return ['lb', ...lbFlags(plan, member, paths)];
    case 'scheduler':
      return ['scheduler', ...schedulerFlags(plan, member, paths)];
    case 'controller-manager':
      return ['controller-manager', ...controllerManagerFlags(plan, member, paths)];
    case 'addons':
      return ['controller-manager', ...addonsFlags(plan, member, paths)];
    case 'images':
      return ['images', ...imagesFlags(plan, member, paths)];
    case 'node':
      return ['node', ...nodeFlags(plan, member, paths)];
    case 'dashboard':
      return ['dashboard', ...dashboardFlags(plan, member, paths)];
  }
}

/** Returns the API servers' URLs, separated by commas. */
export function masters(plan: LabPlan): string {
  const { remote, hasGrpcApi } = describeLab(plan);
  if (remote !== undefined) return remote.server;
  return hasGrpcApi ? apiServers(plan, 'grpc', 'grpcs://') : apiServers(plan, 'rest', 'https://');
}

function etcdFlags(plan: LabPlan, member: MemberPlan, paths: MemberPaths): string[] {
  const clocks = clocksOfLab(plan);
  const pki = `${paths.config}/pki`;
  const cluster = membersOf(plan, 'etcd').map((peer) => `${peer.name}=https://${inside(peer, 'peer')}`);
  return flagList({
    name: member.name,
    'data-dir': paths.data,
    'listen-client-urls': `https://${listenHost(member)}:${member.ports.client}`,
    'advertise-client-urls': `https://${inside(member, 'client')}`,
    'listen-peer-urls': `https://${listenHost(member)}:${member.ports.peer}`,
    'initial-advertise-peer-urls': `https://${inside(member, 'peer')}`,
    'initial-cluster': cluster.join(','),
    'initial-cluster-token': plan.name,
    'heartbeat-interval': clocks.storeHeartbeatMs,
    'election-timeout': clocks.storeElectionMs,
    'max-txn-ops': TXN_OPS_MAX,
    'cert-file': `${pki}/server.crt`,
    'key-file': `${pki}/server.key`,
    'trusted-ca-file': `${pki}/ca.crt`,
    'client-cert-auth': true,
    'peer-cert-file': `${pki}/peer.crt`,
    'peer-key-file': `${pki}/peer.key`,
    'peer-trusted-ca-file': `${pki}/ca.crt`,
    'peer-client-cert-auth': true,
    ...passedTo('etcd', plan),
  });
}

function apiserverFlags(plan: LabPlan, member: MemberPlan, paths: MemberPaths): string[] {
  const clocks = clocksOfLab(plan);
  const pki = `${paths.config}/pki`;
  const store = plan.store ?? {
    urls: membersOf(plan, 'etcd').map((etcd) => `https://${inside(etcd, 'client')}`),
    caFile: `${pki}/etcd-ca.crt`,
    certFile: `${pki}/apiserver-etcd-client.crt`,
    keyFile: `${pki}/apiserver-etcd-client.key`,
  };
  const issuer = `https://kubernetes.default.svc.${plan.clusterDomain}`;
  return flagList({
    // Pods of an IPv6 cluster reach the API by IPv6.
    'bind-address': plan.ipFamily === 'ipv6' ? addressesOf(plan, member) : listenHost(member),
    'advertise-address': nodeIps(plan, member)?.split(',')[0],
    'secure-port': member.ports.rest,
    'grpc-port': member.ports.grpc,
    'etcd-servers': store.urls.join(','),
    'etcd-cafile': store.caFile,
    'etcd-certfile': store.certFile,
    'etcd-keyfile': store.keyFile,
    // A large lab gets upstream's number of seats. With fewer, its writes wait in queues and reach etcd in
    // smaller batches, which costs more CPU time for each write.
    ...(isLargeLab(plan.members) && { 'max-requests-inflight': 400, 'max-mutating-requests-inflight': 200 }),
    ...passedTo('apiserver', plan),
    'client-ca-file': `${pki}/ca.crt`,
    'tls-cert-file': `${pki}/apiserver.crt`,
    'tls-private-key-file': `${pki}/apiserver.key`,
    'service-cluster-ip-range': plan.serviceCidr,
    'service-account-issuer': issuer,
    // If the container engine assigns the API server's address, that address is not in the serving
    // certificate. In that case, base the JWKS URI on the issuer URL.
    'service-account-jwks-uri': member.address === undefined ? `${issuer}/openid/v1/jwks` : undefined,
    'service-account-key-file': `${pki}/sa.pub`,
    'service-account-signing-key-file': `${pki}/sa.key`,
    'kubelet-certificate-authority': `${pki}/ca.crt`,
    'kubelet-client-certificate': `${pki}/apiserver-kubelet-client.crt`,
    'kubelet-client-key': `${pki}/apiserver-kubelet-client.key`,
    'member-logs-endpoint': controlUrl(plan, membersOf(plan, 'dashboard')[0]),
    'proxy-client-cert-file': `${pki}/front-proxy-client.crt`,
    'proxy-client-key-file': `${pki}/front-proxy-client.key`,
    'requestheader-client-ca-file': `${pki}/front-proxy-ca.crt`,
    'requestheader-allowed-names': 'front-proxy-client',
    'default-not-ready-toleration-seconds': clocks.notReadyToleration,
    'default-unreachable-toleration-seconds': clocks.unreachableToleration,
    'built-in-metrics-api': hasAddon(plan, 'metrics') ? undefined : false,
    'runtime-config': plan.runtimeConfig?.join(','),
    ...gates(plan),
  });
}

/** Returns the flags for a member's metrics endpoint. */
function metricsPort(plan: LabPlan, member: MemberPlan): Readonly<Record<string, string | undefined>> {
  return {
    'metrics-bind-address': `${listenHost(member)}:${member.ports.metrics}`,
    'metrics-access-servers': apiServers(plan, 'rest', 'https://'),
  };
}

function lbFlags(plan: LabPlan, member: MemberPlan, { config }: MemberPaths): string[] {
  // A load balancer that runs as a plain process listens directly on the port that the kubeconfig names. If
  // it runs in a container, the container engine publishes that port instead.
  const listen = new Set([`${listenHost(member)}:${member.ports.rest}`]);
  const { publishesPorts, balancerForwardsNodePorts } = describeLab(plan);
  if (!publishesPorts) {
    const port = member.published.rest;
    const addresses = apiAddresses(plan, port);
    if (!addresses.includes('0.0.0.0')) listen.add(fromHost(plan, member, 'rest'));
    else for (const each of listen) if (each.endsWith(`:${port}`)) listen.delete(each);
    for (const address of addresses) listen.add(`${address}:${port}`);
  }
  const nodePorts = balancerForwardsNodePorts ? nodePortForwards(plan) : [];
  const forward = [...ingressForwards(plan, member), ...nodePorts];
  return flagList({
    listen: [...listen].join(','),
    backends: apiServers(plan, 'rest'),
    forward: forward.length === 0 ? undefined : forward.join(','),
    ...metricsPort(plan, member),
    'pki-dir': `${config}/pki`,
  });
}

/**
 * Returns the addresses that the load balancer listens on, which is normally just the `--listen` address. A
 * listener on 0.0.0.0 would conflict with another component that uses the same port, so in that case the
 * host's individual addresses are returned instead.
 */
function apiAddresses({ listen, members }: LabPlan, port: number | undefined): readonly string[] {
  if (listen === undefined) return [];
  const others = members.filter(({ kind, host }) => kind !== 'lb' && kind !== 'node' && host === undefined);
  const isTaken = others.some(({ ports }) => Object.values(ports).some((each) => each === port));
  return listen.address === '0.0.0.0' && isTaken ? listen.names : [listen.address];
}

/** Returns the load balancer's forwarding rules from its Ingress ports, if it publishes any, to all nodes. */
function ingressForwards(plan: LabPlan, balancer: MemberPlan): string[] {
  const nodes = membersOf(plan, 'node');
  return (['web', 'webTls'] as const).flatMap((port) => {
    const published = balancer.published[port];
    if (published === undefined || nodes.length === 0) return [];
    const loopback = [`127.0.0.1:${published}`, ...(hasIpv6(plan) ? [`[::1]:${published}`] : [])];
    const listeners = describeLab(plan).publishesPorts ? [`0.0.0.0:${balancer.ports[port]}`] : loopback;
    const backends = nodes.map((node) => `${node.address ?? node.name}:${balancer.ports[port]}`).join('|');
    return listeners.map((listener) => `${listener}=${backends}`);
  });
}

/** Returns a forward such as `127.0.0.1:8080=10.89.1.101:80` for each TCP port that a node publishes. */
function nodePortForwards(plan: LabPlan): string[] {
  return membersOf(plan, 'node').flatMap(({ address, node }) =>
    (node?.ports ?? [])
      .filter(({ protocol }) => protocol === 'TCP')
      .map((port) => `${port.listenAddress}:${port.hostPort}=${address}:${port.containerPort}`),
  );
}

/** Returns the flags for a member that takes part in leader election, followed by the flags in `own`. */
function leaderFlags(plan: LabPlan, member: MemberPlan, paths: MemberPaths, own: FlagValues): string[] {
  // With a single replica, use upstream's longer leader election timeouts. With short timeouts, the replica
  // could lose its Lease on a busy machine, and there would be no standby to take over.
  const isAlone = membersOf(plan, member.kind).length === 1;
  const { leaderElection } = isAlone ? clocksOf('kubernetes') : clocksOfLab(plan);
  return flagList({
    kubeconfig: `${paths.config}/${member.kind}.conf`,
    ...servingPort(member),
    'leader-elect': describeMember(plan, member).leadsUnelected ? false : undefined,
    'leader-elect-identity': member.name,
    'leader-elect-lease-duration': `${leaderElection.lease}s`,
    'leader-elect-renew-deadline': `${leaderElection.renew}s`,
    'leader-elect-retry-period': `${leaderElection.retry}s`,
    ...own,
  });
}

/** Returns the flags for the health and metrics port. */
function servingPort(member: MemberPlan) {
  return { 'bind-address': listenHost(member), 'secure-port': member.ports.https };
}

function schedulerFlags(plan: LabPlan, member: MemberPlan, paths: MemberPaths): string[] {
  return leaderFlags(plan, member, paths, {
    master: masters(plan),
    ...passedTo('scheduler', plan),
    ...gates(plan),
  });
}

function controllerManagerFlags(plan: LabPlan, member: MemberPlan, paths: MemberPaths): string[] {
  const clocks = clocksOfLab(plan);
  const pki = `${paths.config}/pki`;
  return leaderFlags(plan, member, paths, {
    master: masters(plan),
    'cluster-cidr': plan.clusterCidr,
    'service-cluster-ip-range': plan.serviceCidr,
    ...addonSettings(plan),
    'root-ca-file': `${pki}/ca.crt`,
    'cluster-signing-cert-file': `${pki}/ca.crt`,
    'cluster-signing-key-file': `${pki}/ca.key`,
    'service-account-private-key-file': `${pki}/sa.key`,
    'node-monitor-period': `${clocks.nodeMonitorPeriodMs}ms`,
    'node-monitor-grace-period': `${clocks.nodeMonitorGraceMs}ms`,
    'node-startup-grace-period': `${clocks.nodeStartupGraceMs}ms`,
    'unhealthy-zone-threshold': clocks.unhealthyZoneThreshold,
    'node-eviction-rate': clocks.nodeEvictionRate,
    'secondary-node-eviction-rate': clocks.secondaryNodeEvictionRate,
    'large-cluster-size-threshold': clocks.largeClusterSizeThreshold,
    ...passedTo('controller-manager', plan),
    ...gates(plan),
  });
}

function addonsFlags(plan: LabPlan, member: MemberPlan, paths: MemberPaths): string[] {
  return flagList({
    kubeconfig: `${paths.config}/controller-manager.conf`,
    master: masters(plan),
    ...servingPort(member),
    // Leader election is off, because upstream's controller manager already holds the Lease.
    'leader-elect': false,
    controllers: ADDONS.join(','),
    'bind-volumes': false,
    'cluster-cidr': plan.clusterCidr,
    'service-cluster-ip-range': plan.serviceCidr,
    ...addonSettings(plan),
    ...gates(plan),
  });
}

/** Returns the flags for the controllers that exist only in kubelab. */
function addonSettings(plan: LabPlan) {
  const { hasPodNetwork, hasDefaultStorageClass, canShowDnsDeployment } = describeLab(plan);
  return {
    // A kubeadm cluster has no default class, so a claim without a class binds to a volume that the
    // administrator has created.
    'default-storage-class': hasDefaultStorageClass ? undefined : false,
    'default-storage-provisioner': plan.storageProvisioner,
    'built-in-provisioner': hasAddon(plan, 'storage') ? undefined : false,
    'kind-addons': hasKindObjects(plan) || undefined,
    // With kubeadm's objects, `kube-dns` is an ordinary Service that selects the CoreDNS pods.
    'cluster-dns-ip': hasKubeadmObjects(plan) ? '' : plan.dnsIp,
    'cluster-dns-deployment': canShowDnsDeployment ? undefined : false,
    'cluster-domain': plan.clusterDomain,
    // LoadBalancer Services get addresses from the upper end of the members' subnet. With the docker driver,
    // the IPv4 range is `auto`, because the container engine chooses the subnet.
    'load-balancer-range': balancerRanges(plan),
    'load-balancer-hostname': plan.loadBalancerHostname,
    'gateway-api': hasPodNetwork && hasAddon(plan, 'gateway-api') ? true : undefined,
    'use-service-account-credentials': true,
  };
}

function balancerRanges(plan: LabPlan): string | undefined {
  // A load balancer that was turned off still has to take back its addresses and finalizers.
  if (!hasAddon(plan, 'load-balancer')) return plan.addons?.['load-balancer'] === false ? 'none' : undefined;

  const [first, last] = [hostAddress(plan, 201), hostAddress(plan, 250)];
  const ranges = [describeLab(plan).needsEngine ? 'auto' : `${first}-${last}`];
  if (hasIpv6(plan)) ranges.push(`${memberIpv6(plan, first)}-${memberIpv6(plan, last)}`);
  return ranges.join(',');
}

/** Returns the host ports that are forwarded to ports 80 and 443 of the nodes, such as `6080:6043`. */
function publishedWebPorts(plan: LabPlan): string | undefined {
  const { web, webTls } = membersOf(plan, 'lb')[0]?.published ?? {};
  return web === undefined || webTls === undefined ? undefined : `${web}:${webTls}`;
}

/**
 * Returns the setting that forwards connections to the lab's registry, in the form `LISTEN,…=TARGET`. The
 * listen addresses include the registry's former ports, because image names may still contain them.
 */
export function registryForward(images: MemberPlan | undefined): string | undefined {
  const port = images?.published.registry;
  if (images === undefined || port === undefined) return undefined;
  const names = [port, ...(images.formerRegistryPorts ?? [])].map((each) => `127.0.0.1:${each}`);
  return `${names.join(',')}=${inside(images, 'registry')}`;
}

function imagesFlags(plan: LabPlan, member: MemberPlan, paths: MemberPaths): string[] {
  const [balancer = member] = membersOf(plan, 'lb');
  const { hasSupervisor } = describeLab(plan);
  const pki = `${paths.config}/pki`;
  return flagList({
    listen: `${listenHost(member)}:${member.ports.https}`,
    'client-ca-file': `${pki}/ca.crt`,
    'tls-cert-file': `${pki}/server.crt`,
    'tls-private-key-file': `${pki}/server.key`,
    'images-dir': paths.data,
    'cache-dir': paths.imageCache,
    'config-dir': paths.imageCache && paths.config,
    'registry-listen': registryAddresses(plan, member),
    ...metricsPort(plan, member),
    'member-pods-server': hasSupervisor ? undefined : `https://${inside(balancer, 'rest')}`,
    'host-routes': hasSupervisor ? undefined : hostRoutes(plan),
    tunnel: !hasSupervisor && member.published.https !== undefined ? true : undefined,
  });
}

/**
 * Returns the pod and Service CIDRs for `--host-routes`. Only IPv4 networks are routed, because the engine
 * does not always give the host an address in the lab's IPv6 network.
 */
function hostRoutes({ clusterCidr, serviceCidr }: LabPlan): string | undefined {
  const networks = [clusterCidr, serviceCidr].flatMap(splitList);
  return networks.filter((cidr) => ipFamilyOf(cidr) === 'IPv4').join(',') || undefined;
}

function registryAddresses(plan: LabPlan, member: MemberPlan): string | undefined {
  const port = member.published.registry;
  if (port === undefined) return undefined;
  const own = `${listenHost(member)}:${member.ports.registry}`;
  return describeLab(plan).publishesPorts ? own : `${own},127.0.0.1:${port}`;
}

function nodeFlags(plan: LabPlan, member: MemberPlan, paths: MemberPaths): string[] {
  const clocks = clocksOfLab(plan);
  const { runtime, remote } = describeLab(plan);
  const images = membersOf(plan, 'images')[0];
  // In a large lab, skip intermediate pod statuses and their events, which would make up two thirds of the
  // writes for a pod.
  const terse = membersOf(plan, 'node').length > NODES_MAX ? { 'hollow-progress': false } : {};
  const args = Object.entries({ ...terse, ...member.node?.kubeletExtraArgs });
  const flags = flagList({
    name: member.name,
    runtime,
    cni: plan.cni,
    init: plan.init,
    'config-dir': paths.config,
    'data-dir': paths.data,
    master: masters(plan),
    'node-ip': nodeIps(plan, member),
    // A node in a container detects its own addresses, so it does not need this flag.
    'listen-ips': hasIpv6(plan) && member.address !== undefined ? addressesOf(plan, member) : undefined,
    'kubelet-port': member.ports.kubelet,
    'cluster-cidr': plan.clusterCidr,
    'service-cluster-ip-range': plan.serviceCidr,
    ...passedTo('kube-proxy', plan),
    'addon-pods': plan.addonPods?.join(','),
    'pod-bound-helpers': hasKindObjects(plan) || undefined,
    ingress: hasAddon(plan, 'ingress') ? undefined : false,
    // If the user has turned the load balancer off, an installed one is expected to assign the addresses.
    'load-balancer': hasAddon(plan, 'ingress') && balancerRanges(plan) === undefined ? false : undefined,
    'cluster-dns': plan.dnsIp,
    'cluster-domain': plan.clusterDomain,
    'node-capacity': `cpu=${member.node?.cpu ?? plan.nodeCpu},memory=${member.node?.memory ?? plan.nodeMemory},pods=110`,
    'node-lease-duration-seconds': clocks.nodeLease,
    'node-status-update-frequency': `${clocks.nodeStatusUpdate}s`,
    'images-endpoint': images === undefined ? remote?.images : `https://${inside(images, 'https')}`,
    ...passedTo('kubelet', plan),
    'pod-cidr':
      member.hasFixedPodCidr !== true && hostedBy(plan, member.name).length === 0
        ? undefined
        : fixedPodCidr(plan.clusterCidr, member.index),
    'registry-forward': registryForward(images) ?? remote?.registryForward,
    'published-web-ports': publishedWebPorts(plan),
    'bootstrap-kubeconfig': remote === undefined ? undefined : `${paths.config}/bootstrap-kubelet.conf`,
    ...gates(plan),
  });
  const proxyArgs = flagList(member.node?.kubeProxyArgs ?? {}, '--kube-proxy-arg=');
  return [...flags, ...args.map(([name, value]) => `--kubelet-arg=${name}=${value}`), ...proxyArgs];
}

/** Returns the flags that carry the settings of `up` to a component. */
function passedTo(component: Component, plan: LabPlan): FlagValues {
  const flags = settingsFor(component).map(({ name, flag, type, default: usual }) => {
    const value = plan[name as keyof PassedSettings] ?? usual;
    return [flag, type === 'duration' && typeof value === 'number' ? `${value / 1000}s` : value] as const;
  });
  return Object.fromEntries(flags);
}

const gates = ({ featureGates }: LabPlan) => ({ 'feature-gates': featureGates?.join(',') });

/** Returns all of a member's addresses, separated by commas. */
function addressesOf(plan: LabPlan, member: MemberPlan): string {
  // A container listens on all addresses of both families.
  return memberAddresses(plan, member).join(',') || (hasIpv6(plan) ? '::' : listenHost(member));
}

/** Returns the address to listen on: the member's address for a process, or 0.0.0.0 for a container. */
function listenHost(member: MemberPlan): string {
  return member.address ?? '0.0.0.0';
}

export type FlagValues = Readonly<Record<string, string | number | boolean | undefined>>;

/** Formats flags as `--name=value`, and leaves out those that are undefined. */
export function flagList(flags: FlagValues, prefix = '--'): string[] {
  return Object.entries(flags).flatMap(([name, value]) =>
    value === undefined ? [] : [`${prefix}${name}=${value}`],
  );
}

export function dashboardFlags(plan: LabPlan, member: MemberPlan, { config, data }: MemberPaths): string[] {
  return flagList({
    lab: plan.name,
    listen: `${describeLab(plan).publishesPorts ? '0.0.0.0' : '127.0.0.1'}:${member.ports.http}`,
    servers: apiServers(plan, 'rest', 'https://'),
    'certificate-authority': `${config}/pki/ca.crt`,
    'client-certificate': `${config}/pki/dashboard.crt`,
    'client-key': `${config}/pki/dashboard.key`,
    control: controlUrl(plan, member),
    // In a container, `images/member.sh` sets this.
    'data-dir': describeMember(plan, member).runsAs === 'process' ? data : undefined,
    'published-web-ports': publishedWebPorts(plan),
    ...metricsPort(plan, member),
  });
}

/** Returns the address of this port on each API server, separated by commas. */
function apiServers(plan: LabPlan, port: 'rest' | 'grpc', scheme = ''): string {
  return membersOf(plan, 'apiserver')
    .map((apiserver) => `${scheme}${inside(apiserver, port)}`)
    .join(',');
}

/**
 * Returns the URL of the control service, which runs in the supervisor, or in the image server if the lab has
 * no supervisor.
 */
export function controlUrl(plan: LabPlan, member: MemberPlan | undefined): string | undefined {
  if (describeLab(plan).hasSupervisor)
    return member === undefined ? undefined : `https://127.0.0.1:${member.ports.control}`;
  const images = membersOf(plan, 'images')[0];
  return images === undefined ? undefined : `https://${inside(images, 'https')}`;
}

/** The dashboard's URL for a browser on this machine. */
export function pageUrl(plan: LabPlan, member: MemberPlan): string {
  return `http://${fromHost(plan, member, 'http')}`;
}
