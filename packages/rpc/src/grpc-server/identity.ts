import type { X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';

/** The client of a connection, by its address and certificate. */
export interface Identity {
  /** Address and port. */
  readonly peer: string;
  /** The verified certificate; undefined if the client sent none, or one that is not valid. */
  readonly certificate: X509Certificate | undefined;
  readonly commonName: string | undefined;
}

/** Read once for each connection, because sockets lose this information when they close. */
export function identityOf(socket: Socket | TLSSocket): Identity {
  const peer = `${socket.remoteAddress ?? ''}:${socket.remotePort ?? 0}`;
  // Check the value, because an HTTP/2 session exposes its socket as a proxy on which `in` does not work.
  const secure = socket as Partial<TLSSocket>;
  if (secure.authorized !== true) return { peer, certificate: undefined, commonName: undefined };
  const { CN } = secure.getPeerCertificate?.().subject ?? {};
  // A subject with several common names counts as having none, because it would not be clear which one identifies the client.
  const commonName = typeof CN === 'string' && CN !== '' ? CN : undefined;
  return { peer, certificate: secure.getPeerX509Certificate?.(), commonName };
}
