import type { IngressDeps } from '../deps.ts';
import type { IngressServer } from '../server.ts';

/** Starts a part and adds it to the server, before the server listens. The part stops when `deps.signal` is aborted. */
export type OptionalPart = (deps: IngressDeps, server: IngressServer) => void;
