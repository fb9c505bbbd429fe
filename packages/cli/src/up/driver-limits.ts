/** Handles the configuration file settings that only some drivers and container runtimes support. Pure. */
import { posix } from 'node:path';
import {
  AUDIT_LOG,
  type DriverCapabilities,
  holdsNodeState,
  isWithin,
  type LabConfig,
  MEMBER_ADDRESS,
  type NodeMount,
  type NodePort,
} from '@kubelab/lab/plan';
import type { Tell } from '../core/notices.ts';

/**
 * The maximum number of ports that each get their own warning. Above that, one warning covers all ports,
 * because some configuration files map the whole NodePort range.
 */
const PORT_NOTICES_MAX = 5;

/**
 * Rejects the settings that the driver cannot apply, and returns the configuration without the irrelevant
 * ones.
 */
export function withinDriverLimits(config: LabConfig, driver: DriverCapabilities, tell: Tell): LabConfig {
  if (!driver.hasContainers) return forHollowNodes(config, tell);

  const isUnsupported = ({ protocol }: NodePort) => driver.balancerForwardsNodePorts && protocol === 'UDP';
  for (const { ports = [], mounts = [] } of config.nodes ?? []) {
    for (const { containerPort } of ports.filter(isUnsupported))
      tell.reject(`port ${containerPort}/UDP`, 'only the docker driver can publish UDP ports');
    for (const mount of mounts) {
      const problem = mountProblem(mount, driver);
      if (problem !== undefined) tell.reject(`the mount ${mount.containerPath}`, problem);
    }
  }

  const local = config.loopbackPorts ?? [];
  const ports = [...new Set(local.map(({ containerPort }) => containerPort))];
  const warn = (subject: string, object: string) =>
    tell(
      `${subject} published on 127.0.0.1 only: set "listenAddress: 0.0.0.0" to expose ${object} to other machines, as kind does`,
    );
  if (ports.length > PORT_NOTICES_MAX) warn(`${ports.length} ports are`, 'them');
  else for (const port of ports) warn(`port ${port} is`, 'it');
  return config;
}

/** The sockets and state of a node's container runtime. A node deletes and recreates them when it starts. */
const RUNTIME_FILES = [
  'containerd',
  'crio',
  'docker',
  'docker.pid',
  'docker.sock',
  'kubelab',
  'kubelab-cni',
].map((name) => `/run/${name}`);

function mountProblem({ hostPath, containerPath }: NodeMount, { needsEngine }: DriverCapabilities) {
  // The node would either fail to start, or use or delete the files of the host's runtime.
  const path = posix.normalize(containerPath).replace(/^\/var(?=\/run(\/|$))/, '');
  if (RUNTIME_FILES.some((file) => isWithin(path, file) || isWithin(file, path)))
    return "the node's own container runtime uses this path";

  // If the node is a container, mounting a parent folder is safe, because the node's own folders are mounted
  // on top.
  if (holdsNodeState(containerPath) && !(needsEngine && isWithin('/var/lib', containerPath)))
    return "the node would delete the host's files among the files of its pods";

  // A netns node has replaced /proc with its own before it mounts host paths.
  if (!needsEngine && /^\/proc(\/\d+(\/|$)|$)/.test(hostPath))
    return "only the docker driver can show the host's processes";
  return undefined;
}

function forHollowNodes(config: LabConfig, tell: Tell): LabConfig {
  const { nodes = [], extraArgs = {}, componentMounts = {} } = config;
  const ignore = (what: string, lack: string) => tell(`${what} is ignored: hollow nodes have no ${lack}`);
  const reject = (what: string, lack: string) => tell.reject(what, `hollow nodes have no ${lack}`);
  const ofComponents = Object.values(componentMounts).flat();
  for (const { ports = [], mounts = [], kubeProxyArgs } of nodes) {
    for (const { containerPort } of ports) reject(`port ${containerPort}`, 'network');
    if (kubeProxyArgs !== undefined) ignore('KubeProxyConfiguration', 'network');
    for (const { hostPath, containerPath, isInLab } of mounts) {
      if (isInLab === true && isWithin(hostPath, 'data/audit'))
        tell(`hollow nodes have no file system, so --${AUDIT_LOG} points to data/audit in the lab's folder`);
      else if (!ofComponents.some((mount) => isWithin(mount.hostPath, hostPath)))
        reject(`the mount ${containerPath}`, 'file system');
    }
  }
  if (config.proxyMode !== undefined) ignore('the kube-proxy mode', 'network');
  if (config.registries !== undefined) ignore('the registry configuration', 'container runtime');
  // Ignore etcd flags that contain `MEMBER_ADDRESS`. All lab processes share the loopback interface, so a
  // fixed port would collide with other etcd members and other labs.
  const etcd = Object.entries(extraArgs.etcd ?? {});
  const own = etcd.filter(([, value]) => value.includes(MEMBER_ADDRESS));
  for (const [flag] of own) ignore(`--${flag} of etcd`, 'network');
  return {
    ...config,
    registries: undefined,
    proxyMode: undefined,
    ipvsScheduler: undefined,
    ...(own.length > 0 && {
      extraArgs: { ...extraArgs, etcd: Object.fromEntries(etcd.filter((flag) => !own.includes(flag))) },
    }),
  };
}

/** Reports whether the configuration contains registry settings that the Docker runtime cannot apply. */
export function needsContainerd({ registries }: LabConfig): boolean {
  return (registries?.hostsDir ?? registries?.hostMirrors ?? registries?.unverified) !== undefined;
}
