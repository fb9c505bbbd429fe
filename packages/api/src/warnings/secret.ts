import { createPrivateKey, X509Certificate } from 'node:crypto';
import type { Secret } from '../generated/types.ts';
import { attempt } from '../x509/attempt.ts';

/** A TLS Secret is stored whatever it contains, but a server could not use it. */
export function* secretWarnings({ type, data }: Secret): Iterable<string> {
  if (type !== 'kubernetes.io/tls') return;
  const textOf = (name: string) => Buffer.from(data?.[name] ?? '', 'base64').toString();
  const problem = pairProblem(textOf('tls.crt'), textOf('tls.key'));
  if (problem !== undefined) yield `tls: ${problem}`;
}

function pairProblem(certificatePem: string, keyPem: string): string | undefined {
  if (!certificatePem.includes('-----BEGIN ')) return 'failed to find any PEM data in certificate input';
  if (!keyPem.includes('-----BEGIN ')) return 'failed to find any PEM data in key input';
  const certificate = attempt(() => new X509Certificate(certificatePem));
  if (certificate === undefined) return 'failed to parse certificate';
  // Without a passphrase, OpenSSL would ask for one at the terminal.
  const key = attempt(() => createPrivateKey({ key: keyPem, passphrase: '' }));
  if (key === undefined) return 'failed to parse private key';
  return certificate.checkPrivateKey(key) ? undefined : 'private key does not match public key';
}
