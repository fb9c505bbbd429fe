import type { IngressDeps } from '../deps.ts';
import type { IngressServer } from '../server.ts';

/**
 * Starts an optional feature of the ingress controller and adds it to the server. Called before the server starts listening. The feature
 * stops when `deps.signal` is aborted.
 */
export type OptionalPart = (deps: IngressDeps, server: IngressServer) => void;
