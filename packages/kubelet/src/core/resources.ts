/** Converts a container's requests, limits and security context to the form that runtimes need. */
import { amountOf, bytesOf, cpuMillis, isSidecar, podQosClass, podRequests } from '@kubelab/api';
import type { MemoryControls } from './memory-controls.ts';
import {
  type ContainerResources,
  type ContainerSecurity,
  CPU_PERIOD_US,
  type NamespaceOptions,
  type SeccompProfile,
} from './runtime.ts';
import type { ContainerSpec, PodObject } from './types.ts';

const SHARES_PER_CPU = 1024;
const SHARES_MIN = 2;
/** The smallest CPU quota that the kernel accepts. */
const QUOTA_US_MIN = 1_000;
/** The smallest memory limit that container engines accept. */
const MEMORY_BYTES_MIN = 6 * 1024 * 1024;
const OOM_BEST_EFFORT = 1000;
const OOM_GUARANTEED = -997;
/** The priority value of the `system-node-critical` PriorityClass. */
const NODE_CRITICAL_PRIORITY = 2_000_001_000;

/**
 * The resources of the whole node. They cap CPU quotas, because the kernel rejects a quota larger than that
 * of the node's own cgroup.
 */
export interface NodeSize {
  readonly cpuMillis: number;
  readonly memoryBytes: number;
  /**
   * The lowest OOM score for containers. The default is 0, because lower scores need a capability that a node
   * in a container may lack.
   */
  readonly oomScoreMin?: number | undefined;
  /**
   * The cgroup controllers that the kernel lacks, such as `cpu` or `memory`. The runtime would fail to start
   * a container with a limit that needs one of them.
   */
  readonly missingControllers?: readonly string[] | undefined;
  readonly cpuPeriodUs?: number;
  readonly memoryControls?: MemoryControls | undefined;
}

/** A container with exclusive CPUs gets no quota, which could only throttle it in error. */
export function containerResources(
  pod: PodObject,
  container: ContainerSpec,
  node: NodeSize,
  hasExclusiveCpus = false,
): ContainerResources {
  const cpuRequest = container.resources?.requests?.['cpu'];
  const lacks = (controller: string) => node.missingControllers?.includes(controller) === true;
  const cpuLimit = lacks('cpu') ? 0 : limitOf(pod, container, 'cpu');
  const memoryLimit = lacks('memory') ? 0 : limitOf(pod, container, 'memory');
  return {
    ...(lacks('cpu')
      ? {}
      : { cpuShares: cpuShares(cpuRequest === undefined ? cpuLimit : cpuMillis(cpuRequest)) }),
    ...(cpuLimit === 0 || hasExclusiveCpus ? {} : cpuQuota(cpuLimit, node)),
    ...(memoryLimit === 0 ? {} : { memoryBytes: Math.max(MEMORY_BYTES_MIN, memoryLimit) }),
    oomScoreAdj: Math.max(oomScore(pod, container, node), node.oomScoreMin ?? 0),
  };
}

/** Returns the container's limit, or else the pod-level limit, or 0 if neither is set. */
export function limitOf(pod: PodObject, container: ContainerSpec, name: string): number {
  const amount = ({ resources }: Pick<ContainerSpec, 'resources'>) =>
    amountOf(name, resources?.limits?.[name] ?? 0);
  return amount(container) || amount(pod.spec);
}

export function cpuShares(requestMillis: number): number {
  return Math.max(SHARES_MIN, Math.floor((requestMillis * SHARES_PER_CPU) / 1000));
}

export function cpuQuota(
  limitMillis: number,
  { cpuMillis: nodeMillis, cpuPeriodUs = CPU_PERIOD_US }: NodeSize,
) {
  const cpuQuotaUs = Math.max(
    QUOTA_US_MIN,
    Math.floor((Math.min(limitMillis, nodeMillis) * cpuPeriodUs) / 1000),
  );
  return { cpuQuotaUs, ...(cpuPeriodUs !== CPU_PERIOD_US && { cpuPeriodUs }) };
}

/**
 * Determines which containers are killed first when the node runs out of memory. Upstream: `qos/policy.go`.
 */
function oomScore(pod: PodObject, container: ContainerSpec, node: NodeSize): number {
  const qos = podQosClass(pod);
  if (qos === 'Guaranteed' || pod.spec.priority === NODE_CRITICAL_PRIORITY) return OOM_GUARANTEED;
  if (qos === 'BestEffort') return OOM_BEST_EFFORT;
  const requestOf = ({ resources }: ContainerSpec) =>
    bytesOf(resources?.requests?.['memory'] ?? resources?.limits?.['memory'] ?? 0);
  // If the pod-level memory request exceeds the sum of the containers' requests, the difference is divided
  // equally among the containers.
  const { containers, initContainers = [], resources } = pod.spec;
  const ofContainers = podRequests({ spec: { containers, initContainers } })['memory'] ?? 0;
  const rest = Math.max(0, bytesOf(resources?.requests?.['memory'] ?? 0) - ofContainers);
  const share = Math.floor(rest / (containers.length + initContainers.length));
  const scoreOf = (bytes: number) =>
    OOM_BEST_EFFORT - Math.floor((OOM_BEST_EFFORT * (bytes + share)) / Math.max(1, node.memoryBytes));
  const own = scoreOf(requestOf(container));
  // A sidecar must not be OOM-killed before the main containers.
  const score = isSidecar(container)
    ? Math.min(own, scoreOf(Math.min(...pod.spec.containers.map(requestOf))))
    : own;
  return Math.min(OOM_BEST_EFFORT - 1, Math.max(OOM_BEST_EFFORT + OOM_GUARANTEED, score));
}

export function namespaceOptions(pod: PodObject): NamespaceOptions {
  const { hostNetwork = false, hostPID = false, hostIPC = false, shareProcessNamespace = false } = pod.spec;
  return { hostNetwork, hostPid: hostPID, hostIpc: hostIPC, sharePid: shareProcessNamespace };
}

/**
 * Returns the container's security settings for the runtime. `imageUser` is the image's USER. It is
 * passed on explicitly, because containerd would otherwise add root's groups instead of that user's.
 */
export function containerSecurity(
  pod: PodObject,
  container: ContainerSpec,
  imageUser = '',
  seccompDefault = false,
): ContainerSecurity {
  const forPod = pod.spec.securityContext ?? {};
  const own = container.securityContext ?? {};
  const userId = own.runAsUser ?? forPod.runAsUser;
  const groupId = own.runAsGroup ?? forPod.runAsGroup;
  const groups = [
    ...(forPod.supplementalGroups ?? []),
    ...(forPod.fsGroup === undefined ? [] : [forPod.fsGroup]),
  ];
  const userName = userId === undefined ? imageUser.split(':')[0] || '0' : String(userId);
  const user = groupId === undefined ? String(userId ?? imageUser) : `${userName}:${groupId}`;
  const privileged = own.privileged ?? false;
  return {
    ...(user === '' ? {} : { user }),
    groups: groups.map(String),
    ...(forPod.supplementalGroupsPolicy === 'Strict' ? { strictGroups: true } : {}),
    capabilitiesAdd: own.capabilities?.add ?? [],
    capabilitiesDrop: own.capabilities?.drop ?? [],
    privileged,
    readOnlyRootFilesystem: own.readOnlyRootFilesystem ?? false,
    noNewPrivileges: own.allowPrivilegeEscalation === false,
    ...(own.procMount === 'Unmasked' ? { unmaskedProc: true } : {}),
    seccomp: privileged
      ? { type: 'unconfined' }
      : seccompProfile(own.seccompProfile ?? forPod.seccompProfile, seccompDefault),
  };
}

/**
 * Returns the seccomp profile to apply. As in upstream, a container without a profile is unconfined unless
 * the node enables the runtime's default profile.
 */
function seccompProfile(
  wanted: NonNullable<PodObject['spec']['securityContext']>['seccompProfile'],
  isDefaultOn: boolean,
): SeccompProfile {
  if (wanted?.type === 'Localhost') return { type: 'localhost', path: wanted.localhostProfile ?? '' };
  const isDefault = wanted === undefined ? isDefaultOn : wanted.type === 'RuntimeDefault';
  return { type: isDefault ? 'runtime-default' : 'unconfined' };
}

/**
 * Returns the reason why the container's user violates `runAsNonRoot`, or undefined if the container may run.
 */
export function nonRootProblem(
  pod: PodObject,
  container: ContainerSpec,
  imageUser: string,
): string | undefined {
  const forPod = pod.spec.securityContext ?? {};
  const own = container.securityContext ?? {};
  if ((own.runAsNonRoot ?? forPod.runAsNonRoot) !== true) return undefined;
  const { name, namespace, uid } = pod.metadata;
  const where = `(pod: "${name}_${namespace}(${uid})", container: ${container.name})`;
  const userId = own.runAsUser ?? forPod.runAsUser;
  if (userId !== undefined) {
    return userId === 0 ? `container's runAsUser breaks non-root policy ${where}` : undefined;
  }
  const user = imageUser.split(':')[0] ?? '';
  if (user === '' || user === '0') {
    return `container has runAsNonRoot and image will run as root ${where}`;
  }
  if (/^\d+$/.test(user)) return undefined;
  const problem = `container has runAsNonRoot and image has non-numeric user (${user})`;
  return `${problem}, cannot verify user is non-root ${where}`;
}
