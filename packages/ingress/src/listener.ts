/** Describes the port on which a connection arrived. `port` is the number that routes use to refer to it. */
export interface Listener {
  readonly port: number;
  readonly isTls: boolean;
  /** The CAs against which the handshake verified the client's certificate. */
  readonly clientAuthorities?: string | undefined;
}

export const HTTP_LISTENER: Listener = { port: 80, isTls: false };
export const HTTPS_LISTENER: Listener = { port: 443, isTls: true };

export function isIngressPort(port: number): boolean {
  return port === HTTP_LISTENER.port || port === HTTPS_LISTENER.port;
}
