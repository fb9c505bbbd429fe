/**
 * Certificate requests. The library that writes and signs them is slow to load and seldom needed, so it is
 * loaded at the first call.
 */
import type * as Library from './certificate-request.ts';

export const createCertificateRequest: typeof Library.createCertificateRequest = async (wanted) =>
  (await import('./certificate-request.ts')).createCertificateRequest(wanted);

export const signCertificateRequest: typeof Library.signCertificateRequest = async (authority, pem, wanted) =>
  (await import('./certificate-request.ts')).signCertificateRequest(authority, pem, wanted);
