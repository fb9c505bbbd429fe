import { createHash } from 'node:crypto';
import { quantityValue } from '@kubelab/api/quantity';
import { must } from '@kubelab/component-base';
import { OWN_NETWORK } from '@kubelab/component-base/own-network';
import { componentMounts } from '../../core/component-files.ts';
import { hostedBy } from '../../core/control-plane-pods.ts';
import { describeLab } from '../../core/description.ts';
import { hasIpv6 } from '../../core/ip-family.ts';
import { type MemberPaths, memberCommand } from '../../core/member-command.ts';
import { holdsNodeState, hostPathOf, type NodeMount } from '../../core/mounts.ts';
import { findMember, type LabPlan, type MemberPlan, machineName } from '../../core/plan.ts';
import { desiredState } from '../../core/restarts.ts';
import { KUBELAB_VERSION } from '../../version.ts';
import { KEPT_FOLDERS, keptFolders, keptVolumeName, NODE_MANIFESTS } from './kept-folders.ts';
import { LABELS } from './objects.ts';
import { sharedCommand, sharingWith } from './shared-container.ts';

/** The folders inside every member's container. */
export const CONTAINER_PATHS = { config: '/etc/kubelab', data: '/var/lib/kubelab' } as const;
export const IMAGE_CACHE = '/var/cache/kubelab-images';
export const IMAGE_CACHE_VARIABLES = {
  KUBELAB_IMAGES_CACHE_DIR: IMAGE_CACHE,
  KUBELAB_IMAGES_CONFIG_DIR: CONTAINER_PATHS.config,
};
const REAPER = '/kubelab/packages/node/src/reap.sh';
/** The script that starts kubelab in any of its images. */
export const MEMBER = '/kubelab/images/member.sh';

/**
 * The folders in a control-plane node's container that hold the files of its static pods. The pods mount them
 * at the same paths.
 */
export const HOSTED_PATHS = {
  config: (member: string) => `/etc/kubelab-members/${member}`,
  /** The data folder of the etcd member. */
  data: '/var/lib/etcd',
} as const;

/**
 * The command of a node's container: a shell that reaps orphaned processes of the engine and runs the entry
 * point.
 */
export const NODE_ENTRY = ['sh', REAPER, 'sh', MEMBER] as const;
/**
 * The command of a node container that runs systemd. `boot.sh` first runs the `MEMBER` entry point to prepare
 * the node, and then execs systemd.
 */
const SYSTEMD_ENTRY = ['bash', '/kubelab/packages/node/src/systemd/boot.sh', 'sh', MEMBER] as const;
/**
 * systemd manages every cgroup that it can see, so the container gets a private cgroup namespace. The stop
 * signal is the one that makes systemd shut down. systemd must be PID 1, even if the engine adds an init
 * process by default. It writes its own errors to `/dev/console`, which a container only has with a terminal.
 */
const SYSTEMD_OPTIONS = ['--cgroupns', 'private', '--stop-signal', 'SIGRTMIN+3', '--init=false', '--tty'];

/** The information about the machine and the lab that containers need in addition to the plan. */
export interface ContainerContext {
  readonly image: string;
  readonly labels: readonly string[];
  /** The lab's folder on the machine. */
  readonly folder: string;
  /** The folder on the machine with a member's certificates and kubeconfigs. */
  config(member: string): string;
  /** The host folder that a node mounts as `/etc/kubernetes`, which contains its static pod manifests. */
  manifests(node: string): string;
  readonly images: string;
  readonly imageCache?: string;
  readonly socket: string;
  /** The IPv4 subnet of the lab's network. Only needed for members that `needsSubnet` selects. */
  readonly subnet?: string | undefined;
  readonly isPodman?: boolean;
  readonly isRootless?: boolean;
  /** True if `DNS_OPTION` may keep containers from resolving outside names. */
  readonly avoidsDnsOption?: boolean;
}

/**
 * The Docker network that all kind clusters share. Scripts connect their registries and other containers to
 * it.
 */
export const KIND_NETWORK = 'kind';

export function joinsKindNetwork({ isOnKindNetwork }: LabPlan, { kind }: MemberPlan): boolean {
  return isOnKindNetwork === true && (kind === 'node' || kind === 'apiserver');
}

/**
 * Reports whether this node or component needs to know the lab's subnet, so that it can distinguish the lab's
 * network from other networks. For example, if the user connects a node to a second network, sshd must not
 * listen there.
 */
export function needsSubnet(plan: LabPlan, member: MemberPlan): boolean {
  return joinsKindNetwork(plan, member) || (member.kind === 'node' && describeLab(plan).hasSystemd);
}

export function containerName(plan: LabPlan, member: MemberPlan): string {
  // Name the container after the node, because scripts pass the output of `kind get nodes` to `docker exec`.
  if (joinsKindNetwork(plan, member) && member.node?.name !== undefined) return member.name;
  const name = member.process ?? member.name;
  return plan.compose?.containers[name] ?? `${plan.compose?.project ?? machineName(plan)}-${name}`;
}

/** Returns the name of the container of a node that runs static pods. */
export function hostContainer(plan: LabPlan, node: string): string {
  return containerName(plan, must(findMember(plan, node), 'a static pod runs on a node of the lab'));
}

export function dataVolumeName(plan: LabPlan, member: MemberPlan): string {
  return `kubelab-${machineName(plan)}-${member.name}`;
}

/** Returns the names of the volumes that only this member uses. */
export function ownVolumeNames(plan: LabPlan, member: MemberPlan): string[] {
  const data = dataVolumeName(plan, member);
  return [
    data,
    ...(member.kind === 'node' ? KEPT_FOLDERS.map((folder) => keptVolumeName(data, folder)) : []),
  ];
}

export function networkName(plan: LabPlan): string {
  return plan.compose?.network ?? `kubelab-${machineName(plan)}`;
}

/**
 * The privileges that the container engine inside a node needs. They do not include permission to set the
 * system clock. See `capabilities.ts` for the capabilities that pods need.
 */
export const NODE_PRIVILEGES = {
  // runc needs SYS_PTRACE to enter the namespaces of a container that does not run as root.
  capabilities: ['SYS_ADMIN', 'NET_ADMIN', 'SYS_PTRACE'],
  // The container engine inside the node needs to call mount and unshare. The node's entry point also
  // remounts read-only mounts as writable.
  securityOptions: ['seccomp=unconfined', 'apparmor=unconfined'],
} as const;

function deviceWords({ isPodman = false, isRootless = false }: ContainerContext): string[] {
  // On podman, use `--privileged`, because podman's Docker API ignores the device rules that pods need in
  // order to start. Also lift podman's limit of 2,048 processes per container.
  if (isPodman) return ['--privileged', '--pids-limit=-1'];
  // A rootless engine needs `--privileged` for the node, because in a user namespace, privileged pods cannot
  // remount a read-only /sys. With such an engine, the flag grants nothing beyond the user's own permissions.
  return isRootless ? ['--privileged'] : ['--device-cgroup-rule', 'a *:* rwm'];
}

/**
 * The security option that disables SELinux labeling for a container. With labeling on, the container cannot
 * access host folders or the engine's socket. Relabeling the folders is no alternative: it would change the
 * user's files and would not help with the socket. Engines without SELinux ignore this option.
 */
export const WITHOUT_SELINUX_LABEL = 'label=disable';

/**
 * Docker gives every container this resolver option. Setting it explicitly also stops Docker from forwarding
 * names without a dot, such as that of a stopped member, to the machine's DNS server.
 *
 * With any explicit option, older engines look for the machine's loopback resolver inside the container
 * (moby/moby#44976).
 */
export const DNS_OPTION = 'ndots:0';
export const LOG_LIMITS = { 'max-size': '20m', 'max-file': '2' };

/**
 * Returns a container's `docker run --detach` arguments and their hash, which is used to detect an outdated
 * container. Pure.
 */
export function containerSpec(
  plan: LabPlan,
  member: MemberPlan,
  context: ContainerContext,
): { readonly hash: string; readonly words: readonly string[] } {
  const words = containerWords(plan, member, context);
  const states = sharingWith(plan, member).map((each) => [each.name, desiredState(plan, each)] as const);
  // The hash covers the inputs, so that a container is not reused with an outdated label. The settings that
  // affect a member are in its arguments.
  const covered = JSON.stringify([words, states.map(([, { inputs }]) => inputs)]);
  const hash = createHash('sha256').update(covered).digest('hex').slice(0, 12);
  const startedWith = `${LABELS.startedWith}=${JSON.stringify(Object.fromEntries(states))}`;
  return { hash, words: ['--label', `${LABELS.spec}=${hash}`, '--label', startedWith, ...words] };
}

function containerWords(plan: LabPlan, member: MemberPlan, context: ContainerContext): string[] {
  const name = member.process ?? member.name;
  const sharing = sharingWith(plan, member);
  const labels = [...context.labels, `${LABELS.member}=${name}`, `${LABELS.version}=${KUBELAB_VERSION}`];
  const joinsKind = joinsKindNetwork(plan, member);
  // On the shared `kind` network, use the unique container name as the host name. The engine's DNS also
  // resolves host names, so a generic one such as `apiserver-1` could resolve to another cluster's API
  // server.
  const hostname = joinsKind && member.kind !== 'node' ? containerName(plan, member) : name;
  const words = [
    ['--name', containerName(plan, member), '--hostname', hostname],
    joinsKind ? ['--label', `${LABELS.otherNetwork}=${KIND_NETWORK}`] : [],
    needsSubnet(plan, member) ? ['--env', `${OWN_NETWORK}=${context.subnet ?? ''}`] : [],
    labels.flatMap((label) => ['--label', label]),
    ['--network', networkName(plan)],
    context.avoidsDnsOption === true ? [] : ['--dns-option', DNS_OPTION],
    sharing.flatMap((each) => ['--network-alias', each.name]),
    // The engine restarts a container that exits, unless it was stopped or killed on request.
    ['--restart', 'unless-stopped', '--stop-timeout', '20'],
    ['--cpu-shares', String(CPU_SHARES)],
    ['--log-driver', 'json-file'],
    Object.entries(LOG_LIMITS).flatMap(([name, value]) => ['--log-opt', `${name}=${value}`]),
    sharing.flatMap((each) => ownFolder(context.config(each.name), containerPaths(each).config, 'readonly')),
    bindMounts(
      sharing.flatMap(({ kind }) => componentMounts(plan, kind)),
      context,
    ),
    ['--security-opt', WITHOUT_SELINUX_LABEL],
    sharing.flatMap((each) => [...publishedPorts(each), ...apiPublish(plan, each)]),
  ].flat();
  if (member.process !== undefined) return [...words, ...sharedWords(plan, sharing, context)];
  const command = memberCommand(plan, member, CONTAINER_PATHS);
  switch (member.kind) {
    case 'etcd':
      return [...words, ...dataVolume(plan, member, context), context.image, ...command];
    case 'images':
      words.push(...ownFolder(context.images, CONTAINER_PATHS.data));
      words.push('--volume', `${context.socket}:/var/run/docker.sock`, ...imageCacheWords(context));
      return [...words, context.image, ...command];
    case 'node': {
      const { hasSystemd } = describeLab(plan);
      const [program, ...entry] = hasSystemd ? SYSTEMD_ENTRY : NODE_ENTRY;
      words.push(
        ...(hasSystemd ? SYSTEMD_OPTIONS : []),
        // CNI plugins mount cgroup2. In the host's cgroup namespace, which is the default with cgroup v1,
        // that resets the host's options.
        ...(plan.cni === 'none' && !hasSystemd ? ['--cgroupns', 'private'] : []),
        ...dataVolume(plan, member, context),
        ...volumeMount(sharedVolumeName(plan), SHARED_VOLUMES, context.labels),
        ...keptFolders(plan, member).flatMap((folder) =>
          volumeMount(keptVolumeName(dataVolumeName(plan, member), folder), folder, context.labels),
        ),
        ...nodeWords(plan, member, context),
        ...hostedWords(plan, member, context),
        ...extras(member, context),
      );
      return [...words, '--entrypoint', program, context.image, ...entry, ...command];
    }
    default:
      return [...words, context.image, ...command];
  }
}

/** Uses `--volume`, so that the container still starts if the user has deleted the folder. */
function imageCacheWords({ imageCache }: ContainerContext): string[] {
  if (imageCache === undefined) return [];
  const variables = Object.entries(IMAGE_CACHE_VARIABLES).flatMap((pair) => ['--env', pair.join('=')]);
  return ['--volume', `${imageCache}:${IMAGE_CACHE}`, ...variables];
}

/** Returns a member's config and data folders inside its container. */
export function containerPaths({ name, host, process }: MemberPlan): MemberPaths {
  if (host !== undefined) return { config: HOSTED_PATHS.config(name), data: HOSTED_PATHS.data };
  return process === undefined ? CONTAINER_PATHS : { ...CONTAINER_PATHS, config: HOSTED_PATHS.config(name) };
}

/**
 * Returns the `docker run` arguments for a container that several members share. Of these members, only etcd
 * needs a data volume.
 */
function sharedWords(plan: LabPlan, members: readonly MemberPlan[], context: ContainerContext): string[] {
  const volumes = members.flatMap((each) => (each.kind === 'etcd' ? dataVolume(plan, each, context) : []));
  const commands = members.map(
    (each) => [each.name, memberCommand(plan, each, containerPaths(each))] as const,
  );
  return [...volumes, context.image, ...sharedCommand(Object.fromEntries(commands))];
}

/**
 * Returns the flags that publish the API on the addresses that other machines use. `publishedPorts` covers
 * loopback.
 */
function apiPublish({ listen }: LabPlan, { kind, published, ports }: MemberPlan): string[] {
  if (kind !== 'lb' || listen === undefined || listen.address === '127.0.0.1') return [];
  return listen.names.flatMap((name) => ['--publish', `${name}:${published.rest}:${ports.rest}`]);
}

function publishedPorts({ published, ports }: MemberPlan): string[] {
  return Object.entries(published).flatMap(([port, number]) => [
    '--publish',
    `127.0.0.1:${number}:${ports[port]}`,
  ]);
}

/**
 * Returns the `docker run` arguments for a node that runs members as static pods. Each of those members gets
 * a network alias, so that it is reachable by name as if it had its own container.
 */
function hostedWords(plan: LabPlan, node: MemberPlan, context: ContainerContext): string[] {
  const members = hostedBy(plan, node.name);
  if (members.length === 0) return [];
  return [
    ownFolder(context.manifests(node.name), NODE_MANIFESTS),
    ...members.flatMap((member) => [
      ['--network-alias', member.name],
      ownFolder(context.config(member.name), HOSTED_PATHS.config(member.name), 'readonly'),
      publishedPorts(member),
      member.kind === 'etcd'
        ? volumeMount(dataVolumeName(plan, member), HOSTED_PATHS.data, context.labels)
        : [],
    ]),
  ].flat();
}

/**
 * Returns the arguments that mount the data volume of a node or component. The container engine inside a node
 * needs this volume to use overlayfs, which cannot run on top of the node container's own overlayfs. Without
 * overlayfs, the engine would copy every image layer.
 */
function dataVolume(plan: LabPlan, member: MemberPlan, context: ContainerContext): string[] {
  return volumeMount(dataVolumeName(plan, member), CONTAINER_PATHS.data, context.labels);
}

/**
 * Returns the arguments that mount a volume. If the volume does not exist, the engine creates it with
 * `labels`.
 */
export function volumeMount(source: string, target: string, labels: readonly string[]): string[] {
  const options = ['type=volume', `source=${source}`, `target=${target}`];
  return ['--mount', [...options, ...labels.map((label) => `volume-label=${label}`)].join(',')];
}

/**
 * Returns the container limits for a node's declared capacity. The CPU limit is a CFS quota instead of
 * `--cpus`, because `--cpus` rejects a value above the machine's CPU count.
 */
export function nodeLimits(plan: LabPlan, member?: MemberPlan) {
  return {
    cpuPeriodUs: CPU_PERIOD_US,
    cpuQuotaUs: Math.round((quantityValue(member?.node?.cpu ?? plan.nodeCpu) ?? 0) * CPU_PERIOD_US),
    memoryBytes: Math.round(quantityValue(member?.node?.memory ?? plan.nodeMemory) ?? 0),
  };
}

/** The folder that all nodes of a lab share. It is next to the member's data folder. */
export const SHARED_VOLUMES = '/var/lib/shared-volumes';

export function sharedVolumeName(plan: LabPlan): string {
  return `kubelab-${machineName(plan)}-shared`;
}

/** Returns the arguments for the extra host mounts and published ports in the node's configuration. */
function extras({ node }: MemberPlan, context: ContainerContext): string[] {
  // The node mounts parts of its data folder over /var/log and /var/lib/kubelet, which would hide any mount
  // inside them. Redirect such mounts to the matching path in the data folder.
  const placed = (node?.mounts ?? []).map((mount) => ({
    ...mount,
    containerPath: holdsNodeState(mount.containerPath)
      ? mount.containerPath
      : mount.containerPath
          .replace(/^\/var(?=\/log\/)/, CONTAINER_PATHS.data)
          .replace(/^\/var\/lib\/kubelet(?=\/.)/, `${CONTAINER_PATHS.data}/kubelet`),
  }));
  const mounts = bindMounts(placed, context);
  const ports = (node?.ports ?? []).flatMap((port) => [
    '--publish',
    `${port.listenAddress}:${port.hostPort}:${port.containerPort}/${port.protocol.toLowerCase()}`,
  ]);
  return [...mounts, ...ports];
}

/**
 * Mounts a part of the lab's folder. With `--volume`, the engine would recreate a deleted folder, owned by
 * root.
 */
function ownFolder(source: string, target: string, ...options: 'readonly'[]): string[] {
  // The value is a line of CSV.
  const field = `source=${source}`;
  const quoted = field.includes('"') ? `"${field.replaceAll('"', '""')}"` : field;
  return ['--mount', ['type=bind', quoted, `target=${target}`, ...options].join(',')];
}

/**
 * Removes duplicate mounts, which the engine would reject. Members that share a container may have the same
 * mount.
 */
function bindMounts(mounts: readonly NodeMount[], { folder }: ContainerContext): string[] {
  return [...new Map(mounts.map((mount) => [mount.containerPath, mount])).values()].flatMap((mount) => [
    '--volume',
    `${hostPathOf(mount, folder)}:${mount.containerPath}${mount.readOnly ? ':ro' : ''}`,
  ]);
}

function nodeWords(plan: LabPlan, member: MemberPlan, context: ContainerContext): string[] {
  const { cpuPeriodUs, cpuQuotaUs, memoryBytes } = nodeLimits(plan, member);
  return [
    ['--tmpfs', '/run:mode=755,exec'],
    NODE_PRIVILEGES.capabilities.flatMap((name) => ['--cap-add', name]),
    NODE_PRIVILEGES.securityOptions.flatMap((option) => ['--security-opt', option]),
    deviceWords(context),
    hasIpv6(plan)
      ? Object.entries(IPV6_SYSCTLS).flatMap(([name, value]) => ['--sysctl', `${name}=${value}`])
      : [],
    ['--cpu-period', String(cpuPeriodUs), '--cpu-quota', String(cpuQuotaUs)],
    ['--memory', String(memoryBytes)],
  ].flat();
}

/** Engines disable IPv6 on a container's loopback interface, but pod addresses need it on all interfaces. */
export const IPV6_SYSCTLS = { 'net.ipv6.conf.all.disable_ipv6': '0' } as const;

const CPU_PERIOD_US = 100_000;
/**
 * Four times the default weight, as with the `netns` driver. Beside busy containers, the default delays the
 * heartbeats of all nodes, and a dead node then cannot be told from a slow one.
 */
export const CPU_SHARES = 4096;
