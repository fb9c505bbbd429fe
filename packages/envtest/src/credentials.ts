import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createAuthority, issueCertificate, kubeconfigText } from '@kubelab/pki';

/** The test chooses the authorizers, and every choice allows this group. */
const organizations = ['system:masters'];

export type Credentials = Awaited<ReturnType<typeof createCredentials>>;

/**
 * The certificates with which the members of one process know each other. envtest keeps the keys of its authorities to itself, so these
 * come from another one, whose key is never written.
 */
export async function createCredentials(folder: string, nodes: readonly string[], nowMs: number) {
  const write = async (name: string, text: string): Promise<string> => {
    await writeFile(join(folder, name), text, { mode: 0o600 });
    return join(folder, name);
  };
  const authority = await createAuthority('kubelab-envtest', nowMs);
  // One certificate serves the gRPC port and the kubelets' ports, and is the API server's when it calls a kubelet.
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
    /** Writes a kubeconfig for this user, and returns its path. Webhooks and audit policies see the name. */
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
