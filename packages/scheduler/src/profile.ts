import { FeatureGates } from '@kubelab/component-base/feature-gates';
import type { ExtensionPoint, ProfileConfig } from './configuration.ts';
import type { FilterPlugin, Profile, ScorePlugin } from './core/framework.ts';
import { RESIZE } from './core/resize.ts';
import { filters } from './filters/index.ts';
import { PARTS } from './optional/parts.ts';
import { configuredPlugins } from './plugin-args.ts';
import { scores } from './scores/index.ts';

/**
 * The plugins that can be named in a configuration. Add your own to `filters/index.ts`, or pass another
 * registry to `buildProfile`.
 */
export interface PluginRegistry {
  readonly filters: readonly FilterPlugin[];
  readonly scores: readonly { readonly plugin: ScorePlugin; readonly weight: number }[];
}
export const defaultPlugins: PluginRegistry = {
  filters: filters.flatMap((next) => [
    ...PARTS.filter(({ filter }) => filter.before === next.name).map(({ filter }) => filter.plugin),
    next,
  ]),
  scores: [...scores, ...PARTS.flatMap(({ score }) => score ?? [])],
};

export const DEFAULT_SCHEDULER_NAME = 'default-scheduler';
const DEVICE_SEARCH_MS = 10_000;
const PREEMPTION = 'DefaultPreemption';
/**
 * Upstream plugins whose behavior is built into this scheduler instead of being implemented as filter or
 * score plugins.
 */
const BUILT_IN = new Set([
  PREEMPTION,
  RESIZE,
  'PrioritySort',
  'SchedulingGates',
  'DefaultBinder',
  'GangScheduling',
  'TopologyPlacementGenerator',
  'PodGroupPodsCount',
]);

/**
 * Builds the profile for one scheduler name: the default plugins minus the disabled ones, plus the enabled
 * ones in configuration order.
 */
export function buildProfile(
  config: ProfileConfig = {},
  registry: PluginRegistry = defaultPlugins,
  features = new FeatureGates([]),
): Profile {
  const known = new Set(
    [...registry.filters, ...registry.scores.map(({ plugin }) => plugin)].map(({ name }) => name),
  );
  for (const set of Object.values(config.plugins ?? {})) {
    for (const { name } of [...(set.enabled ?? []), ...(set.disabled ?? [])]) {
      if (name !== '*' && !BUILT_IN.has(name) && !known.has(name))
        throw new Error(`unknown scheduler plugin "${name}"`);
    }
  }
  /**
   * Returns the plugin's settings, or undefined if it is disabled. An extension point overrides `multiPoint`.
   */
  const entryAt = (point: ExtensionPoint, name: string) => {
    for (const set of [config.plugins?.[point], config.plugins?.multiPoint]) {
      const entry = set?.enabled?.find((each) => each.name === name);
      if (entry !== undefined) return { weight: entry.weight || 1 };
      if (set?.disabled?.some((each) => each.name === name || each.name === '*')) return undefined;
    }
    return {};
  };

  const configured = configuredPlugins(config);
  const scoresVolumes = features.enabled('StorageCapacityScoring');
  if (!scoresVolumes && configured.get('VolumeBinding')?.score !== undefined)
    throw new Error('pluginConfig: VolumeBinding: shape needs the feature gate StorageCapacityScoring');

  return {
    schedulerName: config.schedulerName ?? DEFAULT_SCHEDULER_NAME,
    filters: registry.filters
      .filter(({ name }) => entryAt('filter', name) !== undefined)
      .map((plugin) => configured.get(plugin.name)?.filter ?? plugin),
    scores: registry.scores
      .filter(
        ({ plugin: { name } }) =>
          entryAt('score', name) !== undefined && (scoresVolumes || name !== 'VolumeBinding'),
      )
      .map(({ plugin, weight }) => ({
        plugin: configured.get(plugin.name)?.score ?? plugin,
        weight: entryAt('score', plugin.name)?.weight ?? weight,
      })),
    preemption: configured.get(PREEMPTION)?.preemption,
    deviceSearchMs: features.enabled('DRASchedulerFilterTimeout')
      ? (configured.get('DynamicResources')?.deviceSearchMs ?? DEVICE_SEARCH_MS)
      : 0,
    percentageOfNodesToScore: config.percentageOfNodesToScore,
    canPreempt: entryAt('postFilter', PREEMPTION) !== undefined,
    preemptsForResize:
      features.enabled('InPlacePodVerticalScalingSchedulerPreemption') &&
      entryAt('filter', RESIZE) !== undefined,
  };
}
