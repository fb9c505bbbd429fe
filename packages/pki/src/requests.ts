/**
 * Certificate requests. The library that reads them is slow to load and seldom needed, so it is
 * loaded at the first call.
 */
import type * as Library from './certificate-request.ts';

export { createCertificateRequest } from './new-request.ts';

export const signCertificateRequest: typeof Library.signCertificateRequest = async (authority, pem, wanted) =>
  (await import('./certificate-request.ts')).signCertificateRequest(authority, pem, wanted);
