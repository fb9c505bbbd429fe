import type { IngressDeps } from '../deps.ts';
import type { IngressServer } from '../server.ts';

/** Starts a part and adds it to the server, which does not listen yet. The part ends with the signal of its `deps`. */
export type OptionalPart = (deps: IngressDeps, server: IngressServer) => void;
