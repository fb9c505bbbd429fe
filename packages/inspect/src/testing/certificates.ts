import { createAuthority, issueCertificate } from '../../../pki/src/index.ts';
import { SECRETS } from '../core/why/kinds.ts';
import { make, NOW } from './fake-cluster.ts';

const YEAR_MS = 365 * 86_400_000;
const authority = await createAuthority('test', NOW - 3 * YEAR_MS);
const issue = (host: string, nowMs: number) =>
  issueCertificate(authority, { commonName: host, dnsNames: [host], usages: ['server'] }, nowMs);
const PAIRS = {
  valid: await issue('a.test', NOW),
  expired: await issue('a.test', NOW - 2 * YEAR_MS),
  foreign: await issue('b.test', NOW),
};

/** A TLS Secret. The valid certificate is for `a.test`. */
export function tlsSecret(name: string, which: keyof typeof PAIRS = 'valid') {
  const { cert, key } = PAIRS[which];
  return make(SECRETS, name, { data: { 'tls.crt': btoa(cert), 'tls.key': btoa(key) } });
}
