/**
 * The files of a control-plane node as kubeadm writes them: static pod manifests with upstream's command
 * lines, certificates and kubeconfigs. Settings that only kubelab's components have are passed in the
 * environment, so they do not appear in a manifest. Pure.
 */
import { extraArgsOf, KUBEADM_PKI } from './component-files.ts';
import { componentOf, type HostVolume, manifestName } from './control-plane-pods.ts';
import { describeLab } from './description.ts';
import { flagList, type MemberPaths, memberCommand } from './member-command.ts';
import { balancerOf, inside, type LabPlan, type MemberPlan, membersOf } from './plan.ts';
import { flagName, isPart, type Part, withArgs } from './upstream.ts';

const KUBERNETES = '/etc/kubernetes';
const ETCD_DATA = '/var/lib/etcd';
const ETCD_METRICS_PORT = 2381;

/** Flags that upstream's programs do not have. */
const OWN_FLAGS: ReadonlySet<string> = new Set([
  'grpc-port',
  'member-logs-endpoint',
  'built-in-metrics-api',
  'leader-elect-identity',
  'kind-addons',
  'built-in-provisioner',
  'default-storage-class',
  'default-storage-provisioner',
  'cluster-dns-ip',
  'cluster-dns-deployment',
  'cluster-domain',
  'load-balancer-range',
  'load-balancer-hostname',
  'gateway-api',
]);

const pairs = (...names: string[]) => names.flatMap((name) => [`${name}.crt`, `${name}.key`]);
const inPki = (files: readonly string[], folder = 'pki') =>
  Object.fromEntries(files.map((file) => [`${folder}/${file}`, `pki/${file}`]));

/** For each component, maps a path below `/etc/kubernetes` to the source file in the member's own folder. */
const FILES: Readonly<Record<Part, Readonly<Record<string, string>>>> = {
  etcd: inPki(['ca.crt', ...pairs('server', 'peer')], 'pki/etcd'),
  apiserver: {
    ...inPki(pairs('apiserver', 'apiserver-etcd-client', 'apiserver-kubelet-client', 'front-proxy-client')),
    ...inPki(['ca.crt', 'front-proxy-ca.crt', 'sa.key', 'sa.pub']),
    'pki/etcd/ca.crt': 'pki/etcd-ca.crt',
  },
  scheduler: { 'scheduler.conf': 'scheduler.conf' },
  'controller-manager': {
    ...inPki([...pairs('ca'), 'sa.key']),
    'controller-manager.conf': 'controller-manager.conf',
  },
};

/**
 * Returns the member's files under `/etc/kubernetes`. Only the first member of each kind on a node has files
 * there, because the names would collide. A second API server, for example, uses its own folder instead.
 */
function ownFiles(plan: LabPlan, member: MemberPlan): Readonly<Record<string, string>> {
  const { kind } = member;
  return isPart(kind) && manifestName(plan, member) === componentOf(kind) ? FILES[kind] : {};
}

/**
 * Returns the files that a member adds to its node's `/etc/kubernetes`, mapped to their source paths in the
 * lab's folder.
 */
export function kubeadmFiles(plan: LabPlan, member: MemberPlan): Record<string, string> {
  const own = Object.entries(ownFiles(plan, member)).map(([file, source]): [string, string] => [
    file,
    `members/${member.name}/${source}`,
  ]);
  const healthCheck = {
    'pki/etcd/healthcheck-client.crt': 'pki/etcd/admin.crt',
    'pki/etcd/healthcheck-client.key': 'pki/etcd/admin.key',
  };
  return {
    ...Object.fromEntries(own),
    ...(member.kind === 'etcd' && healthCheck),
    'admin.conf': 'pki/admin.conf',
    'super-admin.conf': 'pki/super-admin.conf',
  };
}

/**
 * Returns the server URL for a node's kubeconfigs. As with kubeadm, only a cluster with several API servers
 * uses a load balancer.
 */
export function kubeadmServer(plan: LabPlan): string {
  const [first, ...others] = membersOf(plan, 'apiserver');
  return `https://${inside(first === undefined || others.length > 0 ? balancerOf(plan) : first, 'rest')}`;
}

export interface KubeadmCommand {
  /** The command in the manifest: upstream's program name, and its flags in alphabetical order. */
  readonly command: readonly string[];
  /** The kubelab component that runs in place of the upstream program in `command`. */
  readonly component: string;
  /** Environment variables that pass the component's remaining flags. */
  readonly variables: Readonly<Record<string, string>>;
}

export function kubeadmCommand(plan: LabPlan, member: MemberPlan, { config }: MemberPaths): KubeadmCommand {
  const { kind } = member;
  const paths = { config, data: ETCD_DATA };
  const [component = '', ...ours] = memberCommand({ ...plan, extraArgs: undefined }, member, paths);
  const files = Object.entries(ownFiles(plan, member));
  const moved = ours.map((word) => {
    const [file] = files.find(([, source]) => word.endsWith(`=${config}/${source}`)) ?? [];
    return file === undefined ? word : `--${flagName(word)}=${KUBERNETES}/${file}`;
  });
  const kubeconfig = moved.find((word) => flagName(word) === 'kubeconfig')?.replace('--kubeconfig=', '');
  const added = flagList(isPart(kind) ? addedFlags(plan, member, kubeconfig)[kind] : {});
  // Without --master, the component uses the server in its kubeconfig.
  const replaced = new Set(['master', ...added.map(flagName)]);
  const flags = [...moved.filter((word) => !replaced.has(flagName(word))), ...added];
  const own = flags.filter((word) => OWN_FLAGS.has(flagName(word)));
  const all = withArgs(
    flags.filter((word) => !own.includes(word)),
    extraArgsOf(plan, member, paths),
  );
  // Make the API server exit if it cannot reach etcd at startup, as upstream's does.
  if (kind === 'apiserver') own.push('--etcd-startup-timeout=20s');
  // The load balancer has no health checks, so an API server must keep working after it has lost its own etcd
  // member.
  const local = kind === 'apiserver' ? localEtcd(plan, member) : undefined;
  const others = membersOf(plan, 'etcd').filter((etcd) => local !== undefined && etcd !== local);
  if (others.length > 0)
    own.push(`--etcd-fallback-servers=${others.map((etcd) => `https://${inside(etcd, 'client')}`).join()}`);
  const variables = own.map((word): [string, string] => [
    `kubelab-${component}-${flagName(word)}`.replaceAll('-', '_').toUpperCase(),
    word.slice(word.indexOf('=') + 1),
  ]);
  return {
    command: [componentOf(kind), ...all.toSorted((a, b) => flagName(a).localeCompare(flagName(b), 'en'))],
    component,
    variables: Object.fromEntries(variables),
  };
}

/**
 * Returns the extra flags that a component needs in a lab with kubeadm's layout. They include flags that
 * kubeadm sets but other labs leave at their defaults, and flags that need a different value in a static pod.
 */
function addedFlags(plan: LabPlan, member: MemberPlan, kubeconfig: string | undefined) {
  // A node container gets its address from the container engine, so the plan does not have it. In that case,
  // use `$(HOST_IP)`, which the kubelet fills in.
  const address = member.address ?? '$(HOST_IP)';
  const isIpv4 = member.address !== undefined || plan.ipFamily === undefined;
  const etcd = localEtcd(plan, member);
  const elected = {
    'authentication-kubeconfig': kubeconfig,
    'authorization-kubeconfig': kubeconfig,
    'leader-elect': true,
  };
  const client = member.ports.client;
  return {
    etcd: {
      // On the network `kind`, the engine may publish the port from either of the node's addresses.
      'listen-client-urls':
        isIpv4 && plan.isOnKindNetwork !== true
          ? `https://127.0.0.1:${client},https://${address}:${client}`
          : undefined,
      // As with kubeadm, an API server that is given the peer port on loopback gets "connection refused".
      // Several members must listen on all addresses, because their names may resolve to another of the
      // node's networks.
      'listen-peer-urls':
        isIpv4 && describeLab(plan).hasSystemd && membersOf(plan, 'etcd').length === 1
          ? `https://${address}:${member.ports.peer}`
          : undefined,
      'listen-metrics-urls': `http://127.0.0.1:${ETCD_METRICS_PORT}`,
    },
    apiserver: {
      'advertise-address': member.address === undefined ? address : undefined,
      'allow-privileged': true,
      'authorization-mode': 'Node,RBAC',
      'enable-admission-plugins': 'NodeRestriction',
      'enable-bootstrap-token-auth': true,
      'etcd-servers': etcd && `https://127.0.0.1:${etcd.ports.client}`,
      'kubelet-preferred-address-types': 'InternalIP,ExternalIP,Hostname',
      'requestheader-extra-headers-prefix': 'X-Remote-Extra-',
      'requestheader-group-headers': 'X-Remote-Group',
      'requestheader-username-headers': 'X-Remote-User',
    },
    scheduler: elected,
    'controller-manager': {
      ...elected,
      'allocate-node-cidrs': true,
      'client-ca-file': `${KUBEADM_PKI}/ca.crt`,
      'cluster-name': 'kubernetes',
      controllers: '*,bootstrapsigner,tokencleaner',
    },
  };
}

/**
 * Returns the etcd member on an API server's node, if the manifest names only that one, as kubeadm's does.
 * With several members, that applies only to labs with systemd, because the server then cannot start while
 * its member is down.
 */
function localEtcd(plan: LabPlan, { host }: MemberPlan): MemberPlan | undefined {
  const members = membersOf(plan, 'etcd');
  return members.length === 1 || describeLab(plan).hasSystemd
    ? members.find((etcd) => etcd.host === host)
    : undefined;
}

/**
 * Returns the hostPath volumes that kubeadm mounts for this component. `data` is etcd's data folder on the
 * node.
 */
export function kubeadmVolumes({ kind }: MemberPlan, data: string): HostVolume[] {
  const folder = (name: string, path: string) => ({ name, path, type: 'DirectoryOrCreate' });
  const certs = folder('k8s-certs', KUBEADM_PKI);
  const kubeconfig = { name: 'kubeconfig', path: `${KUBERNETES}/${kind}.conf`, type: 'FileOrCreate' };
  const etcdData = { ...folder('etcd-data', data), mountPath: ETCD_DATA, isWritable: true };
  const volumes = {
    etcd: [folder('etcd-certs', `${KUBEADM_PKI}/etcd`), etcdData],
    apiserver: [certs],
    scheduler: [kubeconfig],
    'controller-manager': [certs, kubeconfig],
  };
  return isPart(kind) ? volumes[kind] : [];
}

/** The paths of each component's startup, liveness and readiness probes. */
const PROBE_PATHS: Readonly<Record<Part, readonly [string, string, string?]>> = {
  etcd: ['/readyz', '/livez', '/readyz'],
  apiserver: ['/livez', '/livez', '/readyz'],
  scheduler: ['/livez', '/livez', '/readyz'],
  'controller-manager': ['/healthz', '/healthz'],
};

/**
 * Returns kubeadm's probes and their port, as fields of the member's container. Only labs with systemd have
 * them, because a liveness probe restarts a component that the user has paused.
 */
export function kubeadmProbes(plan: LabPlan, { kind, ports }: MemberPlan): object {
  if (!describeLab(plan).hasSystemd || !isPart(kind)) return {};
  const [startup, liveness, readiness] = PROBE_PATHS[kind];
  // The API server is probed at the node's address, which is the default.
  const target = {
    ...(kind !== 'apiserver' && { host: '127.0.0.1' }),
    port: 'probe-port',
    scheme: kind === 'etcd' ? 'HTTP' : 'HTTPS',
  };
  const probe = (path: string, failureThreshold: number, periodSeconds: number) => ({
    httpGet: { ...target, path },
    failureThreshold,
    periodSeconds,
    timeoutSeconds: 15,
  });
  const containerPort = kind === 'etcd' ? ETCD_METRICS_PORT : (ports.rest ?? ports.https);
  return {
    ports: [{ name: target.port, containerPort, protocol: 'TCP' }],
    startupProbe: { ...probe(startup, 24, 10), initialDelaySeconds: 10 },
    livenessProbe: { ...probe(liveness, 8, 10), initialDelaySeconds: 10 },
    ...(readiness !== undefined && { readinessProbe: probe(readiness, 3, 1) }),
  };
}
