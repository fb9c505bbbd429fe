/** Explains why the TLS Secret of an Ingress or a Gateway does not work. */
import { controllerOf } from '@kubelab/api/owners';
import { type CertificateFacts, readCertificate } from './certificate.ts';
import { advise, change, type Steps } from './changes.ts';
import { type AnyObject, because, type Explanation, kubectlIn, some } from './facts.ts';
import { SECRETS } from './kinds.ts';
import type { Lookup } from './rules.ts';

export interface TlsSecret {
  readonly namespace: string | undefined;
  readonly name: string;
}

function createCommand({ namespace, name }: TlsSecret, ...flags: string[]): string {
  return kubectlIn(
    namespace,
    'create',
    'secret',
    'tls',
    name,
    '--cert=CERT_FILE',
    '--key=KEY_FILE',
    ...flags,
  );
}

/** Returns the advice to put another certificate into the Secret. */
export async function replaceCertificate(secret: TlsSecret, look: Lookup): Promise<Steps> {
  const found = await look.in(secret.namespace).get<AnyObject>(SECRETS, secret.name);
  const owner = found && controllerOf(found);
  if (owner !== undefined)
    return advise`${owner.kind} ${owner.name} manages the Secret, so check that object.`;
  const command = `${createCommand(secret, '--dry-run=client', '-o', 'yaml').slice(0, -1)} | kubectl apply -f -\``;
  return advise`Store a valid certificate and its key with ${change('replace-certificate', command)}.`;
}

/**
 * Checks the Secrets that `user`, such as `Ingress web`, serves for `hosts`. Each host needs only one
 * certificate that covers it.
 */
export async function checkTlsSecrets(
  user: string,
  secrets: readonly TlsSecret[],
  hosts: readonly string[],
  look: Lookup,
): Promise<Explanation | undefined> {
  const certificates: (CertificateFacts | undefined)[] = [];
  for (const secret of secrets) {
    const { namespace, name } = secret;
    const found = await look.in(namespace).get<{ data?: Record<string, string> }>(SECRETS, name);
    const needs = `${user} needs the TLS Secret ${name}`;
    if (found === undefined) {
      const similar = await look.in(namespace).similar(SECRETS, name);
      const next =
        similar === undefined
          ? advise`Create it with ${change('create-tls-secret', createCommand(secret))}.`
          : `Correct the name if you meant Secret ${similar}. Otherwise, create ${name}.`;
      return because('secret', `${needs}, which does not exist.`, [], next);
    }
    const { 'tls.crt': encoded, 'tls.key': key } = found.data ?? {};
    if (encoded === undefined || key === undefined) {
      const next = `Add the missing key with ${kubectlIn(namespace, 'edit', 'secret', name)}.`;
      return because('secret', `${needs}, which lacks tls.crt or tls.key.`, [], next);
    }
    const certificate = readCertificate(encoded);
    const invalid = certificate && whyNotValid(certificate, look.nowMs);
    if (invalid !== undefined)
      return because(
        'certificate',
        `${needs}, whose certificate ${invalid}.`,
        [],
        await replaceCertificate(secret, look),
      );
    certificates.push(certificate);
  }
  const names = certificates.flatMap((certificate) => certificate?.hosts ?? []);
  const uncovered = hosts.find((host) => !names.some((name) => covers(name, host)));
  if (secrets[0] === undefined || uncovered === undefined || certificates.includes(undefined))
    return undefined;
  return because(
    'certificate',
    `${user} serves ${uncovered}, but the certificate in Secret ${some(secrets.map(({ name }) => name))} ` +
      `is not valid for that name, so clients reject it.`,
    [`subject alternative names: ${some(names) || 'none (clients ignore the common name)'}`],
    advise`If the host name or the Secret's name is the mistake, correct that. Otherwise, get a certificate for
          this name and for the others that the Secret serves. ${await replaceCertificate(secrets[0], look)}`,
  );
}

function whyNotValid({ notBeforeMs, notAfterMs }: CertificateFacts, nowMs: number): string | undefined {
  const text = (ms: number) => new Date(ms).toISOString().replace('.000', '');
  if (notAfterMs < nowMs) return `expired at ${text(notAfterMs)}`;
  return notBeforeMs > nowMs ? `is not valid until ${text(notBeforeMs)}` : undefined;
}

/**
 * A wildcard in a certificate matches one label. A wildcard host counts as covered if the certificate has any
 * name below it.
 */
export function covers(name: string, host: string): boolean {
  if (host.startsWith('*.')) return name.endsWith(host.slice(1));
  return name === host || name === host.replace(/^[^.]+/, '*');
}
