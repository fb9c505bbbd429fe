import { X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { getCACertificates } from 'node:tls';

// The image's build loads this file before any package is installed, so it imports nothing but Node's own
// modules.

/**
 * The folder in the checkout for extra CA certificates, such as a company's. It is meant for users who have
 * nothing but Docker installed.
 */
const CHECKOUT_FOLDER = resolve(import.meta.dirname, '../../../../images/certs');
const PEM = /-----BEGIN CERTIFICATE-----[\s\w+/=]+-----END CERTIFICATE-----/g;

/**
 * Returns the non-public CA certificates that this machine trusts, in PEM format. They come from the system's
 * trust store, `NODE_EXTRA_CA_CERTS`, `images/certs` and the given text.
 */
export function privateAuthorities(more = ''): string[] {
  const trusted = [...getCACertificates('system'), ...getCACertificates('extra'), more].join('\n');
  const known = new Set(certificatesIn(getCACertificates('bundled').join('\n')));
  const all = new Set([...certificatesIn(trusted), ...authoritiesOfCheckout()]);
  return [...all].filter((certificate) => !known.has(certificate)).toSorted();
}

export function authoritiesOfCheckout(folder = CHECKOUT_FOLDER): string[] {
  if (statSync(folder, { throwIfNoEntry: false }) === undefined) return [];
  const names = readdirSync(folder).filter((name) => /\.(crt|pem|cer|der)$/i.test(name));
  return names.toSorted().flatMap((name) => readCertificates(join(folder, name)));
}

/** Returns a file's certificates in PEM format. The file may be PEM or DER. */
export function readCertificates(path: string): string[] {
  const bytes = readFileSync(path);
  const found = certificatesIn(bytes.toString());
  try {
    return found.length > 0 ? found : [new X509Certificate(bytes).toString()];
  } catch (error) {
    throw new Error(`${path} contains no certificate in PEM or DER format (PEM must be saved as UTF-8)`, {
      cause: error,
    });
  }
}

/**
 * Extracts the PEM certificates from the text. Line breaks are normalized, so that certificates can be
 * compared as strings.
 */
export function certificatesIn(text: string): string[] {
  return [...text.matchAll(PEM)].map(([block]) => {
    const lines = block.replaceAll(/-----[A-Z ]+-----|\s/g, '').match(/.{1,64}/g) ?? [];
    return `-----BEGIN CERTIFICATE-----\n${lines.join('\n')}\n-----END CERTIFICATE-----\n`;
  });
}
