import { request } from 'node:https';
import { UsageError } from '@kubelab/component-base';
import type { BootstrapToken } from '@kubelab/lab/plan';
import { caCertificateHash, isSignedBy, SIGNATURE_PREFIX } from '@kubelab/pki/cluster-info';

const INFO = '/api/v1/namespaces/kube-public/configmaps/cluster-info';
const ANSWER_MS = 10_000;

export interface Discovered {
  /** The cluster's CA in PEM format. */
  readonly ca: string;
  /** This machine's address on the connection to the API server. */
  readonly ownAddress: string;
  /** The address of the lab's machine, as seen on the connection to the API server. */
  readonly labAddress: string;
}

/**
 * Fetches the cluster's CA over an untrusted connection, and verifies it. The `cluster-info` ConfigMap must
 * be signed with the token's secret, and the CA must match `caHash`, if given. Nothing secret is sent before
 * these checks.
 */
export async function discover(
  server: string,
  token: BootstrapToken,
  caHash: string | undefined,
): Promise<Discovered> {
  const { text, ...addresses } = await ask(server);
  const { data = {} } = JSON.parse(text) as { data?: Record<string, string> };
  const kubeconfig = data['kubeconfig'] ?? '';
  if (!isSignedBy(kubeconfig, data[SIGNATURE_PREFIX + token.id] ?? '', token.id, token.secret))
    throw new UsageError(
      `the cluster at ${server} does not know the token "${token.id}", or the token has expired`,
      'run "kubelab token create" in the lab to get a new join command',
    );
  const { clusters = [] } = JSON.parse(kubeconfig) as {
    clusters?: { cluster: { 'certificate-authority-data': string } }[];
  };
  const ca = Buffer.from(clusters[0]?.cluster['certificate-authority-data'] ?? '', 'base64').toString();
  if (caHash !== undefined && caCertificateHash(ca) !== caHash)
    throw new UsageError(`the CA of the cluster at ${server} does not match --discovery-token-ca-cert-hash`);
  return { ca, ...addresses };
}

function ask(server: string): Promise<{ readonly text: string } & Omit<Discovered, 'ca'>> {
  return new Promise((resolve, reject) => {
    // Skip TLS verification for this request. The server's certificate is verified afterwards against the CA
    // in the signed `cluster-info`.
    const options = { rejectUnauthorized: false, timeout: ANSWER_MS };
    const outgoing = request(`https://${server}${INFO}`, options, (response) => {
      const plain = (ip = '127.0.0.1') => ip.replace(/^::ffff:/, '');
      const { localAddress, remoteAddress } = response.socket;
      const addresses = { ownAddress: plain(localAddress), labAddress: plain(remoteAddress) };
      let text = '';
      response.setEncoding('utf8').on('data', (part: string) => (text += part));
      response.once('end', () =>
        response.statusCode === 200
          ? resolve({ text, ...addresses })
          : reject(
              new UsageError(
                `the cluster at ${server} does not accept new nodes yet`,
                'run "kubelab token create" in that lab first',
              ),
            ),
      );
    });
    outgoing.once('timeout', () => outgoing.destroy(new Error(`${server} is not responding`)));
    outgoing.once('error', (error) =>
      reject(new Error(`cannot reach an API server at ${server}: ${error.message}`)),
    );
    outgoing.end();
  });
}
