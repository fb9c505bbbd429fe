import type { NodeAffinity } from '@kubelab/api';
import { errorMessage, parseDuration } from '@kubelab/component-base';
import { type ProfileConfig, type Shape, unknownFields } from './configuration.ts';
import type { FilterPlugin, PreemptionSearch, ScorePlugin } from './core/framework.ts';
import type { DefaultConstraint } from './core/topology-spread.ts';
import { nodeAffinityWith } from './filters/node-affinity.ts';
import { nodeResourcesFitWith } from './filters/node-resources-fit.ts';
import { podTopologySpreadWith } from './filters/pod-topology-spread.ts';
import { balancedAllocationOf } from './scores/balanced-allocation.ts';
import { type InterPodAffinityArgs, interPodAffinityScoreWith } from './scores/inter-pod-affinity.ts';
import { nodeAffinityScoreWith } from './scores/node-affinity.ts';
import {
  leastAllocatedOf,
  mostAllocatedOf,
  requestedToCapacityRatio,
  type ResourceWeight,
  type UtilizationScore,
} from './scores/node-resources-fit.ts';
import { podTopologySpreadScoreWith } from './scores/pod-topology-spread.ts';
import { volumeBindingScoreWith } from './scores/volume-binding.ts';

/** The plugins built from one `pluginConfig` entry. They replace the default plugins of the same name. */
export interface ConfiguredPlugin {
  readonly filter?: FilterPlugin;
  readonly score?: ScorePlugin;
  readonly preemption?: PreemptionSearch;
  readonly deviceSearchMs?: number;
}

interface FitArgs {
  readonly ignoredResources?: readonly string[];
  readonly ignoredResourceGroups?: readonly string[];
  readonly scoringStrategy?: {
    readonly type?: string;
    readonly resources?: readonly ResourceWeight[];
    readonly requestedToCapacityRatio?: { readonly shape?: readonly UtilizationScore[] };
  };
}

interface SpreadArgs {
  readonly defaultingType?: string;
  readonly defaultConstraints?: readonly DefaultConstraint[];
}

interface PluginKind {
  readonly shape: Shape;
  make?(args: object): ConfiguredPlugin;
}

const weights: Shape = [{ name: 'any', weight: 'any' }];
const points: Shape = [{ utilization: 'any', score: 'any' }];

/**
 * The argument schema of each upstream plugin. If an entry has no `make` function, its arguments are accepted
 * but ignored.
 */
const KINDS: Readonly<Record<string, PluginKind>> = {
  NodeResourcesFit: {
    shape: {
      ignoredResources: 'any',
      ignoredResourceGroups: 'any',
      scoringStrategy: {
        type: 'any',
        resources: weights,
        requestedToCapacityRatio: { shape: points },
      },
    },
    make: (args: FitArgs) => ({
      filter: nodeResourcesFitWith(args.ignoredResources, args.ignoredResourceGroups),
      score: scoringStrategy(args.scoringStrategy),
    }),
  },
  NodeResourcesBalancedAllocation: {
    shape: { resources: weights },
    make: ({ resources }: { readonly resources?: readonly ResourceWeight[] }) =>
      resources?.length ? { score: balancedAllocationOf(resources.map(({ name }) => name)) } : {},
  },
  NodeAffinity: {
    shape: { addedAffinity: 'any' },
    make: ({ addedAffinity }: { readonly addedAffinity?: NodeAffinity }) => ({
      filter: nodeAffinityWith(addedAffinity),
      score: nodeAffinityScoreWith(addedAffinity),
    }),
  },
  PodTopologySpread: {
    shape: {
      defaultingType: 'any',
      defaultConstraints: [{ maxSkew: 'any', topologyKey: 'any', whenUnsatisfiable: 'any' }],
    },
    make({ defaultingType = 'System', defaultConstraints = [] }: SpreadArgs) {
      if (defaultingType === 'List')
        return {
          filter: podTopologySpreadWith(defaultConstraints),
          score: podTopologySpreadScoreWith(defaultConstraints),
        };
      if (defaultingType !== 'System')
        throw new Error(`defaultingType "${defaultingType}" must be one of ["System" "List"]`);
      if (defaultConstraints.length > 0)
        throw new Error('when .defaultingType is System, .defaultConstraints must be empty');
      return {};
    },
  },
  InterPodAffinity: {
    shape: { hardPodAffinityWeight: 'any', ignorePreferredTermsOfExistingPods: 'any' },
    make: (args: InterPodAffinityArgs) => ({ score: interPodAffinityScoreWith(args) }),
  },
  DefaultPreemption: {
    shape: { minCandidateNodesPercentage: 'any', minCandidateNodesAbsolute: 'any' },
    make: (preemption: PreemptionSearch) => ({ preemption: checkedSearch(preemption) }),
  },
  VolumeBinding: {
    shape: { bindTimeoutSeconds: 'any', shape: points },
    make: ({ shape }: { readonly shape?: readonly UtilizationScore[] }) =>
      shape?.length ? { score: volumeBindingScoreWith(checkedShape(shape)) } : {},
  },
  DynamicResources: {
    shape: { filterTimeout: 'any', bindingTimeout: 'any' },
    make: ({ filterTimeout }: { readonly filterTimeout?: string | null }) => {
      if (filterTimeout === undefined || filterTimeout === null) return {};
      const deviceSearchMs = parseDuration(filterTimeout);
      if (deviceSearchMs === undefined || deviceSearchMs < 0)
        throw new Error('filterTimeout must be a duration of 0s or more');
      return { deviceSearchMs };
    },
  },
};

/** Builds the plugins from `pluginConfig`, keyed by name. Throws if an argument is invalid. */
export function configuredPlugins({ pluginConfig = [] }: ProfileConfig): Map<string, ConfiguredPlugin> {
  const configured = new Map<string, ConfiguredPlugin>();
  for (const { name, args = {} } of pluginConfig) {
    const kind = KINDS[name];
    if (kind === undefined) throw new Error(`pluginConfig: "${name}" takes no arguments`);
    if (configured.has(name)) throw new Error(`pluginConfig: repeated config for plugin ${name}`);
    const { apiVersion: _, kind: __, ...own } = args as Readonly<Record<string, unknown>>;
    const [unknown] = unknownFields(own, kind.shape, '');
    if (unknown !== undefined) throw new Error(`pluginConfig: unknown field "${unknown}" for plugin ${name}`);
    try {
      configured.set(name, kind.make?.(own) ?? {});
    } catch (error) {
      throw new Error(`pluginConfig: ${name}: ${errorMessage(error)}`, { cause: error });
    }
  }
  return configured;
}

function scoringStrategy({
  type = 'LeastAllocated',
  resources: given,
  requestedToCapacityRatio: ratio,
}: NonNullable<FitArgs['scoringStrategy']> = {}): ScorePlugin {
  const resources = given?.length
    ? given.map(({ name, weight }) => ({ name, weight: weight || 1 }))
    : undefined;
  for (const { name, weight } of resources ?? []) {
    if (!(weight >= 1 && weight <= 100))
      throw new Error(`resource weight of ${name} not in valid range [1, 100]`);
  }
  switch (type) {
    case 'LeastAllocated':
      return leastAllocatedOf(resources);
    case 'MostAllocated':
      return mostAllocatedOf(resources);
    case 'RequestedToCapacityRatio':
      return requestedToCapacityRatio(checkedShape(ratio?.shape ?? []), resources);
    default:
      throw new Error(`unknown scoringStrategy "${type}"`);
  }
}

function checkedSearch(search: PreemptionSearch): PreemptionSearch {
  const { minCandidateNodesPercentage: percentage = 10, minCandidateNodesAbsolute: absolute = 100 } = search;
  if (!(percentage >= 0 && percentage <= 100))
    throw new Error('minCandidateNodesPercentage not in valid range [0, 100]');
  if (!(absolute >= 0)) throw new Error('minCandidateNodesAbsolute not in valid range [0, inf)');
  if (percentage === 0 && absolute === 0)
    throw new Error('minCandidateNodesPercentage and minCandidateNodesAbsolute cannot both be zero');
  return search;
}

function checkedShape(shape: readonly UtilizationScore[]): readonly UtilizationScore[] {
  if (shape.length === 0) throw new Error('at least one point must be specified in shape');
  for (const [index, { utilization, score }] of shape.entries()) {
    if (!(utilization >= 0 && utilization <= 100)) throw new Error('utilization not in valid range [0, 100]');
    if (!(score >= 0 && score <= 10)) throw new Error('score not in valid range [0, 10]');
    if (index > 0 && utilization <= (shape[index - 1]?.utilization ?? 0))
      throw new Error('utilization values must be sorted in increasing order');
  }
  return shape;
}
