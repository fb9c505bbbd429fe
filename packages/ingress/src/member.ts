import { readFile } from 'node:fs/promises';
import { IngressClass, ignoring } from '@kubelab/api';
import { connectFromNode, type KubeClient, serveSecurely } from '@kubelab/client';
import { type ComponentOptions, counter, UsageError } from '@kubelab/component-base';
import { splitList } from '@kubelab/component-base/ip';
import { Addresses } from './addresses.ts';
import { Backends } from './backends.ts';
import { Certificates } from './certificates.ts';
import { CONTROLLER } from './core/compile.ts';
import { flags } from './flags.ts';
import { PARTS } from './optional/parts.ts';
import { RoutesWatcher } from './routes-watcher.ts';
import { IngressServer, type IngressServerOptions } from './server.ts';
import { sharePorts } from './share-ports.ts';

const REQUESTS = counter('ingress_requests_total', 'External requests, by response status.', ['code']);

export const ingress: ComponentOptions<typeof flags> = {
  name: 'ingress',
  summary: 'Routes HTTP requests from outside the cluster according to Ingresses and Gateways.',
  flags,
  survivesErrors: true,
  async start(context) {
    const { flags, log, clock, random, metrics, onStop } = context;
    // 1. Connect to the API server.
    const { client, createInformers } = await connectFromNode(context, 'ingress');

    // 2. Compile routes from Ingresses, Services and their endpoints.
    const backends = new Backends(createInformers);
    onStop(() => backends.stop());
    const certificates = new Certificates(log);
    const place = {
      clusterDomain: flags['cluster-domain'],
      nodeIps: splitList(flags['node-ip']).filter((ip) => !/^[0.:]+$/.test(ip)),
    };
    const addresses = new Addresses({ ...context, client, createInformers, backends });
    const deps = { ...context, client, createInformers, backends, addresses, certificates, place };
    const routes = new RoutesWatcher(deps, (hasIngresses) => server.serveIngressAddress(hasIngresses));

    // 3. Serve requests.
    const server: IngressServer = new IngressServer({
      flags,
      table: () => routes.table,
      notFoundHint: () => routes.others.hint,
      publishedPorts: parsePorts(flags['published-ports']),
      certificate: (host, clientAuthorities) =>
        certificates.find(host, backends.sources.secret, clientAuthorities),
      defaultCertificate: {
        cert: await readFile(flags['tls-cert-file'], 'utf8'),
        key: await readFile(flags['tls-private-key-file'], 'utf8'),
      },
      isAssigned: (address) => addresses.has(address),
      random,
      log,
      onAnswer: (code) => metrics.add(REQUESTS, { code }),
    });
    onStop(() => server.stop());
    await routes.start();
    // Create the default IngressClass only now, so that rejected credentials are reported as failing watches.
    await ensureClass(client, flags['ingress-class']);
    for (const startPart of PARTS) startPart(deps, server);
    await server.start();
    if (flags['node-name'] !== undefined) sharePorts(deps, server, flags['node-name'], routes.others);

    // 4. Serve health and metrics.
    onStop(await serveSecurely({ name: 'ingress', flags, client, clock, log, metrics }));
    log.info('serving', { node: flags['node-name'], address: flags['node-ip'], ...server.ports });
  },
};

function parsePorts(text: string | undefined): IngressServerOptions['publishedPorts'] {
  if (text === undefined) return undefined;
  const [, plain, tls] = /^(\d{1,5}):(\d{1,5})$/.exec(text) ?? [];
  if (plain === undefined || tls === undefined)
    throw new UsageError(`invalid --published-ports=${text}: expected two ports`, 'for example 6080:6043');
  return { plain: Number(plain), tls: Number(tls) };
}

async function ensureClass(client: KubeClient, name: string): Promise<void> {
  const annotations = { 'ingressclass.kubernetes.io/is-default-class': 'true' };
  const ingressClass = { metadata: { name, annotations }, spec: { controller: CONTROLLER } };
  await client.create(IngressClass, ingressClass).catch(ignoring('AlreadyExists'));
}
