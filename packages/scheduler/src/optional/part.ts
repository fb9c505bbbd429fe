import type { ControllerDeps } from '@kubelab/client';
import type {
  ClusterEvent,
  ClusterObjects,
  FilterPlugin,
  PreBindPlugin,
  ScorePlugin,
} from '../core/framework.ts';

/** What a feature adds to the scheduler. */
export interface OptionalPart {
  /**
   * The filter plugin to add. It is inserted ahead of the filter named by `before`, to match upstream's
   * order.
   */
  readonly filter: { readonly plugin: FilterPlugin; readonly before: string };
  readonly score?: { readonly plugin: ScorePlugin; readonly weight: number };
  /**
   * Registers event handlers with the informers. They call `happened` when a change may make pending pods
   * schedulable.
   */
  start(
    deps: ControllerDeps,
    happened: (event: ClusterEvent) => void,
    options: {
      readonly wholeCapacities?: boolean;
    },
  ): { readonly objects: Partial<ClusterObjects>; readonly preBind?: PreBindPlugin };
}
