/** Supports the options that `createKubelet` took in earlier releases, by converting them to the current `flags` and `facts` options. */
import { resourceAmounts, type Taint } from '@kubelab/api';
import type { EventRecorder, InformerFactory } from '@kubelab/client';
import { parseFlags, realRandom } from '@kubelab/component-base';
import type { KubeletOptions } from '../context.ts';
import type { Threshold } from '../core/eviction-thresholds.ts';
import { type KubeletFlags, kubeletFlags } from '../flags.ts';
import { type NodeFacts, nodeFacts, sizeOf } from '../machine/node-facts.ts';
import type { Machine } from '../machine/system-info.ts';
import { fromReleasedRuntime, type ReleasedRuntime } from './runtime.ts';

type Texts = Readonly<Record<string, string>>;

/** @deprecated Pass `flags` and `facts` instead. */
export interface ReleasedOptions extends Omit<KubeletOptions, 'flags' | 'facts' | 'random' | 'runtime'> {
  readonly runtime: ReleasedRuntime;
  readonly informers: InformerFactory;
  readonly events: EventRecorder;
  readonly system: Machine['system'];
  readonly nodeName: string;
  readonly nodeIp: string;
  readonly port: number;
  readonly rootDir: string;
  readonly ownPaths: readonly string[];
  readonly labels: Texts;
  readonly capacity: Texts;
  readonly kubeletVersion: string;
  readonly clusterDns: readonly string[];
  readonly clusterDomain: string;
  readonly nodeSearches?: readonly string[] | undefined;
  readonly clusterCidr: string;
  readonly leaseDurationMs: number;
  readonly statusUpdateMs: number;
  readonly manageNetwork: boolean;
  readonly serializeImagePulls: boolean;
  readonly maxParallelStarts: number;
  readonly seccompDefault?: boolean;
  readonly allocatable?: Texts;
  readonly unreserved?: Texts;
  readonly sharedVolumesDir?: string | undefined;
  readonly pluginDir?: string | undefined;
  readonly podLogsDir?: string;
  readonly oomScoreMin?: number | undefined;
  readonly cgroupRoot?: string | undefined;
  readonly maintenance?: {
    readonly thresholds: readonly Threshold[];
    readonly pressureTransitionMs: number;
    readonly softGraceSeconds: number;
    readonly imageGc: Readonly<Record<'highShare' | 'lowShare' | 'minAgeMs' | 'maxAgeMs', number>>;
    readonly deadContainersMax: number;
  };
  readonly taints?: readonly Taint[];
  readonly registerNode?: boolean;
  readonly registeredPodCidr?: string | undefined;
  readonly manifests?: {
    readonly path?: string | undefined;
    readonly url?: string | undefined;
    readonly urlHeaders?: Texts | undefined;
    readonly fileCheckMs?: number | undefined;
    readonly httpCheckMs?: number | undefined;
  };
  readonly hasOwnMounts?: boolean;
}

export function fromReleased(options: ReleasedOptions): KubeletOptions {
  // Callers cannot have relied on `topology`, because the class that it needs was never exported.
  if ('topology' in options && options.topology !== undefined)
    throw new Error('the option "topology" is not supported; pass the flags of the topology manager instead');
  const { nodeName, system, capacity, allocatable = capacity, unreserved = capacity, nodeSearches } = options;
  const flags = flagsOf(options);
  const nodeDns = nodeSearches && { servers: [], searches: nodeSearches, options: [] };
  const machine = { nodeName, system, capacity, nodeDns, oomScoreMin: options.oomScoreMin ?? 0 };
  const facts = {
    ...withResources(nodeFacts(flags, machine, { isHollow: true }), allocatable, unreserved),
    thresholds: options.maintenance?.thresholds ?? [],
    ownPaths: options.ownPaths,
    hasOwnMounts: options.hasOwnMounts ?? false,
    cgroupRoot: options.cgroupRoot,
    pluginDir: options.pluginDir,
  };
  return { ...options, flags, facts, random: realRandom, runtime: fromReleasedRuntime(options.runtime) };
}

/** Recomputes the amounts that depend on the flags for reserved resources. */
function withResources(facts: NodeFacts, allocatable: Texts, unreserved: Texts): NodeFacts {
  const quantities = { ...facts.quantities, allocatable };
  return { ...facts, quantities, allocatable: resourceAmounts(allocatable), unreserved: sizeOf(unreserved) };
}

function flagsOf(options: ReleasedOptions): KubeletFlags {
  const { maintenance, manifests, taints = [] } = options;
  const pairs = (texts: Texts = {}, sign: string) => Object.entries(texts).map((pair) => pair.join(sign));
  const given = {
    port: options.port,
    'root-dir': options.rootDir,
    'node-labels': pairs(options.labels, '='),
    'cluster-dns': options.clusterDns,
    'cluster-domain': options.clusterDomain,
    'cluster-cidr': options.clusterCidr,
    'node-lease-duration-seconds': options.leaseDurationMs / 1000,
    'node-status-update-frequency': options.statusUpdateMs,
    'manage-network': options.manageNetwork,
    'serialize-image-pulls': options.serializeImagePulls,
    'max-parallel-starts': options.maxParallelStarts,
    'seccomp-default': options.seccompDefault ?? false,
    'shared-volumes-dir': options.sharedVolumesDir,
    'pod-logs-dir': options.podLogsDir,
    'hollow-pod-files': true,
    'hollow-progress': true,
    'register-node': options.registerNode,
    'register-with-taints': taints.map(({ key, value = '', effect }) => `${key}=${value}:${effect}`),
    'pod-cidr': options.registeredPodCidr,
    'eviction-pressure-transition-period': maintenance?.pressureTransitionMs,
    'eviction-max-pod-grace-period': maintenance?.softGraceSeconds,
    'image-gc-high-threshold': 100 * (maintenance?.imageGc.highShare ?? 1),
    'image-gc-low-threshold': 100 * (maintenance?.imageGc.lowShare ?? 1),
    'minimum-image-ttl-duration': maintenance?.imageGc.minAgeMs,
    'image-maximum-gc-age': maintenance?.imageGc.maxAgeMs,
    'maximum-dead-containers': maintenance?.deadContainersMax ?? -1,
    'pod-manifest-path': manifests?.path,
    'manifest-url': manifests?.url,
    'manifest-url-header': pairs(manifests?.urlHeaders, ':'),
    'file-check-frequency': manifests?.fileCheckMs,
    'http-check-frequency': manifests?.httpCheckMs,
  };
  const argv = [`--node-ip=${options.nodeIp}`, '--kubeconfig=unused', '--client-ca-file=unused'];
  const set = Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined));
  return { ...parseFlags(kubeletFlags, { argv }), ...set };
}
