import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { isNodeReady, Node, ServiceAccount } from '@kubelab/api';
import type { FLAGS } from '@kubelab/apiserver/flags';
import { servingFiles } from '@kubelab/apiserver/member';
import { createClient, loadKubeconfig } from '@kubelab/client';
import {
  type ComponentContext,
  type ComponentOptions,
  type FlagSpecs,
  startMember,
} from '@kubelab/component-base';
import { DEFAULT_POD_CIDRS } from '@kubelab/component-base/default-networks';
import { ipFamilyOf, splitList } from '@kubelab/component-base/ip';
import { controllerManager } from '@kubelab/controller-manager/member';
import { kubelet } from '@kubelab/kubelet/member';
import { scheduler } from '@kubelab/scheduler/member';
import type { Credentials } from './credentials.ts';

type Context = ComponentContext<typeof FLAGS>;

interface Cluster {
  /** The URL of the API server's gRPC port. */
  readonly server: string;
  readonly folder: string;
  readonly nodes: readonly string[];
  readonly credentials: Credentials;
}

const POLL_MS = 25;
/** The capacity is fixed, so that scheduling results do not depend on the machine. */
const NODE_CAPACITY = 'cpu=64,memory=256Gi,ephemeral-storage=1Ti,pods=250';
/**
 * Flags that disable leader election and the secure port. There is no standby instance, and the default ports
 * would clash with other tests' clusters.
 */
const ALONE = { 'leader-elect': false, 'secure-port': 0 };

/**
 * Starts the controller manager, the scheduler and the kubelets in this process, and resolves when they are
 * running.
 */
export async function startGuests(context: Context, cluster: Cluster): Promise<void> {
  const { flags, signal, fatal, onStop } = context;
  const { server, folder, nodes, credentials } = cluster;
  const serviceRange = flags['service-cluster-ip-range'];
  const podRanges = splitList(serviceRange).map((range) => DEFAULT_POD_CIDRS[ipFamilyOf(range)]);

  async function start<S extends FlagSpecs>(member: ComponentOptions<S>, user: string, own: object) {
    const kubeconfig = await credentials.kubeconfig(user, server);
    const all = { kubeconfig, 'feature-gates': flags['feature-gates'], ...own };
    const argv = Object.entries(all).map(([name, value]) => `--${name}=${String(value)}`);
    signal.throwIfAborted();
    const running = await startMember(member, argv, { fatal });
    onStop(() => running.stop());
  }

  await start(controllerManager, 'system:kube-controller-manager', {
    ...ALONE,
    'use-service-account-credentials': true,
    'cluster-cidr': podRanges,
    'service-cluster-ip-range': serviceRange,
    // Hollow nodes serve no DNS.
    'cluster-dns-ip': '',
    // Pass the API server's own certificate as the root CA. Go clients accept it in place of the CA
    // certificate.
    'root-ca-file': servingFiles(flags).cert,
    'service-account-private-key-file': flags['service-account-signing-key-file'],
  });
  await start(scheduler, 'system:kube-scheduler', ALONE);
  for (const node of nodes) {
    await start(kubelet, `system:node:${node}`, {
      'hostname-override': node,
      'container-runtime-endpoint': 'hollow',
      'node-capacity': NODE_CAPACITY,
      'manage-network': false,
      'node-ip': '127.0.0.1',
      address: '127.0.0.1',
      port: await freePort(),
      'client-ca-file': credentials.caFile,
      'tls-cert-file': credentials.certFile,
      'tls-private-key-file': credentials.keyFile,
      'rotate-certificates': false,
      'root-dir': join(folder, node),
      'pod-logs-dir': join(folder, node, 'logs'),
      'shared-volumes-dir': join(folder, 'shared-volumes'),
    });
  }
  await untilWorking(context, cluster);
}

/**
 * Waits until the controllers have created a ServiceAccount in the default namespace and all nodes accept
 * pods. There is no timeout here, because envtest has its own.
 */
async function untilWorking(context: Context, { server, nodes, credentials }: Cluster): Promise<void> {
  const kubeconfig = await credentials.kubeconfig('kubelab-envtest', server);
  const client = createClient(await loadKubeconfig(kubeconfig, { userAgent: 'kubelab-envtest' }), context);
  const takesPods = (node: Node) =>
    isNodeReady(node) && !(node.spec?.taints ?? []).some(({ key }) => key === 'node.kubernetes.io/not-ready');
  const isWorking = async () => {
    if ((await client.list(ServiceAccount, { namespace: 'default' })).items.length === 0) return false;
    const ready = (await client.list(Node)).items.filter(takesPods).map(({ metadata }) => metadata.name);
    return nodes.every((node) => ready.includes(node));
  };
  try {
    while (!(await isWorking())) await context.clock.sleep(POLL_MS, context.signal);
  } finally {
    client.close();
  }
}

/**
 * Finds a free port in advance, because a kubelet advertises the port given in its flag. If another program
 * takes the port first, startup fails and envtest retries.
 */
async function freePort(): Promise<number> {
  const probe = createServer().listen(0, '127.0.0.1');
  await once(probe, 'listening');
  const { port } = probe.address() as AddressInfo;
  await once(probe.close(), 'close');
  return port;
}
