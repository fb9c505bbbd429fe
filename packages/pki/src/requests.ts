/** Certificate requests. The library that writes and signs them is slow to load and seldom needed, so it is loaded at the first call. */
import { type CertificateRequest, certificateRequestOfPem } from '@kubelab/api/x509';
import type * as Library from './certificate-request.ts';

/** The contents of a PKCS #10 request. */
export type RequestedCertificate = Omit<CertificateRequest, 'publicKey' | 'signatureProblem'>;

/** Parses a PEM certificate request. Throws an Error if the text is not one. */
export function certificateRequestOf(pem: string): RequestedCertificate {
  const { commonName, organizations, dnsNames, ipAddresses, emailAddresses, uris } =
    certificateRequestOfPem(pem);
  return { commonName, organizations, dnsNames, ipAddresses, emailAddresses, uris };
}

export const createCertificateRequest: typeof Library.createCertificateRequest = async (wanted) =>
  (await import('./certificate-request.ts')).createCertificateRequest(wanted);

export const signCertificateRequest: typeof Library.signCertificateRequest = async (authority, pem, wanted) =>
  (await import('./certificate-request.ts')).signCertificateRequest(authority, pem, wanted);
