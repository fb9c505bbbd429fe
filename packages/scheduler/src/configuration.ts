import { readConfigFile } from '@kubelab/api/config-file';

/** The part of `KubeSchedulerConfiguration` (kubescheduler.config.k8s.io/v1) that has an effect. */
export interface SchedulerConfiguration {
  readonly profiles?: readonly ProfileConfig[];
  readonly extenders?: readonly ExtenderConfig[];
  readonly podInitialBackoffSeconds?: number;
  readonly podMaxBackoffSeconds?: number;
  /**
   * The search for feasible nodes stops once it has found this percentage of the cluster's nodes. If 0, the
   * percentage depends on the cluster's size.
   */
  readonly percentageOfNodesToScore?: number;
}

export interface ProfileConfig {
  readonly schedulerName?: string;
  readonly percentageOfNodesToScore?: number;
  readonly plugins?: Partial<Record<ExtensionPoint, PluginSet>>;
  /** Per-plugin arguments. They are defined in `plugin-args.ts`. */
  readonly pluginConfig?: readonly { readonly name: string; readonly args?: object }[];
}

const EXTENSION_POINTS = [
  'preEnqueue',
  'queueSort',
  'preFilter',
  'filter',
  'postFilter',
  'preScore',
  'score',
  'reserve',
  'permit',
  'preBind',
  'bind',
  'postBind',
  'placementGenerate',
  'placementScore',
  'placementFeasible',
  'podGroupPostFilter',
  'multiPoint',
] as const;
export type ExtensionPoint = (typeof EXTENSION_POINTS)[number];

export interface PluginSet {
  readonly enabled?: readonly { readonly name: string; readonly weight?: number }[];
  /** `*` disables all defaults. */
  readonly disabled?: readonly { readonly name: string }[];
}

/** Configures a scheduler extender: an HTTP service that helps to choose a pod's node. */
export interface ExtenderConfig {
  readonly urlPrefix: string;
  readonly filterVerb?: string;
  readonly prioritizeVerb?: string;
  readonly preemptVerb?: string;
  readonly bindVerb?: string;
  readonly weight?: number;
  readonly enableHTTPS?: boolean;
  /** A duration in Go's syntax. */
  readonly httpTimeout?: string;
  /** If true, the extender caches the nodes, so only node names are sent. */
  readonly nodeCacheCapable?: boolean;
  /**
   * The extender is only called for pods that request one of these resources. If none are listed, it is
   * called for all pods.
   */
  readonly managedResources?: readonly { readonly name: string; readonly ignoredByScheduler?: boolean }[];
  /** If true, pods are scheduled without the extender when it does not respond. */
  readonly ignorable?: boolean;
}

/**
 * Describes the known fields of a configuration. `'any'` stands for any value, and `[x]` for a list whose
 * items have the shape `x`.
 */
export type Shape = 'any' | readonly [Shape] | { readonly [key: string]: Shape };

const named = { name: 'any', weight: 'any' } as const;
const pluginSet: Shape = { enabled: [named], disabled: [named] };
const EXTENDER = {
  urlPrefix: 'any',
  filterVerb: 'any',
  prioritizeVerb: 'any',
  bindVerb: 'any',
  weight: 'any',
  httpTimeout: 'any',
  nodeCacheCapable: 'any',
  managedResources: [{ name: 'any', ignoredByScheduler: 'any' }],
  ignorable: 'any',
} as const;
/** The configuration fields that affect this scheduler's behavior. */
const EFFECTIVE = {
  apiVersion: 'any',
  kind: 'any',
  percentageOfNodesToScore: 'any',
  podInitialBackoffSeconds: 'any',
  podMaxBackoffSeconds: 'any',
  profiles: [
    {
      schedulerName: 'any',
      percentageOfNodesToScore: 'any',
      plugins: Object.fromEntries(EXTENSION_POINTS.map((point) => [point, pluginSet])),
      pluginConfig: [{ name: 'any', args: 'any' }],
    },
  ],
  extenders: [EXTENDER],
} as const;
const SHAPE: Shape = {
  ...EFFECTIVE,
  parallelism: 'any',
  percentageOfPlacementsToScore: 'any',
  profiles: [{ ...EFFECTIVE.profiles[0], percentageOfPlacementsToScore: 'any' }],
  leaderElection: 'any',
  clientConnection: 'any',
  healthzBindAddress: 'any',
  metricsBindAddress: 'any',
  enableProfiling: 'any',
  enableContentionProfiling: 'any',
  delayCacheUntilActive: 'any',
  extenders: [
    {
      ...EXTENDER,
      preemptVerb: 'any',
      enableHTTPS: 'any',
      tlsConfig: 'any',
    },
  ],
};

/**
 * Returns the paths of the configured fields that upstream's scheduler supports but this scheduler ignores.
 */
export function ignoredFields(config: SchedulerConfiguration): string[] {
  return unknownFields(config, EFFECTIVE, '');
}

/**
 * Returns the configuration of each profile, including the settings that the rest of the file makes for all
 * profiles.
 */
export function profileConfigs(config: SchedulerConfiguration, defaultName: string): ProfileConfig[] {
  const { extenders = [], percentageOfNodesToScore = 0 } = config;
  const profiles: readonly ProfileConfig[] = config.profiles?.length
    ? config.profiles
    : [{ schedulerName: defaultName }];
  const ignoredResources = extenders
    .flatMap(({ managedResources = [] }) => managedResources)
    .flatMap(({ name, ignoredByScheduler }) => (ignoredByScheduler === true ? name : []));
  return profiles.map(({ pluginConfig = [], ...profile }) => {
    const name = 'NodeResourcesFit';
    const fit = pluginConfig.find((entry) => entry.name === name);
    if (ignoredResources.length > 0)
      pluginConfig = [
        ...pluginConfig.filter((entry) => entry !== fit),
        { name, args: { ...fit?.args, ignoredResources } },
      ];
    return { percentageOfNodesToScore, ...profile, pluginConfig };
  });
}

export async function readConfiguration(file: string): Promise<SchedulerConfiguration> {
  const config = await readConfigFile(file, { dropsEmpty: {} });
  if ((config as { kind?: unknown }).kind !== 'KubeSchedulerConfiguration')
    throw new Error(`${file}: kind must be KubeSchedulerConfiguration`);
  const unknown = unknownFields(config, SHAPE, '');
  if (unknown.length > 0) {
    const words = unknown.map((path) => `unknown field "${path}"`).join(', ');
    throw new Error(`${file}: strict decoding error: ${words}`);
  }
  return config as SchedulerConfiguration;
}

/**
 * Returns the paths of the fields in `value` that `shape` does not declare. Throws if a list or an object is
 * expected but the value has another type.
 */
export function unknownFields(value: unknown, shape: Shape, path: string): string[] {
  if (shape === 'any' || value === undefined || value === null) return [];
  if (isListShape(shape)) {
    if (!Array.isArray(value)) throw new Error(`${path} must be a list`);
    return value.flatMap((item, index) => unknownFields(item, shape[0], `${path}[${index}]`));
  }
  if (typeof value !== 'object' || Array.isArray(value)) throw new Error(`${path} must be an object`);
  return Object.entries(value).flatMap(([key, inner]) => {
    const at = path === '' ? key : `${path}.${key}`;
    return Object.hasOwn(shape, key) ? unknownFields(inner, shape[key] ?? 'any', at) : [at];
  });
}

function isListShape(shape: Shape): shape is readonly [Shape] {
  return Array.isArray(shape);
}
