import { hostname } from 'node:os';
import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { parseQuantity, resourceAmounts } from '@kubelab/api';
import { createClient, createEventRecorder, createInformerFactory } from '@kubelab/client';
import {
  type ComponentContext,
  type Flags,
  KUBERNETES_VERSION,
  runComponent,
  Tally,
} from '@kubelab/component-base';
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import type { CertificateFile } from './certificates/certificate-file.ts';
import { clientIdentity, wantedIdentity, withCertificate } from './certificates/client-identity.ts';
import { renewingClient } from './certificates/renewing-client.ts';
import { requestCertificate } from './certificates/request-certificate.ts';
import { rotate } from './certificates/rotation.ts';
import { servingCertificate } from './certificates/serving.ts';
import { parseResolvConf } from './core/dns.ts';
import { reservedByThresholds } from './core/eviction-thresholds.ts';
import { allocatableOf, parseCapacity, parseReserved } from './core/node-status.ts';
import { readKubeletConfig } from './config-file.ts';
import { kubeletConfiguration } from './configuration.ts';
import { kubeletFlags } from './flags.ts';
import { folderSource, type ImageSource, serverSource } from './images/image-sources.ts';
import { createKubelet, type Kubelet } from './kubelet.ts';
import { keepingLogs } from './logs/removed-logs.ts';
import { maintenanceSettings, manifestSettings, parseTaints } from './node-flags.ts';
import { NO_NODE_MAINTENANCE } from './node/node-maintenance.ts';
import { PodCidrFile } from './node/pod-cidr.ts';
import { lowestOomScore, machineCapacity, systemInfo } from './node/system-info.ts';
import { createRuntime } from './runtime/create-runtime.ts';
import { createTopologyManager, nodeTopology } from './optional/topology-manager/create-topology-manager.ts';
import { topologySettings, withReservedCpus } from './optional/cpu-manager/settings.ts';
import { Authorizer } from './server/authorizer.ts';
import { MetricsEndpoints } from './server/metrics/endpoints.ts';
import { StatsSampler } from './server/metrics/sampler.ts';
import { type KubeletServerOptions, startServer } from './server/server.ts';

type KubeletFlags = Flags<typeof kubeletFlags>;

/** Reported as nodeInfo.kubeletVersion: the API version that this kubelet implements. */
export const KUBELET_VERSION = KUBERNETES_VERSION;

/** Time for pods to end when the node shuts down, unless `--shutdown-grace-period` is set. */
const SHUTDOWN_PERIODS = { totalMs: 15_000, criticalMs: 5_000 };

export async function main(argv: readonly string[]): Promise<void> {
  await runComponent(
    {
      name: 'kubelet',
      summary: 'The node agent: turns pods into containers.',
      flags: kubeletFlags,
      readConfig: readKubeletConfig,
      start,
    },
    argv,
  );
}

async function start({
  flags,
  log,
  clock,
  random,
  signal,
  onStop,
  beforeStop,
  fatal,
}: ComponentContext<typeof kubeletFlags>) {
  // 1. The node's name, and information about the machine.
  const nodeName = flags['hostname-override'] ?? hostname().toLowerCase();
  const system = await systemInfo();
  const maxPods = flags['max-pods'];
  const capacity = parseCapacity(
    [...flags['node-capacity'], ...(maxPods === undefined ? [] : [`pods=${maxPods}`])],
    await machineCapacity(flags['root-dir']),
  );
  const isHollow = flags['container-runtime-endpoint'] === 'hollow';
  const maintenance = isHollow ? NO_NODE_MAINTENANCE : maintenanceSettings(flags);
  const features = new FeatureGates(flags['feature-gates']);
  const topology = topologySettings(flags, features);
  const unreserved = allocatableOf(
    capacity,
    ...withReservedCpus(topology, [
      parseReserved('kube-reserved', flags['kube-reserved']),
      parseReserved('system-reserved', flags['system-reserved']),
    ]),
  );
  const allocatable = allocatableOf(
    unreserved,
    reservedByThresholds(maintenance.thresholds, resourceAmounts(capacity)),
  );
  const podCidr = new PodCidrFile(flags['pod-cidr-file']);
  if (flags['pod-cidr'] !== undefined) await podCidr.set(flags['pod-cidr']);

  // 2. The API server and the runtime, which may become available later.
  const certDir = flags['cert-dir'] ?? join(flags['root-dir'], 'pki');
  const certificatePath = join(certDir, 'kubelet-client-current.pem');
  const identity = await clientIdentity({
    ...{ nodeName, certificatePath, kubeconfig: flags.kubeconfig, servers: flags.master },
    ...{ bootstrapKubeconfig: flags['bootstrap-kubeconfig'], clock, log, random, signal },
  });
  const client = renewingClient(createClient(identity.config, { clock, log, random }));
  onStop(() => client.close());
  const wanted = wantedIdentity(certificatePath, nodeName);
  if (flags['rotate-certificates'] && identity.certificate !== undefined) {
    const renewal = {
      ...{ what: 'client', clock, log, random },
      request: () => requestCertificate(client, wanted, { clock, signal }),
      onRenewed: (certificate: CertificateFile) =>
        client.replace(createClient(withCertificate(identity.config, certificate), { clock, log, random })),
    };
    void rotate(renewal, identity.certificate, signal);
  }
  const endpoint = flags['container-runtime-endpoint'];
  const engine = await createRuntime({
    ...{ endpoint, nodeName, clock, podCidr: () => podCidr.cidr },
    ...{ rootDir: flags['root-dir'], logDir: flags['pod-logs-dir'], cgroupParent: cgroupParentOf(flags) },
  });

  const logFolder = dirname(flags['pod-logs-dir']);
  const removedPods = join(logFolder, 'removed-pods');
  const runtime = keepingLogs({
    ...{ runtime: engine, clock, log, folder: removedPods },
    bytesMax: Number(parseQuantity(flags['removed-pod-logs-max']).nanos / 1_000_000_000n),
    pods: () => kubelet.pods.pods(),
  });

  // 3. The kubelet itself.
  const kubelet: Kubelet = createKubelet({
    client,
    informers: createInformerFactory(client, { clock, log, random }),
    events: createEventRecorder(client, { component: 'kubelet', host: nodeName, clock, random, log }),
    clock,
    log,
    runtime,
    imageSources: await imageSources(flags),
    podCidr,
    system,
    nodeName,
    nodeIp: flags['node-ip'],
    port: flags.port,
    rootDir: flags['root-dir'],
    ownPaths: ownPaths(flags),
    labels: Object.fromEntries(flags['node-labels'].map((pair) => pair.split('=', 2) as [string, string])),
    capacity,
    kubeletVersion: KUBELET_VERSION,
    clusterDns: flags['cluster-dns'],
    clusterDomain: flags['cluster-domain'],
    nodeDns: parseResolvConf(await readFile(flags['resolv-conf'], 'utf8').catch(() => '')),
    clusterCidr: flags['cluster-cidr'],
    leaseDurationMs: flags['node-lease-duration-seconds'] * 1000,
    statusUpdateMs: flags['node-status-update-frequency'],
    manageNetwork: flags['manage-network'],
    serializeImagePulls: flags['serialize-image-pulls'],
    maxParallelStarts: flags['max-parallel-starts'],
    seccompDefault: flags['seccomp-default'],
    hasOwnMounts: !runtime.isHollow,
    allocatable,
    unreserved,
    maintenance,
    podLogsDir: flags['pod-logs-dir'],
    oomScoreMin: await lowestOomScore(),
    cgroupRoot: runtime.isHollow ? undefined : flags['cgroup-root'],
    sharedVolumesDir: flags['shared-volumes-dir'],
    pluginDir: flags['container-runtime-endpoint'] === 'hollow' ? undefined : flags['plugin-dir'],
    taints: parseTaints(flags['register-with-taints']),
    registerNode: flags['register-node'],
    registeredPodCidr: flags['pod-cidr'],
    topology: await createTopologyManager(
      await nodeTopology(topology, {
        nodeName,
        capacity: resourceAmounts(capacity),
        allocatable: resourceAmounts(allocatable),
      }),
      {
        ...{ runtime, clock, log, stateDir: isHollow ? flags['root-dir'] : flags['plugin-dir'] },
        containers: () => kubelet.pods.containers(),
        isActive: (uid) => kubelet.pods.isActive(uid),
      },
    ),
    manifests: manifestSettings(flags),
  });

  // 4. The port, and then the main loop until the signal is aborted.
  const sampler = new StatsSampler({ runtime, clock, log });
  if (!runtime.isHollow) void sampler.run(signal);
  const requests = new Tally(
    'kubelet_http_requests_total',
    'Number of the http requests received since the server started',
  );
  const metrics = new MetricsEndpoints({
    runtime,
    sampler,
    clock,
    nodeName,
    rootDir: flags['root-dir'],
    machine: {
      cpu: Number(parseQuantity(capacity['cpu'] ?? 0).nanos) / 1e9,
      memoryBytes: Number(parseQuantity(capacity['memory'] ?? 0).nanos / 1_000_000_000n),
    },
    startedAtMs: clock.now(),
    probes: kubelet.probes,
    requests,
    features,
    pods: () => kubelet.pods.pods(),
    volumeUsage: (pod) => kubelet.volumes.usage(pod),
  });
  const servingPath = join(certDir, 'kubelet-server-current.pem');
  const serverOptions: KubeletServerOptions = {
    metrics,
    requests,
    configuration: kubeletConfiguration(flags, capacity),
    nodeLogs: { folder: logFolder, removedPods },
    address: flags.address,
    port: flags.port,
    certFile: flags['tls-cert-file'] ?? servingPath,
    keyFile: flags['tls-private-key-file'] ?? servingPath,
    clientCaFile: flags['client-ca-file'],
    runtime,
    authorizer: new Authorizer({ client, clock, nodeName }),
    clock,
    log,
    pods: () => kubelet.pods.pods(),
    find: (namespace, name) => kubelet.pods.find(namespace, name),
  };
  const serve = async () => {
    const server = await startServer(serverOptions);
    onStop(() => void server.close());
    log.info('kubelet started', { node: nodeName, address: flags.address, port: flags.port });
  };
  if (flags['tls-cert-file'] !== undefined) await serve();
  // The cluster only issues this certificate to a registered node, so the kubelet runs meanwhile.
  else
    void servingCertificate({ path: servingPath, nodeName, client, clock, log, random, signal })
      .then(serve)
      .catch((err: unknown) => fatal("the kubelet's port cannot be served", err));
  // 5. Shutdown of the node: pods are ended first. A simulated power failure uses another signal, without this step.
  const total = flags['shutdown-grace-period'];
  let periods = { totalMs: total, criticalMs: flags['shutdown-grace-period-critical-pods'] };
  beforeStop(async () => {
    if (periods.totalMs > 0) await kubelet.shutDown(periods);
  });
  process.on('SIGPWR', () => {
    if (total === 0) periods = SHUTDOWN_PERIODS;
    process.kill(process.pid, 'SIGTERM');
  });
  kubelet.run(signal).catch((err: unknown) => {
    if (!signal.aborted) fatal('kubelet failed', err);
  });
}

async function imageSources(flags: KubeletFlags): Promise<ImageSource[]> {
  const sources: ImageSource[] = [];
  const endpoint = flags['images-endpoint'];
  if (endpoint !== undefined) {
    const read = (path = '') => readFile(path, 'utf8');
    const [ca, cert, key] = await Promise.all([
      read(flags['images-ca-file']),
      read(flags['images-client-cert']),
      read(flags['images-client-key']),
    ]);
    sources.push(await serverSource({ endpoint, ca, cert, key }));
  }
  const folder = flags['images-dir'];
  if (folder !== undefined) sources.push(folderSource(folder));
  return sources;
}

/** The root cgroup cannot contain containers, so the runtime uses a folder of its own there. */
function cgroupParentOf({ 'cgroup-root': root }: KubeletFlags): string | undefined {
  return root === '/' ? undefined : root;
}

/** The engine's socket, and every folder with state or keys of the node. */
function ownPaths(flags: KubeletFlags): string[] {
  const others = [flags['tls-private-key-file'], flags['pod-cidr-file'], flags['cert-dir']];
  const files = [flags.kubeconfig, ...others.filter((path) => path !== undefined)];
  const endpoint = flags['container-runtime-endpoint'];
  return [
    ...files.map((path) => dirname(path)),
    ...(endpoint.startsWith('unix://') ? [endpoint.slice('unix://'.length)] : []),
  ];
}

if (import.meta.main) await main(process.argv.slice(2));
