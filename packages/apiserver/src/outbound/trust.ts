/**
 * TLS connections to webhooks and aggregated API servers. Certificates are verified the way Go does it,
 * because they were made for Go clients. OpenSSL, which Node uses, differs in three ways:
 * - It requires a chain up to a self-signed root. Go accepts any certificate in the bundle, such as an
 *   intermediate CA.
 * - It regards a certificate as self-signed if subject and issuer are equal, even if both are empty.
 * - It accepts the common name of a certificate without subjectAltName, which Go rejects.
 */
import type { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import {
  type ConnectionOptions,
  checkServerIdentity,
  connect,
  type PeerCertificate,
  type TLSSocket,
} from 'node:tls';
import { errorMessage } from '@kubelab/component-base';
import { certificatesIn } from '../core/certificates.ts';

const SELF_SIGNED = 'DEPTH_ZERO_SELF_SIGNED_CERT';
const HANDSHAKE_TIMEOUT_MS = 10_000;

/** Go's message for each of OpenSSL's reasons to distrust a certificate. */
const REASONS: readonly (readonly [code: RegExp, message: string])[] = [
  [
    /SELF_SIGNED_CERT|^UNABLE_TO_(GET_ISSUER|VERIFY_LEAF)|^CERT_SIGNATURE_FAILURE$|^INVALID_CA$/,
    'certificate signed by unknown authority',
  ],
  [/^CERT_(HAS_EXPIRED|NOT_YET_VALID)$/, 'certificate has expired or is not yet valid'],
  [/^INVALID_PURPOSE$/, 'certificate specifies an incompatible key usage'],
  [/^PATH_LENGTH_EXCEEDED$/, 'too many intermediates for path length constraint'],
];

/** Describes a failed connection. A rejected certificate is described in Go's words. */
export function connectionErrorText(error: unknown): string {
  const { code = '' } = error as { readonly code?: string };
  const reason =
    code === 'ERR_TLS_CERT_ALTNAME_INVALID'
      ? errorMessage(error)
      : REASONS.find(([codes]) => codes.test(code))?.[1];
  return reason === undefined ? errorMessage(error) : `tls: failed to verify certificate: x509: ${reason}`;
}

/** Opens a TLS connection and verifies the server's certificate, unless `rejectUnauthorized` is false. */
export function connectTrusted(options: ConnectionOptions, nowMs: () => number): Promise<TLSSocket> {
  return new Promise((resolve, reject) => {
    const socket = connect({
      ...options,
      rejectUnauthorized: false,
      allowPartialTrustChain: true,
      // Skip Node's host name check, because `refusal` performs it.
      checkServerIdentity: () => undefined,
    });
    socket.setTimeout(HANDSHAKE_TIMEOUT_MS, () =>
      socket.destroy(new Error('net/http: TLS handshake timeout')),
    );
    socket.once('error', reject);
    socket.once('secureConnect', () => {
      socket.removeListener('error', reject).setTimeout(0).removeAllListeners('timeout');
      const error = options.rejectUnauthorized === false ? undefined : refusal(socket, options, nowMs());
      if (error === undefined) return resolve(socket);
      socket.destroy();
      reject(error);
    });
  });
}

/**
 * Returns an error if the server's certificate is untrusted (with OpenSSL's error code) or does not match the
 * host name.
 */
function refusal(socket: TLSSocket, options: ConnectionOptions, nowMs: number): Error | undefined {
  const { authorized, authorizationError: code } = socket;
  const failed = authorized ? undefined : String(code);
  // Call this method only once, because in some Node.js versions later calls do not return the certificate.
  const peer = socket.getPeerX509Certificate();
  const untrusted = failed === SELF_SIGNED ? sameSubjectFailure(peer, options.ca, nowMs) : failed;
  if (untrusted !== undefined) return Object.assign(new Error(untrusted), { code: untrusted });
  return identityError(options.servername || options.host || '', peer?.toLegacyObject());
}

/**
 * Verifies a certificate whose subject is the same as its CA's subject. OpenSSL cannot do this, because it
 * mistakes such a certificate for a self-signed one.
 */
function sameSubjectFailure(
  peer: X509Certificate | undefined,
  ca: ConnectionOptions['ca'],
  nowMs: number,
): string | undefined {
  if (peer === undefined) return SELF_SIGNED;
  const authorities = [ca ?? []].flat().flatMap(certificatesIn);
  const authority = authorities.find(
    (one) => one.ca && one.subject === peer.issuer && peer.verify(one.publicKey),
  );
  if (authority === undefined) return SELF_SIGNED;
  for (const { validFromDate, validToDate } of [peer, authority]) {
    if (nowMs < validFromDate.getTime()) return 'CERT_NOT_YET_VALID';
    if (nowMs > validToDate.getTime()) return 'CERT_HAS_EXPIRED';
  }
  return undefined;
}

/** Returns an error with Go's wording if the certificate is not valid for `host`. */
function identityError(host: string, cert: PeerCertificate | undefined): Error | undefined {
  const names = cert?.subjectaltname?.split(', ') ?? [];
  const isNamed = cert !== undefined && checkServerIdentity(host, cert) === undefined;
  if (isNamed && names.length > 0) return undefined;
  const isAddress = isIP(host) !== 0;
  const kind = isAddress ? 'IP Address:' : 'DNS:';
  const valid = names.filter((name) => name.startsWith(kind)).map((name) => name.slice(kind.length));
  const message = isNamed
    ? 'certificate relies on legacy Common Name field, use SANs instead'
    : valid.length > 0
      ? `certificate is valid for ${valid.join(', ')}, not ${host}`
      : isAddress
        ? `cannot validate certificate for ${host} because it doesn't contain any IP SANs`
        : `certificate is not valid for any names, but wanted to match ${host}`;
  return Object.assign(new Error(message), { code: 'ERR_TLS_CERT_ALTNAME_INVALID' });
}
