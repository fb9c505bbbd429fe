import { join } from 'node:path';
import { ServiceAccount } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import { makeFolder, replaceFile } from '@kubelab/component-base/durable-files';
import { NODE_ACCOUNTS } from '@kubelab/lab/plan';
import { kubeconfigText } from '@kubelab/pki/kubeconfig';

/** The tokens have the same lifetime as the certificates of the lab's own nodes. */
const TOKEN_SECONDS = 365 * 86_400;

export interface JoinedFiles {
  /** The node's folder for certificates and kubeconfigs. */
  readonly config: string;
  readonly server: string;
  readonly ca: string;
  readonly token: string;
  /** Whether the node runs containers. If not, it runs only a kubelet, and needs no other credentials. */
  readonly hasContainers: boolean;
}

/**
 * Writes the initial credentials for the processes of a joined node. The kubelet gets a bootstrap token,
 * which it uses to request its first certificate.
 */
export async function writeJoinedFiles(client: KubeClient, files: JoinedFiles): Promise<void> {
  const { config, server, ca, token } = files;
  const write = (name: string, text: string) => replaceFile(join(config, name), text, { mode: 0o600 });
  await makeFolder(join(config, 'pki'), { mode: 0o700 });
  await write('pki/ca.crt', ca);
  await write('bootstrap-kubelet.conf', tokenKubeconfig(server, ca, token));
  if (!files.hasContainers) return;
  for (const [component, name] of Object.entries(NODE_ACCOUNTS)) {
    const { status } = await client.createSubresource<{ status: { token: string } }>(
      ServiceAccount,
      { namespace: 'kube-system', name },
      'token',
      {
        apiVersion: 'authentication.k8s.io/v1',
        kind: 'TokenRequest',
        spec: { expirationSeconds: TOKEN_SECONDS },
      },
    );
    await write(`${component}.conf`, tokenKubeconfig(server, ca, status.token));
  }
  // Create the default TLS certificate, which is used for Ingresses that specify none. It is signed by a new
  // CA, because clients are not expected to trust it.
  const { createAuthority, issueCertificate } = await import('@kubelab/pki');
  const authority = await createAuthority('kubelab-ingress-ca', Date.now());
  const names = { commonName: 'kubelab-ingress', dnsNames: ['localhost', '*.kubelab.localhost'] };
  const pair = await issueCertificate(authority, { ...names, usages: ['server'] }, Date.now());
  await write('pki/ingress.crt', pair.cert);
  await write('pki/ingress.key', pair.key);
}

function tokenKubeconfig(server: string, ca: string, token: string): string {
  // Set tlsServerName, so that the API server's certificate is verified against the same name whichever
  // address the node uses.
  return kubeconfigText({ cluster: 'lab', server, user: 'node', ca, token, tlsServerName: 'kubernetes' });
}
