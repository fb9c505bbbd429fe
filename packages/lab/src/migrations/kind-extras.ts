import { KIND_EXTRAS, KIND_WORKLOADS } from '../core/kind-addons.ts';
import type { Migration } from './migration.ts';

/**
 * Before 0.6.0, a kind cluster listed the extras of `KUBELAB_KIND_EXTRAS` in `kindAddons`, not in `addons`.
 */
export const kindExtras: Migration = {
  onRead(plan) {
    const listed: readonly string[] = plan.kindAddons ?? [];
    const extras = KIND_EXTRAS.filter((name) => listed.includes(name));
    if (extras.length === 0) return plan;

    return {
      ...plan,
      kindAddons: KIND_WORKLOADS.filter((name) => listed.includes(name)),
      addons: { ...Object.fromEntries(extras.map((name) => [name, true])), ...plan.addons },
    };
  },
};
