/** Interprets the CPU manager's flags for this node. */
import { UsageError } from '@kubelab/component-base';
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import { type CpuSet, formatCpuSet } from '../../core/cpu-set.ts';
import { choiceOf, type KubeletFlags } from '../../flags.ts';
import type { NodeFacts } from '../../machine/node-facts.ts';
import type { CpuTopology } from '../topology-manager/core/cpu-topology.ts';
import type { CpuPolicyOptions } from './core/cpu-assignments.ts';
import { takeCpus } from './core/take-cpus.ts';

const OPTIONS = {
  'full-pcpus-only': 'fullCoresOnly',
  'distribute-cpus-across-numa': 'acrossNumaNodes',
  'distribute-cpus-across-cores': 'acrossCores',
  'strict-cpu-reservation': 'strictReservation',
} as const satisfies Readonly<Record<string, keyof CpuPolicyOptions>>;
const ALPHA_OPTIONS: ReadonlySet<string> = new Set(['distribute-cpus-across-cores']);
const MISSING_OPTIONS: ReadonlySet<string> = new Set(['align-by-socket', 'prefer-align-cpus-by-uncorecache']);

/**
 * Returns the options of the `static` policy, or undefined for the `none` policy, under which all containers
 * share all CPUs. Throws if a flag value is unknown.
 */
export function staticPolicyOptions(flags: KubeletFlags): CpuPolicyOptions | undefined {
  const policy = choiceOf(flags, 'cpu-manager-policy', ['none', 'static']);
  const options = cpuPolicyOptions(
    flags['cpu-manager-policy-options'],
    new FeatureGates(flags['feature-gates']),
  );
  return policy === 'static' ? options : undefined;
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
      throw new Error(`--cpu-manager-policy-options: this kubelet does not support "${name}"`);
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

/**
 * Returns the CPUs that are never assigned exclusively: those in `--reserved-cpus`, or else enough CPUs to
 * cover the node's CPU reservation.
 */
export function reservedCpus(
  facts: Pick<NodeFacts, 'size' | 'allocatable' | 'reservedCpus'>,
  topology: CpuTopology,
): CpuSet {
  const all = new Set(topology.map(({ id }) => id));
  const count = Math.ceil((facts.size.cpuMillis - (facts.allocatable['cpu'] ?? 0)) / 1000);
  const reserved = facts.reservedCpus ?? takeCpus(topology, all, count);
  if (!reserved.isSubsetOf(all))
    throw new Error(
      `--reserved-cpus: ${formatCpuSet(reserved)} is not a subset of the node's CPUs ${formatCpuSet(all)}`,
    );
  return reserved;
}
