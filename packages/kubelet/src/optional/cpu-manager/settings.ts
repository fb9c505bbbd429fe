/** The flags that give containers CPUs and NUMA nodes for themselves. */
import { type Flags, type FlagSpecs, UsageError } from '@kubelab/component-base';
import type { FeatureGates } from '@kubelab/component-base/feature-gates';
import { parseReserved } from '../../core/node-status.ts';
import type { CpuPolicyOptions } from './core/cpu-assignments.ts';
import { type CpuSet, parseCpuSet } from '../../core/cpu-set.ts';
import type { MemoryAmounts } from '../memory-manager/core/memory-assignments.ts';
import { TOPOLOGY_POLICIES, type TopologyPolicy } from '../topology-manager/core/merge-hints.ts';

export const topologyFlags = {
  'cpu-manager-policy': {
    type: 'string',
    default: 'none',
    description: 'static: containers of Guaranteed pods that ask for whole CPUs get them alone',
  },
  'cpu-manager-policy-options': {
    type: 'list',
    default: [],
    description: 'how CPUs are chosen: full-pcpus-only=true,strict-cpu-reservation=true and others',
  },
  'cpu-manager-reconcile-period': {
    type: 'duration',
    default: 10_000,
    description: 'how often the CPUs of running containers are looked at, beside each change',
  },
  'reserved-cpus': {
    type: 'string',
    description: 'CPUs that no container gets alone, 0-1; instead of the number that is reserved',
  },
  'memory-manager-policy': {
    type: 'string',
    default: 'None',
    description: 'Static: containers of Guaranteed pods get their memory from as few NUMA nodes as possible',
  },
  'reserved-memory': {
    type: 'string',
    default: '',
    description: 'what is reserved on each NUMA node, 0:memory=1Gi;1:memory=512Mi',
  },
  'topology-manager-policy': {
    type: 'string',
    default: 'none',
    description:
      'none, best-effort, restricted or single-numa-node: whether CPUs and memory must be near each other',
  },
  'topology-manager-scope': {
    type: 'string',
    default: 'container',
    description: 'container, or pod: all containers of a pod together',
  },
} as const satisfies FlagSpecs;

export interface TopologySettings {
  /** Undefined: all containers share all CPUs. */
  readonly cpus: { readonly options: CpuPolicyOptions; readonly reconcileMs: number } | undefined;
  readonly reservedCpus: CpuSet | undefined;
  /** By NUMA node; undefined: containers use the memory of any node. */
  readonly reservedMemory: ReadonlyMap<number, MemoryAmounts> | undefined;
  readonly policy: TopologyPolicy;
  readonly isPodScope: boolean;
}

const OPTIONS = {
  'full-pcpus-only': 'fullCoresOnly',
  'distribute-cpus-across-numa': 'acrossNumaNodes',
  'distribute-cpus-across-cores': 'acrossCores',
  'strict-cpu-reservation': 'strictReservation',
} as const satisfies Readonly<Record<string, keyof CpuPolicyOptions>>;
const ALPHA_OPTIONS: ReadonlySet<string> = new Set(['distribute-cpus-across-cores']);
const MISSING_OPTIONS: ReadonlySet<string> = new Set(['align-by-socket', 'prefer-align-cpus-by-uncorecache']);

/** Throws if a value is not known. */
export function topologySettings(
  flags: Flags<typeof topologyFlags>,
  features: FeatureGates,
): TopologySettings {
  const cpuPolicy = choice(flags, 'cpu-manager-policy', ['none', 'static']);
  const memoryPolicy = choice(flags, 'memory-manager-policy', ['None', 'Static']);
  const options = cpuPolicyOptions(flags['cpu-manager-policy-options'], features);
  const reservedCpus = flags['reserved-cpus'];
  return {
    cpus: cpuPolicy === 'none' ? undefined : { options, reconcileMs: flags['cpu-manager-reconcile-period'] },
    reservedCpus: reservedCpus === undefined || reservedCpus === '' ? undefined : parseCpuSet(reservedCpus),
    reservedMemory: memoryPolicy === 'None' ? undefined : parseReservedMemory(flags['reserved-memory']),
    policy: choice(flags, 'topology-manager-policy', TOPOLOGY_POLICIES),
    isPodScope: choice(flags, 'topology-manager-scope', ['container', 'pod']) === 'pod',
  };
}

function choice<T extends string>(
  flags: Flags<typeof topologyFlags>,
  name: keyof typeof topologyFlags,
  known: readonly T[],
): T {
  const value = known.find((each) => each === flags[name]);
  if (value === undefined)
    throw new Error(`--${name}: "${String(flags[name])}" is none of ${known.join(', ')}`);
  return value;
}

function cpuPolicyOptions(pairs: readonly string[], features: FeatureGates): CpuPolicyOptions {
  const options = {
    fullCoresOnly: false,
    acrossNumaNodes: false,
    acrossCores: false,
    strictReservation: false,
  };
  for (const pair of pairs) {
    const [name = '', value] = pair.split('=', 2);
    if (MISSING_OPTIONS.has(name))
      throw new Error(`--cpu-manager-policy-options: this kubelet does not have "${name}"`);
    const key = Object.hasOwn(OPTIONS, name) ? OPTIONS[name as keyof typeof OPTIONS] : undefined;
    if (key === undefined) throw new UsageError(`unknown CPU Manager Policy option: "${name}"`);
    if (ALPHA_OPTIONS.has(name) && !features.enabled('CPUManagerPolicyAlphaOptions'))
      throw new UsageError(
        `CPU Manager Policy Alpha-level Options not enabled, but option "${name}" provided`,
      );
    if (value !== 'true' && value !== 'false')
      throw new UsageError(`bad value for option "${name}": ${value}`);
    options[key] = value === 'true';
  }
  if (options.acrossCores && (options.fullCoresOnly || options.acrossNumaNodes))
    throw new UsageError(
      'static policy options distribute-cpus-across-cores cannot be used with full-pcpus-only or distribute-cpus-across-numa',
    );
  return options;
}

/** Parses `0:memory=1Gi,hugepages-2Mi=64Mi;1:memory=512Mi`. */
export function parseReservedMemory(text: string): ReadonlyMap<number, MemoryAmounts> {
  return new Map(
    text
      .split(';')
      .filter((part) => part.trim() !== '')
      .map((part) => {
        const [, node = '', amounts = ''] = /^\s*(\d{1,2}):(.+)$/.exec(part) ?? [];
        if (node === '') throw new Error(`--reserved-memory: "${part}" is not node:type=quantity`);
        return [Number(node), parseReserved('reserved-memory', amounts.split(','))];
      }),
  );
}

/** What is reserved by the flags for the system and for Kubernetes. Certain CPUs replace the number of them. */
export function withReservedCpus(
  { reservedCpus }: TopologySettings,
  reserved: readonly MemoryAmounts[],
): readonly MemoryAmounts[] {
  if (reservedCpus === undefined) return reserved;
  return [...reserved.map((amounts) => ({ ...amounts, cpu: 0 })), { cpu: reservedCpus.size * 1000 }];
}
