import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createAuthority, issueCertificate, kubeconfigText } from '@kubelab/pki';

/**
 * Use the group `system:masters`, because it is authorized regardless of which authorization modes the test
 * chooses.
 */
const organizations = ['system:masters'];

export type Credentials = Awaited<ReturnType<typeof createCredentials>>;

/**
 * Creates the certificates with which the components in this process authenticate to each other. envtest does
 * not share its CA keys, so these come from a separate CA, whose key is never written to disk.
 */
export async function createCredentials(folder: string, nodes: readonly string[], nowMs: number) {
  const write = async (name: string, text: string): Promise<string> => {
    await writeFile(join(folder, name), text, { mode: 0o600 });
    return join(folder, name);
  };
  const authority = await createAuthority('kubelab-envtest', nowMs);
  // One certificate is used for the gRPC port, for the kubelets' ports, and as the API server's client
  // certificate for kubelets.
  const shared = await issueCertificate(
    authority,
    {
      commonName: 'kube-apiserver-kubelet-client',
      organizations,
      dnsNames: nodes,
      ipAddresses: ['127.0.0.1'],
      usages: ['server', 'client'],
    },
    nowMs,
  );
  return {
    tls: { ...shared, clientCa: authority.cert },
    caFile: await write('ca.crt', authority.cert),
    certFile: await write('shared.crt', shared.cert),
    keyFile: await write('shared.key', shared.key),
    /**
     * Writes a kubeconfig for `user` and returns its path. The user name is visible to webhooks and audit
     * policies.
     */
    async kubeconfig(user: string, server: string): Promise<string> {
      const client = await issueCertificate(
        authority,
        { commonName: user, organizations, usages: ['client'] },
        nowMs,
      );
      return write(
        `${user}.conf`,
        kubeconfigText({ cluster: 'envtest', server, user, ca: authority.cert, client }),
      );
    },
  };
}
