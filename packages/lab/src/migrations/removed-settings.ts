import { currentValues } from '@kubelab/component-base/earlier-settings';
import type { LabPlan } from '../core/plan.ts';
import { forgetDiscovery } from '../discovery-cache.ts';
import type { Migration } from './migration.ts';

/**
 * Up to 0.8.0, labs ran Kubernetes 1.36, and could name feature gates and API versions that no longer exist.
 * A single component's flags are left alone, because the component translates them when it starts.
 */
export const removedSettings: Migration = {
  onRead(plan) {
    // Upstream's programs are not updated together with kubelab, so they still need the old settings.
    if (Object.keys(plan.upstream ?? {}).some((part) => part !== 'etcd')) return plan;

    const { runtimeConfig, joined } = plan;
    return {
      ...withCurrentGates(plan),
      ...(runtimeConfig && { runtimeConfig: currentValues('runtime-config', runtimeConfig) }),
      ...(joined && { joined: withCurrentGates(joined) }),
    };
  },

  async onFiles(plan) {
    if (plan.joined === undefined)
      await forgetDiscovery(plan, (warning) => process.stderr.write(`warning: ${warning}\n`));
  },
};

function withCurrentGates<T extends Pick<LabPlan, 'featureGates'>>(settings: T): T {
  const { featureGates } = settings;
  if (featureGates === undefined) return settings;
  return { ...settings, featureGates: [...new Set(currentValues('feature-gates', featureGates))] };
}
