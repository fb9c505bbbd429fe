import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type ClientConfig, createClient, type KubeClient, loadKubeconfig } from '@kubelab/client';
import { type ComponentContext, errorMessage } from '@kubelab/component-base';
import { pathExists } from '@kubelab/component-base/path-exists';
import { kubeconfigText } from '@kubelab/pki/kubeconfig';
import { choiceOf, KEY_ALGORITHMS, type kubeletFlags } from '../flags.ts';
import type { NodeFacts } from '../machine/node-facts.ts';
import { type CertificateFile, describe, readCertificateFile } from './certificate-file.ts';
import { requestCertificate, type WantedCertificate } from './request-certificate.ts';
import { rotate } from './rotation.ts';

const CLIENT_SIGNER = 'kubernetes.io/kube-apiserver-client-kubelet';
const RETRY_MS = 2000;
const USER_AGENT = 'kubelet';

type Context = Required<ComponentContext<typeof kubeletFlags>>;

interface Identity {
  readonly config: ClientConfig;
  readonly certificate: CertificateFile | undefined;
}

/**
 * Creates a client that uses the node's credentials and switches to the new certificate after each renewal.
 */
export async function connectAsNode(context: Context, { certDir, nodeName }: NodeFacts): Promise<KubeClient> {
  const { flags, clock, log, random, metrics, signal } = context;
  const path = join(certDir, 'kubelet-client-current.pem');
  const keyAlgorithm = choiceOf(flags, 'client-certificate-key-algorithm', KEY_ALGORITHMS);
  const wanted: WantedCertificate = {
    path,
    signerName: CLIENT_SIGNER,
    usage: 'client auth',
    nodeName,
    keyAlgorithm,
  };
  const { config, certificate } = await clientIdentity(context, wanted);
  const connect = (to: ClientConfig) =>
    createClient({ ...to, spreads: true, awaitsServer: true }, { clock, log, random, metrics });
  const client = renewingClient(connect(config));
  if (flags['rotate-certificates'] && certificate !== undefined) {
    const request = () => requestCertificate(client, wanted, { clock, signal });
    const onRenewed = (renewed: CertificateFile) => client.replace(connect(withCertificate(config, renewed)));
    void rotate({ what: 'client', clock, log, random, metrics, request, onRenewed }, certificate, signal);
  }
  return client;
}

/**
 * Determines this kubelet's credentials. A joining node only has a token, which it uses to request its first
 * certificate (TLS bootstrap). A renewed certificate takes precedence over the one in the kubeconfig.
 */
async function clientIdentity(context: Context, wanted: WantedCertificate): Promise<Identity> {
  const { kubeconfig, 'bootstrap-kubeconfig': bootstrapKubeconfig, master: servers } = context.flags;
  const issued = await readCertificateFile(wanted.path);
  const isOver = issued !== undefined && issued.notAfterMs <= context.clock.now();
  if (bootstrapKubeconfig !== undefined && (issued === undefined || isOver || !pathExists(kubeconfig)))
    await bootstrap(context, wanted, bootstrapKubeconfig);
  const config = await loadKubeconfig(kubeconfig, { servers, userAgent: USER_AGENT });
  const given =
    config.cert === undefined ? undefined : describe(kubeconfig, Buffer.from(config.cert).toString());
  const current = await readCertificateFile(wanted.path);
  if (current === undefined || (given !== undefined && given.notAfterMs >= current.notAfterMs))
    return { config, certificate: given };
  return { config: withCertificate(config, current), certificate: current };
}

function withCertificate(config: ClientConfig, { pem }: CertificateFile): ClientConfig {
  return { ...config, cert: pem, key: pem, token: undefined, freshCertificate: undefined };
}

async function bootstrap(context: Context, wanted: WantedCertificate, file: string): Promise<void> {
  const { flags, clock, log, random, signal } = context;
  const config = await loadKubeconfig(file, { servers: flags.master, userAgent: USER_AGENT });
  const client = createClient(config, { clock, log, random });
  log.info('requesting a certificate with the bootstrap token', { node: wanted.nodeName });
  try {
    for (;;) {
      try {
        await requestCertificate(client, wanted, { clock, signal });
        break;
      } catch (error) {
        if (signal.aborted) throw error;
        log.warn('no certificate yet', { err: errorMessage(error) });
        await clock.sleep(RETRY_MS, signal);
      }
    }
  } finally {
    client.close();
  }
  await mkdir(dirname(flags.kubeconfig), { recursive: true });
  await writeFile(flags.kubeconfig, joinedKubeconfig(config, wanted.path), { mode: 0o600, flush: true });
}

/**
 * Builds the kubeconfig that a node uses after TLS bootstrap. It refers to the certificate by path, so it
 * stays valid after a renewal.
 */
function joinedKubeconfig({ servers, ca, serverName }: ClientConfig, certificateFile: string): string {
  return kubeconfigText({
    cluster: 'lab',
    server: servers[0] ?? '',
    user: 'kubelet',
    ca: ca === undefined ? undefined : Buffer.from(ca).toString(),
    certificateFile,
    tlsServerName: serverName,
  });
}

/** A client wrapper whose underlying client can be replaced after the certificate is renewed. */
interface RenewingClient extends KubeClient {
  /** Closes the previous client. Its watches end and are started again with the new one. */
  replace(client: KubeClient): void;
}

function renewingClient(first: KubeClient): RenewingClient {
  let current = first;
  return {
    get: (...words) => current.get(...words),
    list: (...words) => current.list(...words),
    create: (...words) => current.create(...words),
    update: (...words) => current.update(...words),
    updateStatus: (...words) => current.updateStatus(...words),
    patch: (...words) => current.patch(...words),
    delete: (...words) => current.delete(...words),
    deleteCollection: (...words) => current.deleteCollection(...words),
    createSubresource: (...words) => current.createSubresource(...words),
    watch: (...words) => current.watch(...words),
    raw: (...words) => current.raw(...words),
    close: (...words) => current.close(...words),
    replace(client) {
      const before = current;
      current = client;
      before.close();
    },
  };
}
