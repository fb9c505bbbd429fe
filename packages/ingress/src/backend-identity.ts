import { checkServerIdentity, type ConnectionOptions, type PeerCertificate } from 'node:tls';
import type { BackendTls } from './core/routes.ts';

/** TLS options that verify a backend's certificate according to a BackendTLSPolicy. */
export function verified({ hostname, names, authorities }: BackendTls): ConnectionOptions {
  return {
    servername: hostname,
    ...(authorities === undefined ? {} : { ca: authorities }),
    checkServerIdentity(_host, certificate) {
      if (names.length === 0) return checkServerIdentity(hostname, certificate);
      const isFound = names.some((name) => hasName(certificate, name));
      return isFound ? undefined : new Error(`the certificate does not match any of ${names.join(', ')}`);
    },
  };
}

function hasName(certificate: PeerCertificate, name: string): boolean {
  if (!name.includes('://')) return checkServerIdentity(name, certificate) === undefined;
  return (certificate.subjectaltname ?? '').split(/,\s*/).includes(`URI:${name}`);
}
