import { X509Certificate } from 'node:crypto';
import { attempt } from '@kubelab/component-base';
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

/** Node's `ca` is false for a CA without the usage "cert sign", so then the extension itself is read. */
export function hasCaBit({ ca, raw }: X509Certificate): boolean {
  const constraints = () =>
    parseDer(raw, (x509, bytes) =>
      new x509.X509Certificate(bytes).getExtension(x509.BasicConstraintsExtension),
    );
  return ca || attempt(constraints)?.ca === true;
}
