/** The question that `kubelab why --to` puts to the ingress controller's routing code, and the answer. */
import type { EndpointSlice, Service } from '../index.ts';

export interface RouteQuestion {
  /** Reads an API path. Resolves to undefined if it does not exist. */
  readonly read: <T>(path: string) => Promise<T | undefined>;
  readonly url: URL;
  /** The node's port on which the request arrives. */
  readonly port: number;
  readonly sources: {
    service(key: string): Service | undefined;
    slices(key: string): readonly EndpointSlice[];
    readonly place: { readonly clusterDomain: string; readonly nodeIps: readonly string[] };
  };
}

export interface RoutePrediction {
  readonly status: 'ok' | 'failed' | 'unknown';
  readonly text: string;
  /**
   * The Service ports, such as `default/web:80`, that may get the request. An invalid backend is undefined.
   */
  readonly backends?: readonly (
    | { id: string; targets: readonly { host: string; port: number }[] }
    | undefined
  )[];
  readonly isUnmatched?: boolean;
  readonly next?: string;
  /**
   * The field to replace in order to follow `next`. `path` is a JSON pointer, and `risk` is a warning about
   * the change.
   */
  readonly fix?:
    | { namespace: string | undefined; object: string; path: string; value: unknown; risk?: string }
    | undefined;
}

/** Resolves to undefined if the controller does not serve the port. */
export type PredictRoute = (question: RouteQuestion) => Promise<RoutePrediction | undefined>;
