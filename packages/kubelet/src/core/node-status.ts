/** Creates the status of the Node object. Upstream: `nodestatus/setters.go`. */

import {
  aggregateMessages,
  amountOf,
  canonicalQuantity,
  getCondition,
  type NodeCondition,
  type NodeStatus,
  resourceAmounts,
  transitionTime,
} from '@kubelab/api';
import type { DeepReadonly } from '@kubelab/client';
import { rfc3339 } from '@kubelab/component-base';
import type { EngineFeatures } from './runtime.ts';
import { featureStatus } from './runtime-features.ts';

export interface NodeStatusInput {
  readonly nodeName: string;
  readonly addresses: readonly string[];
  readonly capacity: Readonly<Record<string, string>>;
  readonly allocatable: Readonly<Record<string, string>>;
  /** The node's current pressure conditions: `MemoryPressure`, `DiskPressure`, `PIDPressure`. */
  readonly pressures: ReadonlySet<string>;
  readonly port: number;
  readonly system: SystemInfo;
  readonly kubeletVersion: string;
  readonly declaredFeatures: readonly string[];
  /** The runtime's name and version, such as `docker://20.10.24`. Undefined while the runtime is down. */
  readonly runtimeVersion: string | undefined;
  /** Undefined until the runtime has responded for the first time. */
  readonly runtimeFeatures?: EngineFeatures | undefined;
  readonly hasPodCidr: boolean;
  /** True if a separately installed CNI plugin provides the pod network. */
  readonly usesCniPlugin?: boolean;
  /** Why the runtime cannot connect pods to the network, for example because it has no CNI configuration. */
  readonly networkProblem?: string | undefined;
  readonly images: readonly {
    readonly names: readonly string[];
    readonly digests?: readonly string[];
    readonly sizeBytes: number;
  }[];
  readonly volumesInUse?: readonly string[];
  readonly previous: DeepReadonly<NodeStatus> | undefined;
  readonly nowMs: number;
  readonly isShuttingDown?: boolean;
  /** The number of devices that device plugins provide, keyed by resource name. */
  readonly devices?: ReadonlyMap<string, { readonly capacity: number; readonly allocatable: number }>;
}

/** Information about the machine. */
export interface SystemInfo {
  readonly machineId: string;
  readonly systemUuid: string;
  readonly bootId: string;
  readonly kernelVersion: string;
  readonly osImage: string;
  readonly os: string;
  readonly arch: string;
  readonly swapBytes?: number;
  /** Undefined if the node does not report this. */
  readonly isInUserNamespace?: boolean | undefined;
}

const IMAGES_MAX = 50;
const IMAGE_NAMES_MAX = 5;

/**
 * Returns the extended resources that other programs have added to the node, such as `example.com/dongle`.
 * Their whole capacity is allocatable.
 */
export function extendedResources(status: DeepReadonly<NodeStatus> | undefined): Record<string, string> {
  return Object.fromEntries(
    Object.entries(status?.capacity ?? {}).filter(([name]) => isExtendedResource(name)),
  );
}

export function isExtendedResource(name: string): boolean {
  return /^[^/]+\/[^/]+$/.test(name) && !name.includes('kubernetes.io/');
}

export function nodeStatus(input: NodeStatusInput): NodeStatus {
  const { system, previous } = input;
  const extended = extendedResources(previous);
  const devices = (side: 'capacity' | 'allocatable') =>
    Object.fromEntries([...(input.devices ?? [])].map(([name, counts]) => [name, String(counts[side])]));
  return {
    addresses: [
      ...input.addresses.map((address) => ({ type: 'InternalIP', address })),
      { type: 'Hostname', address: input.nodeName },
    ],
    capacity: asStored({ ...extended, ...devices('capacity'), ...input.capacity }),
    allocatable: asStored({ ...extended, ...devices('allocatable'), ...input.allocatable }),
    conditions: conditions(input),
    daemonEndpoints: { kubeletEndpoint: { Port: input.port } },
    declaredFeatures: [...input.declaredFeatures],
    ...(input.runtimeFeatures && featureStatus(input.runtimeFeatures)),
    images: input.images
      .map(({ names, digests = [], sizeBytes }) => ({
        names: [...digests, ...names].slice(0, IMAGE_NAMES_MAX),
        sizeBytes,
      }))
      .filter(({ names }) => names.length > 0)
      .toSorted((a, b) => b.sizeBytes - a.sizeBytes)
      .slice(0, IMAGES_MAX)
      // The API server omits a size of 0, so reporting it would look like a change on every sync.
      .map((image) => (image.sizeBytes === 0 ? { names: image.names } : image)),
    nodeInfo: {
      architecture: system.arch,
      bootID: system.bootId,
      containerRuntimeVersion:
        input.runtimeVersion ??
        previous?.nodeInfo?.containerRuntimeVersion.replace(/\/\/.*/, '//Unknown') ??
        '',
      kernelVersion: system.kernelVersion,
      kubeProxyVersion: '',
      kubeletVersion: input.kubeletVersion,
      machineID: system.machineId,
      operatingSystem: system.os,
      osImage: system.osImage,
      ...(system.isInUserNamespace !== undefined && { runningInUserNamespace: system.isInUserNamespace }),
      ...(system.swapBytes ? { swap: { capacity: system.swapBytes } } : {}),
      systemUUID: system.systemUuid,
    },
    volumesInUse: [...(input.volumesInUse ?? [])],
  };
}

/**
 * Converts quantities to the canonical form that the API server stores, such as `1Gi` for `1024Mi`. Any other
 * form would look like a change on every sync.
 */
function asStored(quantities: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(quantities).map(([name, quantity]) => [name, canonicalQuantity(quantity)]),
  );
}

/** The reason and message of each condition, both without and with pressure. */
const PRESSURES = [
  {
    type: 'MemoryPressure',
    good: ['KubeletHasSufficientMemory', 'kubelet has sufficient memory available'],
    bad: ['KubeletHasInsufficientMemory', 'kubelet has insufficient memory available'],
  },
  {
    type: 'DiskPressure',
    good: ['KubeletHasNoDiskPressure', 'kubelet has no disk pressure'],
    bad: ['KubeletHasDiskPressure', 'kubelet has disk pressure'],
  },
  {
    type: 'PIDPressure',
    good: ['KubeletHasSufficientPID', 'kubelet has sufficient PID available'],
    bad: ['KubeletHasInsufficientPID', 'kubelet has insufficient PID available'],
  },
] as const;

/** The condition types that the kubelet writes. It does not change other conditions. */
export const OWN_CONDITIONS: ReadonlySet<string> = new Set([
  'NetworkUnavailable',
  ...PRESSURES.map(({ type }) => type),
  'Ready',
]);

function conditions({
  previous,
  nowMs,
  runtimeVersion,
  hasPodCidr,
  usesCniPlugin = false,
  networkProblem,
  pressures,
  isShuttingDown = false,
}: NodeStatusInput): NodeCondition[] {
  const now = rfc3339(nowMs);
  const condition = (type: string, status: string, reason: string, message: string): NodeCondition => {
    const lastTransitionTime = transitionTime(getCondition(previous?.conditions, type), status, now);
    return { type, status, reason, message, lastHeartbeatTime: now, lastTransitionTime };
  };
  const problems = [
    ...(isShuttingDown ? ['node is shutting down'] : []),
    ...(runtimeVersion === undefined ? ['container runtime is down'] : []),
    ...(hasPodCidr ? [] : ['container runtime network not ready: the pod CIDR of the node is not known yet']),
    ...(networkProblem === undefined ? [] : [networkProblem]),
  ];
  return [
    // With the built-in network, the kubelet sets up the routes, so the network is available as soon as the
    // node has its pod CIDR. A separately installed CNI plugin sets this condition itself.
    ...(hasPodCidr && !usesCniPlugin
      ? [
          condition(
            'NetworkUnavailable',
            'False',
            'RouteCreated',
            'kubelet manages the routes to other nodes',
          ),
        ]
      : []),
    ...PRESSURES.map(({ type, good, bad }) =>
      pressures.has(type)
        ? condition(type, 'True', bad[0], bad[1])
        : condition(type, 'False', good[0], good[1]),
    ),
    problems.length === 0
      ? condition('Ready', 'True', 'KubeletReady', 'kubelet is posting ready status')
      : condition('Ready', 'False', 'KubeletNotReady', aggregateMessages(problems)),
  ];
}

/** Returns the status without heartbeat times, for detecting changes that have to be written immediately. */
export function withoutHeartbeats(status: DeepReadonly<NodeStatus> | undefined): unknown {
  return {
    ...status,
    conditions: status?.conditions?.map(({ lastHeartbeatTime: _, ...rest }) => rest),
  };
}

/** Returns the labels that every kubelet sets on its Node. */
export function nodeLabels(nodeName: string, os: string, arch: string): Record<string, string> {
  return {
    'beta.kubernetes.io/arch': arch,
    'beta.kubernetes.io/os': os,
    'kubernetes.io/arch': arch,
    'kubernetes.io/hostname': nodeName,
    'kubernetes.io/os': os,
  };
}

/**
 * Returns the capacity minus the reserved amounts. If a resource has a reservation, its quantity is rewritten
 * in millicores, KiB or bytes.
 */
export function allocatableOf(
  capacity: Readonly<Record<string, string>>,
  ...reserved: readonly Readonly<Record<string, number>>[]
): Record<string, string> {
  return Object.fromEntries(
    Object.entries(capacity).map(([name, quantity]) => {
      const kept = reserved.reduce((sum, part) => sum + (part[name] ?? 0), 0);
      if (kept === 0) return [name, quantity];
      const left = Math.max(0, amountOf(name, quantity) - kept);
      const isWhole = name === 'memory' && left % 1024 === 0;
      return [name, name === 'cpu' ? `${left}m` : isWhole ? `${left / 1024}Ki` : String(left)];
    }),
  );
}

/** Parses `--kube-reserved=cpu=100m,memory=200Mi`. */
export function parseReserved(flag: string, pairs: readonly string[]): Record<string, number> {
  return resourceAmounts(parseQuantities(flag, pairs));
}

function parseQuantities(flag: string, pairs: readonly string[]): Record<string, string> {
  return Object.fromEntries(
    pairs.map((pair) => {
      const [name = '', value = ''] = pair.split('=');
      if (name === '' || value === '')
        throw new Error(`--${flag}: "${pair}" is not in the form name=quantity`);
      return [name, value];
    }),
  );
}

/** Parses capacity values such as `cpu=4,memory=4Gi,pods=110`, which override `defaults`. */
export function parseCapacity(
  pairs: readonly string[],
  defaults: Readonly<Record<string, string>>,
): Record<string, string> {
  return { ...defaults, ...parseQuantities('node-capacity', pairs) };
}
