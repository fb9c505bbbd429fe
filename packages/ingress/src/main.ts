import { readFile } from 'node:fs/promises';
import { IngressClass, isStatus } from '@kubelab/api';
import {
  createClient,
  createInformerFactory,
  type KubeClient,
  loadKubeconfig,
  serveSecurely,
  servingFlags,
} from '@kubelab/client';
import { type FlagSpecs, metricsText, runComponent, Tally, UsageError } from '@kubelab/component-base';
import { DEFAULT_CLUSTER_DOMAIN } from '@kubelab/component-base/default-networks';
import { splitList } from '@kubelab/component-base/ip';
import { Backends } from './backends.ts';
import { Certificates } from './certificates.ts';
import { CONTROLLER } from './core/compile.ts';
import { GatewayWatcher } from './gateway-watcher.ts';
import { IngressEvents, missingClassNotice, noticesOf } from './ingress-events.ts';
import { RoutesWatcher } from './routes-watcher.ts';
import { IngressServer, type IngressServerOptions } from './server.ts';

const flags = {
  ...servingFlags(10_254),
  kubeconfig: { type: 'string', required: true, description: 'file with the identity to use' },
  master: { type: 'list', description: "URLs of the API servers, in place of the kubeconfig's" },
  'node-name': { type: 'string', description: 'name of this node, for the log' },
  'node-ip': {
    type: 'string',
    required: true,
    description: 'address to listen on; with several all of them',
  },
  'cluster-domain': {
    type: 'string',
    default: DEFAULT_CLUSTER_DOMAIN,
    description: "the end of Services' names",
  },
  'http-port': { type: 'number', default: 80, description: 'port for plain HTTP' },
  'https-port': { type: 'number', default: 443, description: 'port for TLS' },
  'tls-cert-file': {
    type: 'string',
    required: true,
    description: 'certificate for hosts that no Ingress has one for',
  },
  'tls-private-key-file': { type: 'string', required: true, description: 'its private key' },
  'ingress-class': { type: 'string', default: 'kubelab', description: 'class to make where it is missing' },
  'published-ports': {
    type: 'string',
    description: 'ports by which people reach plain HTTP and TLS from elsewhere, such as 6080:6043',
  },
  'publish-status-address': { type: 'list', description: "addresses for the Ingresses' status" },
} as const satisfies FlagSpecs;

/** Ports that the node's own processes use: DNS, kubelet and kube-proxy. */
const NODE_PORTS: ReadonlySet<number> = new Set([53, 9153, 10_248, 10_249, 10_250, 10_254, 10_256]);

export function main(argv: readonly string[]): Promise<void> {
  return runComponent(
    {
      name: 'ingress',
      summary: 'Serves HTTP to the outside by the Ingresses and Gateways of the cluster.',
      flags,
      async start({ flags, log, clock, random, signal, onStop }) {
        // 1. Connect to the API server, and create the default IngressClass.
        const config = await loadKubeconfig(flags.kubeconfig, {
          servers: flags.master,
          userAgent: 'ingress',
        });
        const deps = { clock, log, random };
        const client = createClient(config, deps);
        onStop(() => client.close());
        await ensureClass(client, flags['ingress-class']);
        // 2. Compile routes from Ingresses and Gateways, with Services and their endpoints.
        const certificates = new Certificates(log);
        const createInformers = () => createInformerFactory(client, deps);
        const backends = new Backends(createInformers, () => {
          routes.changed();
          gateways.changed();
        });
        const shared = {
          ...{ ...deps, client, createInformers, backends, certificates },
          place: {
            clusterDomain: flags['cluster-domain'],
            nodeIps: splitList(flags['node-ip']).filter((ip) => !/^[0.:]+$/.test(ip)),
          },
          publishedAddresses: flags['publish-status-address'] ?? [],
        };
        const events = new IngressEvents(shared);
        const routes = new RoutesWatcher({
          ...shared,
          onIngress: (ingress) => events.tell(ingress, noticesOf(ingress)),
          onMissingClass: (ingress, name) =>
            events.tell(ingress, [missingClassNotice(name, flags['ingress-class'])]),
        });
        const gateways = new GatewayWatcher({
          ...shared,
          takenPorts: NODE_PORTS,
          onListeners(listeners) {
            certificates.followGateways(listeners);
            server.followPorts(listeners);
          },
        });
        onStop(() => backends.stop());
        // 3. Serve requests.
        const requests = new Tally(
          'ingress_requests_total',
          'Requests from outside, by the status of the answer.',
        );
        const server = new IngressServer({
          address: flags['node-ip'].includes(',') ? '::' : flags['node-ip'],
          httpPort: flags['http-port'],
          httpsPort: flags['https-port'],
          table: () => routes.table,
          gateways: () => gateways.listeners,
          publishedPorts: parsePorts(flags['published-ports']),
          certificate: (host, clientAuthorities) =>
            certificates.find(host, (key) => backends.secret(key), clientAuthorities),
          defaultCertificate: {
            cert: await readFile(flags['tls-cert-file'], 'utf8'),
            key: await readFile(flags['tls-private-key-file'], 'utf8'),
          },
          random,
          log,
          onAnswer: (code) => requests.add({ code: String(code) }),
        });
        await routes.start(signal);
        gateways.start(signal);
        onStop(() => gateways.stop());
        await server.start();
        onStop(() => server.stop());
        const metrics = () => metricsText([requests.family]);
        onStop(await serveSecurely({ name: 'ingress', flags, client, clock, log, metrics }));
        log.info('serving', { node: flags['node-name'], address: flags['node-ip'], ...server.ports });
      },
    },
    argv,
  );
}

function parsePorts(text: string | undefined): IngressServerOptions['publishedPorts'] {
  if (text === undefined) return undefined;
  const [, plain, tls] = /^(\d{1,5}):(\d{1,5})$/.exec(text) ?? [];
  if (plain === undefined || tls === undefined)
    throw new UsageError(`--published-ports=${text} is not two ports`, 'such as 6080:6043');
  return { plain: Number(plain), tls: Number(tls) };
}

async function ensureClass(client: KubeClient, name: string): Promise<void> {
  const annotations = { 'ingressclass.kubernetes.io/is-default-class': 'true' };
  try {
    await client.create(IngressClass, { metadata: { name, annotations }, spec: { controller: CONTROLLER } });
  } catch (error) {
    if (!isStatus(error, 'AlreadyExists')) throw error;
  }
}

if (import.meta.main) await main(process.argv.slice(2));
