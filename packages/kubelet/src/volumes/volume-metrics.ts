import { type Clock, gauge, histogram, type Metrics } from '@kubelab/component-base';
import type { PodVolumes } from './pod-volumes.ts';

const DURATION = histogram(
  'storage_operation_duration_seconds',
  'Time to set up or refresh a volume.',
  ['migrated', 'operation_name', 'status', 'volume_plugin'],
  [0.1, 0.25, 0.5, 1, 2.5, 5, 10, 15, 25, 50, 120, 300, 600],
);
const VOLUMES = gauge(
  'volume_manager_total_volumes',
  'Volumes that pods need, and volumes that are set up.',
  ['plugin_name', 'state'],
);

const PLUGINS = Object.entries({
  configMap: 'configmap',
  csi: 'csi',
  downwardAPI: 'downward-api',
  emptyDir: 'empty-dir',
  hostPath: 'host-path',
  image: 'image',
  local: 'local-volume',
  nfs: 'nfs',
  projected: 'projected',
  secret: 'secret',
});

/**
 * Returns upstream's name for the plugin of a pod's volume or a PersistentVolume. A claim's plugin is `n/a`.
 */
export function pluginName(source: object): string {
  const found = PLUGINS.find(([field]) => Reflect.get(source, field) !== undefined);
  return found === undefined ? 'n/a' : `kubernetes.io/${found[1]}`;
}

/** Starts to time the set-up of a volume, and returns a function that records its end. */
export function timeMount(metrics: Metrics | undefined, clock: Clock) {
  const startMs = clock.monotonic();
  return (plugin: string, status: 'success' | 'fail-unknown'): void => {
    const labels = { migrated: false, operation_name: 'volume_mount', status, volume_plugin: plugin };
    metrics?.observe(DURATION, labels, (clock.monotonic() - startMs) / 1000);
  };
}

export function collectVolumes(scrape: Metrics, pods: Iterable<PodVolumes>): void {
  for (const { plugins, prepared, isReleased } of pods)
    for (const [name, plugin] of isReleased ? [] : plugins) {
      scrape.add(VOLUMES, { plugin_name: plugin, state: 'desired_state_of_world' });
      scrape.add(
        VOLUMES,
        { plugin_name: plugin, state: 'actual_state_of_world' },
        Number(prepared.has(name)),
      );
    }
}
