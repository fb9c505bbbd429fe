import { errors } from '@kubelab/api';
import type { ClientCertificate } from '../core/messages.ts';
import type { User } from '../core/user.ts';

const CREDENTIAL_ID = 'authentication.kubernetes.io/credential-id';

/** Derives the user from the certificate's subject: CN is the name, and each O a group. The chain was verified in the handshake. */
export function userOfCertificate(certificate: ClientCertificate, nowMs: number): User {
  const { commonName, organizations, uid, fingerprint, notAfterMs } = certificate;
  if (commonName === '' || nowMs > notAfterMs) throw errors.unauthorized();
  return {
    name: commonName,
    uid,
    groups: [...organizations],
    ...(fingerprint !== undefined && { extra: { [CREDENTIAL_ID]: [`X509SHA256=${fingerprint}`] } }),
  };
}
