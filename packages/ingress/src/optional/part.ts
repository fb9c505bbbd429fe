import type { RoutePrediction, RouteQuestion } from '@kubelab/api/route-prediction';
import type { IngressDeps } from '../deps.ts';
import type { IngressServer } from '../server.ts';

/**
 * Starts an optional feature of the ingress controller and adds it to the server. Called before the server
 * starts listening. The feature stops when `deps.signal` is aborted.
 */
export interface OptionalPart {
  (deps: IngressDeps, server: IngressServer): void;
  /**
   * Predicts the answer on the feature's ports, for `kubelab why`. `otherwise` is the answer of the
   * Ingresses.
   */
  predict?(
    question: RouteQuestion,
    otherwise: RoutePrediction | undefined,
  ): Promise<RoutePrediction | undefined>;
}
