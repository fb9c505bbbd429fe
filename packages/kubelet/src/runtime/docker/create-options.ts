/** Converts the kubelet's configs to the engine's options for new containers. */

import type { ContainerCreateOptions, HostConfig } from 'dockerode';
import { kernelHostname } from '../../core/hosts-file.ts';
import { containerName, LABEL, labelsOf, SANDBOX_CONTAINER } from '../../core/names.ts';
import {
  type ContainerConfig,
  CPU_PERIOD_US,
  type Mount,
  type PodSandboxConfig,
} from '../../core/runtime.ts';
import type { LogLimits } from '../log-limits.ts';
import { protectedPaths } from '../protected-paths.ts';

/**
 * The pause container needs only the minimum CPU shares, because it sleeps nearly all the time. It also uses
 * hardly any memory, so the OOM killer is unlikely to pick it first.
 */
const PAUSE_CPU_SHARES = 2;

export function sandboxOptions(
  config: PodSandboxConfig,
  image: string,
  node: string,
  /**
   * The lowest OOM score that the node may set. On a rootless node, it may be above the engine's default
   * of 0.
   */
  oomScoreMin = 0,
): ContainerCreateOptions {
  const { pod, namespaces, dns } = config;
  const onHostNetwork = namespaces.hostNetwork;
  return {
    name: containerName(pod, SANDBOX_CONTAINER, config.attempt),
    Image: image,
    Labels: { ...config.labels, ...labelsOf(pod, SANDBOX_CONTAINER, 'podsandbox', node) },
    // With the host's network, the engine does not allow a separate host name.
    ...(onHostNetwork ? {} : { Hostname: kernelHostname(config) }),
    HostConfig: {
      NetworkMode: onHostNetwork ? 'host' : 'default',
      IpcMode: namespaces.hostIpc ? 'host' : 'shareable',
      ...(namespaces.hostPid ? { PidMode: 'host' } : {}),
      ...(config.runtimeHandler === undefined ? {} : { Runtime: config.runtimeHandler }),
      CpuShares: PAUSE_CPU_SHARES,
      ...(oomScoreMin > 0 ? { OomScoreAdj: oomScoreMin } : {}),
      ...(config.cgroupParent === undefined ? {} : { CgroupParent: config.cgroupParent }),
      LogConfig: { Type: 'none', Config: {} },
      // One line per address with all of its names, the usual form of /etc/hosts.
      ExtraHosts: config.hostAliases.map(({ ip, hostnames }) => `${hostnames.join('\t')}:${ip}`),
      ...(Object.keys(config.sysctls).length === 0 ? {} : { Sysctls: { ...config.sysctls } }),
      ...(dns === undefined
        ? {}
        : { Dns: [...dns.servers], DnsSearch: [...dns.searches], DnsOptions: [...dns.options] }),
    },
  };
}

export interface EngineSettings extends Partial<LogLimits> {
  readonly profile?: string | undefined;
  readonly hasSelinux?: boolean | undefined;
}

export function containerOptions(
  sandboxId: string,
  config: ContainerConfig,
  node: string,
  /**
   * Additional settings: the content of a custom seccomp profile, whether the engine uses SELinux labels, and
   * log limits.
   */
  settings: EngineSettings = {},
): ContainerCreateOptions {
  const { pod, security } = config;
  return {
    name: containerName(pod, config.name, config.attempt),
    Image: config.image,
    Labels: {
      ...labelsOf(pod, config.name, 'container', node),
      [LABEL.sandboxId]: sandboxId,
      [LABEL.hash]: config.hash,
    },
    Env: [...config.env],
    ...(config.command === undefined ? {} : { Entrypoint: [...config.command] }),
    ...(config.args === undefined ? {} : { Cmd: [...config.args] }),
    ...(config.workingDir === undefined ? {} : { WorkingDir: config.workingDir }),
    ...(security.user === undefined ? {} : { User: security.user }),
    OpenStdin: config.stdin,
    StdinOnce: config.stdinOnce,
    Tty: config.tty,
    ...(config.stopSignal === undefined ? {} : { StopSignal: config.stopSignal }),
    // Disable the image's HEALTHCHECK, which is a Docker feature that Kubernetes does not use.
    Healthcheck: { Test: ['NONE'] },
    HostConfig: hostConfig(sandboxId, config, settings),
  };
}

function hostConfig(
  sandboxId: string,
  config: ContainerConfig,
  { profile, hasSelinux, fileBytesMax, filesMax = 3 }: EngineSettings,
): HostConfig {
  const { resources, security, namespaces } = config;
  const sandbox = `container:${sandboxId}`;
  const { securityModules = [] } = security;
  const { maskedPaths, readonlyPaths } = protectedPaths(security);
  return {
    MaskedPaths: maskedPaths,
    ReadonlyPaths: readonlyPaths,
    NetworkMode: sandbox,
    IpcMode: namespaces.hostIpc ? 'host' : sandbox,
    ...(namespaces.hostPid
      ? { PidMode: 'host' }
      : namespaces.sharePid
        ? { PidMode: sandbox }
        : config.targetContainerId === undefined
          ? {}
          : { PidMode: `container:${config.targetContainerId}` }),
    ...(namespaces.hostNetwork ? { UTSMode: 'host' } : {}),
    Mounts: config.mounts.map(mountOption),
    Devices: (config.devices ?? []).map(({ hostPath, containerPath, permissions }) => ({
      PathOnHost: hostPath,
      PathInContainer: containerPath,
      CgroupPermissions: permissions,
    })),
    ...(Object.keys(config.annotations ?? {}).length === 0 ? {} : { Annotations: config.annotations }),
    ...(resources.cpuShares === undefined ? {} : { CpuShares: resources.cpuShares }),
    // Set the CPU limit with `CpuPeriod` and `CpuQuota`, because Docker rejects a `NanoCpus` value that
    // exceeds the machine's number of cores.
    ...(resources.cpuQuotaUs === undefined
      ? {}
      : { CpuPeriod: resources.cpuPeriodUs ?? CPU_PERIOD_US, CpuQuota: resources.cpuQuotaUs }),
    // Setting `MemorySwap` equal to `Memory` disables swap.
    ...(resources.memoryBytes === undefined
      ? {}
      : { Memory: resources.memoryBytes, MemorySwap: resources.memoryBytes }),
    ...(resources.cpusetCpus === undefined ? {} : { CpusetCpus: resources.cpusetCpus }),
    ...(resources.cpusetMems === undefined ? {} : { CpusetMems: resources.cpusetMems }),
    ...(config.runtimeHandler === undefined ? {} : { Runtime: config.runtimeHandler }),
    ...(config.cgroupParent === undefined ? {} : { CgroupParent: config.cgroupParent }),
    OomScoreAdj: resources.oomScoreAdj,
    Privileged: security.privileged,
    ReadonlyRootfs: security.readOnlyRootFilesystem,
    CapAdd: [...security.capabilitiesAdd],
    CapDrop: [...security.capabilitiesDrop],
    GroupAdd: [...security.groups],
    SecurityOpt: [
      ...(security.noNewPrivileges ? ['no-new-privileges'] : []),
      ...seccompOption(security.seccomp, profile),
      // Disable SELinux labeling, because volume files lack the labels that a confined container would need
      // to read them.
      ...(hasSelinux === true && !securityModules.some((option) => option.startsWith('label='))
        ? ['label=disable']
        : []),
      ...securityModules,
    ],
    LogConfig: {
      Type: 'json-file',
      Config: { 'max-size': String(fileBytesMax ?? '10m'), 'max-file': String(filesMax) },
    },
  };
}

function mountOption(mount: Mount) {
  return {
    Type: 'bind' as const,
    Source: mount.hostPath,
    Target: mount.containerPath,
    ReadOnly: mount.readOnly,
    BindOptions: {
      Propagation: mount.propagation === 'private' ? ('rprivate' as const) : mount.propagation,
      ...(mount.readOnly ? recursionOption(mount) : {}),
    },
  };
}

/**
 * Returns the options that control whether a read-only mount is recursive. Docker 25 and later make it
 * recursive by default, and earlier versions ignore these fields.
 */
function recursionOption({ recursiveReadOnly }: Mount): object {
  if (recursiveReadOnly === undefined) return { ReadOnlyNonRecursive: true };
  return recursiveReadOnly === 'Enabled' ? { ReadOnlyForceRecursive: true } : {};
}

function seccompOption(
  { type }: ContainerConfig['security']['seccomp'],
  profile: string | undefined,
): string[] {
  if (type === 'runtime-default') return [];
  return [`seccomp=${type === 'unconfined' ? type : profile}`];
}
