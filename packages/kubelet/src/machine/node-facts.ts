import { dirname, join } from 'node:path';
import { resourceAmounts } from '@kubelab/api';
import { parseDuration } from '@kubelab/component-base';
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import { splitList } from '@kubelab/component-base/ip';
import { type CpuSet, parseCpuSet } from '../core/cpu-set.ts';
import { declaredFeatures } from '../core/declared-features.ts';
import {
  parseThresholds,
  reservedByThresholds,
  softThresholds,
  type Threshold,
} from '../core/eviction-thresholds.ts';
import type { FieldContext } from '../core/field-ref.ts';
import type { MemoryControls } from '../core/memory-controls.ts';
import { allocatableOf, parseCapacity, parseReserved } from '../core/node-status.ts';
import type { NodeSize } from '../core/resources.ts';
import type { Runtime } from '../core/runtime.ts';
import { parseAllowedSysctls, parseDefaultSysctls } from '../core/sysctls.ts';
import type { PodObject } from '../core/types.ts';
import { type KubeletFlagSpec, type KubeletFlags, kubeletFlags } from '../flags.ts';
import type { Machine } from './system-info.ts';

type Quantities = Readonly<Record<string, string>>;

/** Values derived from the flags, the machine and the runtime. They do not change while the kubelet runs. */
export interface NodeFacts extends Pick<Machine, 'nodeName' | 'system' | 'nodeDns'> {
  readonly gates: FeatureGates;
  readonly declaredFeatures: readonly string[];
  readonly hostIp: string;
  /** All addresses of the node, `hostIp` first. */
  readonly hostIps: readonly string[];
  /** The quantities as they appear in the Node's status. */
  readonly quantities: { readonly capacity: Quantities; readonly allocatable: Quantities };
  /** The allocatable amount of each resource: CPU in millicores, others in whole units. */
  readonly allocatable: Readonly<Record<string, number>>;
  /** The node's total size, including reserved resources. */
  readonly size: NodeSize;
  /** The node's size minus the resources reserved for the system and for Kubernetes. */
  readonly unreserved: NodeSize;
  readonly reservedCpus: CpuSet | undefined;
  readonly thresholds: readonly Threshold[];
  /** The unsafe sysctls that pods may set. */
  readonly allowedSysctls: readonly string[];
  /** The sysctls of every pod that does not set them itself. */
  readonly defaultSysctls: Readonly<Record<string, string>>;
  readonly certDir: string;
  /** kubelab's own paths, which pods may not mount. */
  readonly ownPaths: readonly string[];
  /** Whether the node has a mount namespace of its own, in which it may mount volumes and open devices. */
  readonly hasOwnMounts: boolean;
  /** Undefined if pods have no cgroups. */
  readonly cgroupRoot: string | undefined;
  /** The folder for kubelet plugins. Undefined if the node does not support plugins and drivers. */
  readonly pluginDir: string | undefined;
}

/** A hollow node must not modify the machine, because other nodes share it. */
const HOLLOW = { thresholds: [], hasOwnMounts: false, cgroupRoot: undefined, pluginDir: undefined };

/** Computes the node's facts. Throws if a flag has an invalid value. */
export function nodeFacts(
  flags: KubeletFlags,
  machine: Machine,
  runtime: Pick<Runtime, 'isHollow'>,
): NodeFacts {
  const onMachine = runtime.isHollow
    ? HOLLOW
    : {
        thresholds: evictionThresholds(flags),
        hasOwnMounts: true,
        cgroupRoot: flags['cgroup-root'],
        pluginDir: flags['plugin-dir'],
      };
  const pods = flags['max-pods'] === undefined ? [] : [`pods=${flags['max-pods']}`];
  const capacity = parseCapacity([...flags['node-capacity'], ...pods], machine.capacity);
  const cpuList = flags['reserved-cpus'] ?? '';
  const reservedCpus = cpuList === '' ? undefined : parseCpuSet(cpuList);
  const unreserved = allocatableOf(capacity, ...reservedAmounts(flags, reservedCpus));
  const allocatable = allocatableOf(
    unreserved,
    reservedByThresholds(onMachine.thresholds, resourceAmounts(capacity)),
  );
  const hostIps = splitList(flags['node-ip']);
  const gates = new FeatureGates(flags['feature-gates']);
  checkSettings(flags, gates);

  return {
    ...onMachine,
    gates,
    declaredFeatures: declaredFeatures(gates),
    nodeName: machine.nodeName,
    system: {
      ...machine.system,
      ...(!gates.enabled('KubeletInUserNamespace') && { isInUserNamespace: undefined }),
    },
    nodeDns: machine.nodeDns,
    hostIp: hostIps[0] ?? '',
    hostIps,
    quantities: { capacity, allocatable },
    allocatable: resourceAmounts(allocatable),
    size: {
      ...sizeOf(capacity),
      oomScoreMin: machine.oomScoreMin,
      missingControllers: flags['missing-cgroup-controllers'],
      cpuPeriodUs: flags['cpu-cfs-quota-period'] * 1000,
      memoryControls: memoryControls(flags, machine, sizeOf(capacity), sizeOf(allocatable)),
    },
    unreserved: sizeOf(unreserved),
    reservedCpus,
    allowedSysctls: parseAllowedSysctls(flags['allowed-unsafe-sysctls']),
    defaultSysctls: parseDefaultSysctls(flags['default-pod-sysctls']),
    certDir: flags['cert-dir'] ?? join(flags['root-dir'], 'pki'),
    ownPaths: ownPaths(flags),
  };
}

/** Throws if a setting belongs to a feature that is turned off, or contradicts another setting. */
function checkSettings(flags: KubeletFlags, gates: FeatureGates): void {
  const needs = (name: keyof KubeletFlags, isOn: boolean) => {
    const spec: KubeletFlagSpec = kubeletFlags[name];
    if (!isOn && String(flags[name]) !== String(spec.default))
      throw new Error(`--${name} cannot be set while its feature gate is turned off`);
  };
  needs('cpu-cfs-quota-period', gates.enabled('CustomCPUCFSQuotaPeriod'));
  needs('default-pod-sysctls', gates.enabled('DefaultPodSysctls'));
  needs('max-container-restart-period', gates.enabled('KubeletCrashLoopBackOffMax'));
  needs('memory-reservation-policy', gates.enabled('MemoryQoS'));
  needs('memory-throttling-factor', gates.enabled('MemoryQoS'));
  needs('shutdown-grace-period-by-pod-priority', gates.enabled('GracefulNodeShutdownBasedOnPodPriority'));

  if (flags['shutdown-grace-period-by-pod-priority'].length > 0 && flags['shutdown-grace-period'] > 0)
    throw new Error('--shutdown-grace-period-by-pod-priority and --shutdown-grace-period cannot both be set');
}

/** Returns undefined if all of the controls are off. */
function memoryControls(
  flags: KubeletFlags,
  { system: { swapBytes = 0 } }: Machine,
  capacity: NodeSize,
  allocatable: NodeSize,
): MemoryControls | undefined {
  const throttlingFactor = flags['memory-throttling-factor'];
  const protectsRequests = flags['memory-reservation-policy'] === 'TieredReservation';
  const swapRatio = flags['swap-behavior'] === 'LimitedSwap' ? swapBytes / capacity.memoryBytes : undefined;
  if (!protectsRequests && (throttlingFactor ?? swapRatio) === undefined) return undefined;
  return { throttlingFactor, protectsRequests, swapRatio, allocatableBytes: allocatable.memoryBytes };
}

export function evictionThresholds(flags: KubeletFlags): Threshold[] {
  const graces = flags['eviction-soft-grace-period'].map((text) => {
    const [signal = '', duration = ''] = text.split('=');
    const ms = parseDuration(duration);
    if (ms === undefined)
      throw new Error(`--eviction-soft-grace-period: "${text}" does not have the form signal=duration`);
    return [signal, ms] as const;
  });
  return [
    ...parseThresholds('eviction-hard', flags['eviction-hard']),
    ...softThresholds(flags['eviction-soft'], new Map(graces)),
  ];
}

/**
 * Returns the resources reserved for Kubernetes and the system. An explicit list of CPUs overrides the
 * reserved CPU count.
 */
function reservedAmounts(flags: KubeletFlags, cpus: CpuSet | undefined): Record<string, number>[] {
  const reserved = (['kube-reserved', 'system-reserved'] as const).map((name) =>
    parseReserved(name, flags[name]),
  );
  if (cpus === undefined) return reserved;
  return [...reserved.map((amounts) => ({ ...amounts, cpu: 0 })), { cpu: cpus.size * 1000 }];
}

export function sizeOf(quantities: Quantities): NodeSize {
  const { cpu = 0, memory = 0 } = resourceAmounts(quantities);
  return { cpuMillis: cpu, memoryBytes: memory };
}

/**
 * Exceptions to `ownPaths`: pods may mount these folders. In kubeadm's layout, control plane pods and volume
 * drivers need them.
 */
const SHARED_WITH_PODS = new Set(['/etc/kubernetes', '/var/lib/kubelet', '/var/lib/kubelet/pki']);

/**
 * Returns the paths that pods may not mount: the socket of a shared engine, and every folder that holds the
 * node's state or keys.
 */
export function ownPaths(flags: KubeletFlags): string[] {
  const keys = [flags.kubeconfig, flags['tls-private-key-file'], flags['images-client-key']];
  const files = [...keys, flags['pod-cidr-file'], flags['cert-dir']];
  const folders = [flags['root-dir'], ...files.flatMap((path) => (path === undefined ? [] : dirname(path)))];
  const socket = /^unix:\/\/(.*)/.exec(flags['container-runtime-endpoint'])?.[1];
  return [
    ...folders.filter((folder) => !SHARED_WITH_PODS.has(folder)),
    ...(socket === undefined || flags['private-runtime'] ? [] : [socket]),
  ];
}

/** Returns the values that the downward API can expose to a pod. */
export function fieldContext(
  { hostIps, allocatable }: Pick<NodeFacts, 'hostIps' | 'allocatable'>,
  pod: PodObject,
  podIps: readonly string[],
): FieldContext {
  const { cpu = 0, memory = 0, 'ephemeral-storage': storage = 0 } = allocatable;
  return {
    pod,
    podIps,
    hostIps,
    allocatable: { cpuMillis: cpu, memoryBytes: memory, ephemeralStorageBytes: storage },
  };
}
