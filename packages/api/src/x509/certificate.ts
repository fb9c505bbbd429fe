import { X509Certificate } from 'node:crypto';
import { parseDer, requireOneSequence } from './library.ts';
import { type AlternativeNames, alternativeNamesOf } from './names.ts';

/** Reads a certificate in DER, and throws an Error if it is not valid or if something follows it. */
export function certificateOfDer(der: Buffer): X509Certificate {
  requireOneSequence(der);
  return new X509Certificate(der);
}

/** The names in a valid certificate, as they are; `subjectAltName` of Node.js would quote some of them. */
export function namesOfCertificate({ raw }: X509Certificate): AlternativeNames {
  return alternativeNamesOf(parseDer(raw, (x509, bytes) => new x509.X509Certificate(bytes).extensions));
}
