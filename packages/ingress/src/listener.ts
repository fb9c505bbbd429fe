import type { RequestFacts } from './core/match.ts';
import type { Route } from './core/routes.ts';

/** Describes the port on which a connection arrived. `port` is the number that routes use to refer to it. */
export interface Listener {
  readonly port: number;
  readonly isTls: boolean;
  /** The CAs against which the handshake verified the client's certificate. */
  readonly clientAuthorities?: string | undefined;
  /**
   * Finds the route of a request. Undefined for the nodes' ports 80 and 443, which Gateways and Ingresses
   * share.
   */
  readonly findRoute?: (facts: RequestFacts) => Route | undefined;
}

export const HTTP_LISTENER: Listener = { port: 80, isTls: false };
export const HTTPS_LISTENER: Listener = { port: 443, isTls: true };

export function isIngressPort(port: number): boolean {
  return port === HTTP_LISTENER.port || port === HTTPS_LISTENER.port;
}
