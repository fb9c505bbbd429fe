/** Parses the flags that concern the node's own resources. */
import type { Taint } from '@kubelab/api';
import { type Flags, type FlagSpecs, parseDuration } from '@kubelab/component-base';
import {
  EVICTION_HARD_DEFAULT,
  parseThresholds,
  softThresholds,
  type Threshold,
} from './core/eviction-thresholds.ts';
import type { ManifestOptions } from './manifests/manifest-source.ts';
import type { NodeMaintenanceSettings } from './node/node-maintenance.ts';
import { topologyFlags } from './optional/cpu-manager/settings.ts';

export const nodeFlags = {
  ...topologyFlags,
  'register-node': {
    type: 'boolean',
    default: true,
    description: 'make the Node object; without it somebody else does',
  },
  'removed-pod-logs-max': {
    type: 'string',
    default: '100Mi',
    description: 'logs of pods that are gone are kept up to this size on the node; 0 keeps none',
  },
  'shutdown-grace-period': {
    type: 'duration',
    default: 0,
    description: 'how long pods may take to end when the kubelet is asked to; 0 leaves them running',
  },
  'shutdown-grace-period-critical-pods': {
    type: 'duration',
    default: 0,
    description: 'the part of it that critical pods get, which end last',
  },
  'register-with-taints': {
    type: 'list',
    default: [],
    description: 'taints that the Node gets when it is made, key=value:effect',
  },
  'kube-reserved': {
    type: 'list',
    default: [],
    description: 'kept from pods for Kubernetes, cpu=100m,memory=200Mi',
  },
  'system-reserved': {
    type: 'list',
    default: [],
    description: 'kept from pods for the system, as kube-reserved',
  },
  'eviction-hard': {
    type: 'list',
    default: EVICTION_HARD_DEFAULT,
    description: 'pods are evicted at once below these; 0 turns a signal off',
  },
  'eviction-soft': { type: 'list', default: [], description: 'pods are evicted when these hold for a while' },
  'eviction-soft-grace-period': {
    type: 'list',
    default: [],
    description: 'how long a soft threshold must hold, memory.available=1m30s',
  },
  'eviction-max-pod-grace-period': {
    type: 'number',
    default: 0,
    description: 'most seconds that a pod gets which a soft threshold evicts',
  },
  'eviction-pressure-transition-period': {
    type: 'duration',
    default: 300_000,
    description: 'how long a pressure is told after it has gone',
  },
  'image-gc-high-threshold': {
    type: 'number',
    default: 85,
    description: 'percent of the disk from which on unused images are removed; 100 is never',
  },
  'image-gc-low-threshold': {
    type: 'number',
    default: 80,
    description: 'percent of the disk until which they are removed',
  },
  'minimum-image-ttl-duration': {
    type: 'duration',
    default: 120_000,
    description: 'an unused image is kept at least so long',
  },
  'image-maximum-gc-age': {
    type: 'duration',
    default: 0,
    description: 'an image that was unused for longer is removed; 0 is no limit',
  },
  'maximum-dead-containers': {
    type: 'number',
    default: -1,
    description: 'most dead containers on the node; -1 is no limit',
  },
  'pod-manifest-path': {
    type: 'string',
    description: 'file or folder of manifests whose pods run here without an API server',
  },
  'manifest-url': { type: 'string', description: 'URL of such a manifest' },
  'manifest-url-header': { type: 'list', default: [], description: 'headers for it, name:value' },
  'file-check-frequency': {
    type: 'duration',
    default: 20_000,
    description: 'how often manifests are looked at beside their changes',
  },
  'http-check-frequency': { type: 'duration', default: 20_000, description: 'how often the URL is asked' },
} as const satisfies FlagSpecs;

type NodeFlags = Flags<typeof nodeFlags>;

export function evictionThresholds(flags: NodeFlags): Threshold[] {
  const graces = flags['eviction-soft-grace-period'].map((text) => {
    const [signal = '', duration = ''] = text.split('=');
    const ms = parseDuration(duration);
    if (ms === undefined) throw new Error(`--eviction-soft-grace-period: "${text}" is not signal=duration`);
    return [signal, ms] as const;
  });
  return [
    ...parseThresholds('eviction-hard', flags['eviction-hard']),
    ...softThresholds(flags['eviction-soft'], new Map(graces)),
  ];
}

export function maintenanceSettings(flags: NodeFlags): NodeMaintenanceSettings {
  const [high, low] = [flags['image-gc-high-threshold'], flags['image-gc-low-threshold']];
  if (high < 0 || high > 100 || low < 0 || low > high) {
    throw new Error('--image-gc-low-threshold and --image-gc-high-threshold are percents, the low one first');
  }
  return {
    thresholds: evictionThresholds(flags),
    pressureTransitionMs: flags['eviction-pressure-transition-period'],
    softGraceSeconds: flags['eviction-max-pod-grace-period'],
    imageGc: {
      highShare: high / 100,
      lowShare: low / 100,
      minAgeMs: flags['minimum-image-ttl-duration'],
      maxAgeMs: flags['image-maximum-gc-age'],
    },
    deadContainersMax: flags['maximum-dead-containers'],
  };
}

const EFFECTS = new Set(['NoSchedule', 'PreferNoSchedule', 'NoExecute']);

/** Parses `dedicated=db:NoSchedule` or `key:effect`. */
export function parseTaints(texts: readonly string[]): Taint[] {
  return texts.map((text) => {
    const [, key = '', value = '', effect = ''] = /^([^=:]+)(?:=([^:]*))?:(\w+)$/.exec(text) ?? [];
    if (key === '' || !EFFECTS.has(effect)) {
      throw new Error(`--register-with-taints: "${text}" is not key=value:effect`);
    }
    return { key, effect, ...(value === '' ? {} : { value }) };
  });
}

export function manifestSettings(
  flags: NodeFlags,
): Pick<ManifestOptions, 'path' | 'url' | 'urlHeaders' | 'fileCheckMs' | 'httpCheckMs'> {
  return {
    path: flags['pod-manifest-path'],
    url: flags['manifest-url'],
    urlHeaders: Object.fromEntries(
      flags['manifest-url-header'].map((text) => {
        const colon = text.indexOf(':');
        if (colon < 1) throw new Error(`--manifest-url-header: "${text}" is not name:value`);
        return [text.slice(0, colon).trim(), text.slice(colon + 1).trim()];
      }),
    ),
    fileCheckMs: flags['file-check-frequency'],
    httpCheckMs: flags['http-check-frequency'],
  };
}
