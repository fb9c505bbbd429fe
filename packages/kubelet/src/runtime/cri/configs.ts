/** Converts the kubelet's configs to CRI's messages. Upstream: `kuberuntime_container_linux.go`. */
import { kernelHostname } from '../../core/hosts-file.ts';
import { LABEL, labelsOf, podLogFolder, SANDBOX_CONTAINER } from '../../core/names.ts';
import {
  type AppliedResources,
  type ContainerConfig,
  type ContainerResources,
  CPU_PERIOD_US,
  type IdRange,
  type NamespaceOptions,
  type PodSandboxConfig,
} from '../../core/runtime.ts';
import { CRI_SIGNALS } from '../../core/signals.ts';
import { protectedPaths } from '../protected-paths.ts';
import { GROUPS_POLICY, NAMESPACE_MODE, PROFILE_TYPE, PROPAGATION, PROTOCOL } from './messages.ts';

export interface SandboxPlaces {
  readonly logRoot: string;
  readonly cgroupParent: string | undefined;
  readonly nodeName: string;
}

export function sandboxMessage(config: PodSandboxConfig, places: SandboxPlaces) {
  const cgroupParent = config.cgroupParent ?? places.cgroupParent;
  const { pod, namespaces, dns } = config;
  return {
    metadata: { ...pod, attempt: config.attempt },
    hostname: namespaces.hostNetwork ? '' : kernelHostname(config),
    logDirectory: `${places.logRoot}/${podLogFolder(pod)}`,
    ...(dns === undefined
      ? {}
      : { dnsConfig: { servers: dns.servers, searches: dns.searches, options: dns.options } }),
    portMappings: (config.portMappings ?? []).map((port) => ({ ...port, protocol: PROTOCOL[port.protocol] })),
    labels: { ...config.labels, ...labelsOf(pod, SANDBOX_CONTAINER, 'podsandbox', places.nodeName) },
    annotations: { ...config.annotations },
    linux: {
      ...(cgroupParent === undefined ? {} : { cgroupParent }),
      sysctls: config.sysctls,
      securityContext: {
        namespaceOptions: namespaceMessage(namespaces, undefined),
        privileged: config.hasPrivileged === true,
        seccomp: { profileType: PROFILE_TYPE['runtime-default'] },
      },
    },
  };
}

function namespaceMessage(namespaces: NamespaceOptions, targetId: string | undefined) {
  const { hostNetwork, hostPid, hostIpc, sharePid, userIds } = namespaces;
  const ids = idMappings(userIds);
  const pid = hostPid ? 'node' : sharePid ? 'pod' : targetId === undefined ? 'container' : 'target';
  return {
    network: hostNetwork ? NAMESPACE_MODE.node : NAMESPACE_MODE.pod,
    pid: NAMESPACE_MODE[pid],
    ipc: hostIpc ? NAMESPACE_MODE.node : NAMESPACE_MODE.pod,
    ...(pid === 'target' ? { targetId } : {}),
    ...(userIds && { usernsOptions: { mode: NAMESPACE_MODE.pod, uids: ids, gids: ids } }),
  };
}

function idMappings(range: IdRange | undefined) {
  return range === undefined ? [] : [{ hostId: range.first, containerId: 0, length: range.count }];
}

/**
 * Builds a CRI `ImageSpec`. CRI-O requires `userSpecifiedImage`, because it checks that name against its
 * signature policy.
 */
function imageSpec(name: string) {
  return { image: name, userSpecifiedImage: name };
}

export function containerMessage(config: ContainerConfig, nodeName: string) {
  const { pod, name, attempt, security } = config;
  const { isOomGroup, memoryBytes = 0 } = config.resources;
  const ids = idMappings(config.namespaces.userIds);
  return {
    metadata: { name, attempt },
    image: imageSpec(config.image),
    command: config.command ?? [],
    args: config.args ?? [],
    workingDir: config.workingDir ?? '',
    envs: config.env.map((text) => {
      const equals = text.indexOf('=');
      return { key: text.slice(0, equals), value: text.slice(equals + 1) };
    }),
    mounts: config.mounts.map(
      ({ hostPath, containerPath, readOnly, recursiveReadOnly, propagation, image }) => ({
        hostPath,
        containerPath,
        readonly: readOnly,
        recursiveReadOnly: recursiveReadOnly !== undefined,
        propagation: PROPAGATION[propagation],
        // An ID-mapped mount shows the files in the pod's user namespace with the same owners that they have
        // on the node.
        uidMappings: ids,
        gidMappings: ids,
        ...(image === undefined ? {} : { image: imageSpec(image.name), imageSubPath: image.subPath }),
      }),
    ),
    devices: config.devices ?? [],
    labels: { ...labelsOf(pod, name, 'container', nodeName), [LABEL.hash]: config.hash },
    annotations: {
      ...config.annotations,
      'io.kubernetes.container.hash': config.hash,
      'io.kubernetes.container.restartCount': String(attempt),
      ...(config.tty ? { [TERMINAL_ANNOTATION]: 'true' } : {}),
      ...(config.stopSignal === undefined ? {} : { [STOP_SIGNAL_ANNOTATION]: config.stopSignal }),
      [RESOURCES_ANNOTATION]: JSON.stringify(appliedOf(config.resources)),
    },
    logPath: `${name}/${attempt}.log`,
    stdin: config.stdin,
    stdinOnce: config.stdinOnce,
    tty: config.tty,
    stopSignal: CRI_SIGNALS.indexOf(config.stopSignal),
    linux: {
      resources: {
        ...resourcesMessage(appliedOf(config.resources)),
        oomScoreAdj: config.resources.oomScoreAdj,
        cpusetCpus: config.resources.cpusetCpus ?? '',
        cpusetMems: config.resources.cpusetMems ?? '',
        // The container would not start without the memory controller. A limit shows that the node has it.
        ...(isOomGroup === true && memoryBytes > 0 && { unified: { 'memory.oom.group': '1' } }),
      },
      securityContext: {
        capabilities: {
          addCapabilities: security.capabilitiesAdd,
          dropCapabilities: security.capabilitiesDrop,
        },
        privileged: security.privileged,
        namespaceOptions: namespaceMessage(config.namespaces, config.targetContainerId),
        ...userMessage(security.user),
        readonlyRootfs: security.readOnlyRootFilesystem,
        supplementalGroups: security.groups.map(Number),
        supplementalGroupsPolicy: GROUPS_POLICY[security.strictGroups === true ? 'strict' : 'merge'],
        noNewPrivs: security.noNewPrivileges,
        ...protectedPaths(security),
        seccomp: {
          profileType: PROFILE_TYPE[security.seccomp.type],
          ...(security.seccomp.type === 'localhost' ? { localhostRef: security.seccomp.path } : {}),
        },
      },
    },
  };
}

export const TERMINAL_ANNOTATION = 'kubelab.dev/terminal';
/** Stores the container's stop signal, for runtimes that ignore that field. */
export const STOP_SIGNAL_ANNOTATION = 'kubelab.dev/stop-signal';
/** Stores the container's initial resources, because CRI does not return them before version 1.27. */
export const RESOURCES_ANNOTATION = 'kubelab.dev/resources';

function appliedOf({
  cpuShares = 0,
  cpuQuotaUs = 0,
  cpuPeriodUs,
  memoryBytes = 0,
}: ContainerResources): AppliedResources {
  return { cpuShares, cpuQuotaUs, cpuPeriodUs, memoryBytes };
}

export function resourcesMessage({ cpuShares, cpuQuotaUs, cpuPeriodUs, memoryBytes }: AppliedResources) {
  return {
    cpuPeriod: cpuPeriodUs ?? CPU_PERIOD_US,
    cpuQuota: cpuQuotaUs === 0 ? -1 : cpuQuotaUs,
    cpuShares,
    // Setting the memory-plus-swap limit equal to the memory limit disables swap.
    ...(memoryBytes === 0 ? {} : { memoryLimitInBytes: memoryBytes, memorySwapLimitInBytes: memoryBytes }),
  };
}

interface UserMessage {
  readonly runAsUser?: { readonly value: number };
  readonly runAsUsername?: string;
  readonly runAsGroup?: { readonly value: number };
}

/** Parses `1000:3000`, `app:3000` or `1000`. */
function userMessage(user: string | undefined): UserMessage {
  if (user === undefined) return {};
  const [name = '', group] = user.split(':');
  return {
    ...(/^\d+$/.test(name) ? { runAsUser: { value: Number(name) } } : { runAsUsername: name }),
    ...(group === undefined ? {} : { runAsGroup: { value: Number(group) } }),
  };
}
