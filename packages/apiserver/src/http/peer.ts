import { X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import { certificatesIn } from '../core/certificates.ts';
import type { ClientCertificate, Peer } from '../request/messages.ts';

/** Returns the client's identity from the TLS handshake. */
export function peerOfSocket(
  socket: Pick<TLSSocket, 'authorized' | 'getPeerCertificate' | 'remoteAddress' | 'remotePort'>,
  authorities?: Authorities,
): Peer {
  const address = `${socket.remoteAddress ?? ''}:${socket.remotePort ?? 0}`;
  const certificate = socket.getPeerCertificate(false);
  // Node returns an empty object if there is no certificate.
  if (certificate === null || Object.keys(certificate).length === 0) return { address, certificate: 'none' };
  if (!socket.authorized) return { address, certificate: 'invalid' };
  const subject = subjectOf(certificate) ?? 'invalid';
  if (authorities === undefined || subject === 'invalid') return { address, certificate: subject };
  const shown = new X509Certificate(certificate.raw);
  const isFrom = (authority: X509Certificate) =>
    shown.checkIssued(authority) && shown.verify(authority.publicKey);
  // A certificate from the front proxy CA identifies a proxy, not a user. That proxy may name the user in
  // request headers.
  return {
    address,
    certificate: authorities.clients.some(isFrom) ? subject : 'invalid',
    frontProxyName: authorities.frontProxies.some(isFrom) ? subject.commonName : undefined,
  };
}

/**
 * The CAs for clients and for front proxies. Clients and front proxies connect to the same port, so the
 * server tells them apart by the issuer of their certificate.
 */
export interface Authorities {
  readonly clients: readonly X509Certificate[];
  readonly frontProxies: readonly X509Certificate[];
}

export function authoritiesOf(clientCa: string | Buffer, frontProxyCa: string | Buffer): Authorities {
  return { clients: certificatesIn(clientCa), frontProxies: certificatesIn(frontProxyCa) };
}

/** The subject attribute that Kubernetes uses as the user's uid. */
const UID = '1.3.6.1.4.1.57683.2';

interface NodeCertificate {
  readonly subject: {
    readonly CN?: string | string[];
    readonly O?: string | string[];
    readonly [UID]?: string | string[];
  };
  readonly valid_to: string;
  readonly fingerprint256?: string;
}

function subjectOf(certificate: NodeCertificate): ClientCertificate | undefined {
  const { CN, O, [UID]: uid } = certificate.subject ?? {};
  const notAfterMs = Date.parse(certificate.valid_to);
  // Treat a subject with several common names as having none, because it is unclear which name identifies the
  // client.
  if (typeof CN !== 'string' || CN === '' || Number.isNaN(notAfterMs)) return undefined;
  if (Array.isArray(uid) || uid === '') return undefined;
  const organizations = O === undefined ? [] : Array.isArray(O) ? O : [O];
  const fingerprint = certificate.fingerprint256?.replaceAll(':', '').toLowerCase();
  return { commonName: CN, organizations, notAfterMs, uid, fingerprint };
}
