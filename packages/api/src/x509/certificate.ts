import { X509Certificate } from 'node:crypto';
import { parseDer, requireOneSequence } from './library.ts';
import { type AlternativeNames, alternativeNamesOf } from './names.ts';

/** Reads a certificate in DER. Throws if it is invalid or has trailing data. */
export function certificateOfDer(der: Buffer): X509Certificate {
  requireOneSequence(der);
  return new X509Certificate(der);
}

/**
 * Returns the unmodified alternative names of a valid certificate. Node's `subjectAltName` would quote some
 * of them.
 */
export function namesOfCertificate({ raw }: X509Certificate): AlternativeNames {
  return alternativeNamesOf(parseDer(raw, (x509, bytes) => new x509.X509Certificate(bytes).extensions));
}
