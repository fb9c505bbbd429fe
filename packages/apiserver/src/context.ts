import type { Clock, Logger, Metrics, Random } from '@kubelab/component-base';
import type { FeatureGates } from '@kubelab/component-base/feature-gates';

/**
 * The context that is passed to every part of a server. `F` is the type of the parsed flags that the part
 * reads.
 */
export interface Context<F> {
  readonly flags: F;
  readonly features: FeatureGates;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly metrics: Metrics;
  /** Aborted when the server stops. */
  readonly signal: AbortSignal;
}
