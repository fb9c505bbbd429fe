import { mkdirSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { replaceFileSync } from '@kubelab/component-base/durable-files';
import { pathExists } from '@kubelab/component-base/path-exists';
import { hostOf } from '../flags/urls.ts';

/**
 * Creates a self-signed certificate for a member's listen hosts (`--auto-tls`) on first use, and stores it in
 * `<data-dir>/fixtures/<name>`, as etcd does. It cannot be verified: it protects against eavesdropping, not
 * against impostors.
 */
export async function selfSigned(
  dataDir: string,
  name: 'client' | 'peer',
  options: { readonly urls: readonly string[]; readonly years: number; readonly nowMs: number },
): Promise<{ readonly cert: string; readonly key: string }> {
  const folder = join(dataDir, 'fixtures', name);
  const files = { cert: join(folder, 'cert.pem'), key: join(folder, 'key.pem') };
  if (pathExists(files.cert) && pathExists(files.key)) return files;
  // Imported lazily, because the certificate library is slow to load.
  const { createAuthority, issueCertificate } = await import('@kubelab/pki');
  const hosts = options.urls.map(hostOf);
  const made = await issueCertificate(
    await createAuthority('etcd', options.nowMs),
    {
      commonName: 'etcd',
      organizations: ['etcd'],
      dnsNames: hosts.filter((host) => isIP(host) === 0),
      ipAddresses: hosts.filter((host) => isIP(host) !== 0),
      usages: ['server', 'client'],
      validDays: 365 * options.years,
    },
    options.nowMs,
  );
  for (const path of [dataDir, folder]) mkdirSync(path, { recursive: true, mode: 0o700 });
  replaceFileSync(files.cert, made.cert);
  // Create the key file with its final mode, so that other users can never read it.
  replaceFileSync(files.key, made.key, { mode: 0o600 });
  return files;
}
