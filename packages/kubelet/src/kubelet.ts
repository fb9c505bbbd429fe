/** Assembles the kubelet from its parts. No connections are opened before `run`. */
import { join } from 'node:path';
import { MEMBERS_SCHEDULER, Node, Pod, resourceAmounts, Service } from '@kubelab/api';
import type { Tally } from '@kubelab/component-base';
import { splitList } from '@kubelab/component-base/ip';
import { Backoff } from './core/backoff.ts';
import { hostPortsOf } from './core/node-network.ts';
import { Semaphore } from './core/semaphore.ts';
import { serviceEnv } from './core/service-env.ts';
import type { NodeSize } from './core/resources.ts';
import { isStaticPod } from './core/static-pod.ts';
import { containerFieldPath, type NodeObject, type PodObject } from './core/types.ts';
import { ImageManager } from './images/image-manager.ts';
import { LogFiles } from './logs/log-files.ts';
import { watchManifests } from './manifests/manifest-source.ts';
import { MirrorPods } from './manifests/mirror-pods.ts';
import { runCommand } from './network/commands.ts';
import { NodeNetwork } from './network/node-network.ts';
import { NO_NODE_MAINTENANCE, type NodeMaintenance, nodeMaintenance } from './node/node-maintenance.ts';
import { renewNodeLease } from './node/node-lease.ts';
import {
  endPods,
  SHUTDOWN_MESSAGE,
  SHUTDOWN_REASON,
  type ShutdownPeriods,
} from './node/graceful-shutdown.ts';
import { NodeReporter } from './node/node-reporter.ts';
import { PodCgroups } from './node/pod-cgroups.ts';
import { fieldContext, type NodeFacts, type PodDeps } from './pods/deps.ts';
import { PodManager } from './pods/pod-manager.ts';
import { runPleg } from './pods/pleg.ts';
import { Prober } from './pods/prober.ts';
import { StatusWriter } from './pods/status-writer.ts';
import { hostPathGuard } from './volumes/host-path.ts';
import { cleanFolders, LabVolumes } from './volumes/lab-volumes.ts';
import { ObjectStore } from './volumes/object-store.ts';
import { TokenManager } from './volumes/token-manager.ts';
import { BlockDevices } from './volumes/block-devices.ts';
import { VolumeManager } from './volumes/volume-manager.ts';
import { createPlugins } from './plugins.ts';
import type { KubeletOptions } from './options.ts';

/** Time that a node waits for its pods' last statuses to be written before it ends. */
const STATUS_MS = 2000;

export interface Kubelet {
  /** To be called before the node ends. Resolves when its pods have ended or their time is over. */
  shutDown(periods: ShutdownPeriods): Promise<void>;
  readonly pods: PodManager;
  readonly volumes: VolumeManager;
  /** Probe results, for `/metrics/probes`. */
  readonly probes: Tally;
  run(signal: AbortSignal): Promise<void>;
}

const RELIST_MS = 10_000;
/** Upstream's containerLogMaxSize and containerLogMaxFiles. */
const LOG_FILE_BYTES_MAX = 10 * 1024 * 1024;
const LOG_FILES_MAX = 5;
const NETWORK_RESYNC_MS = 30_000;

export function createKubelet(options: KubeletOptions): Kubelet {
  const { client, informers, clock, log, runtime, nodeName, podCidr } = options;
  const nodeIps = splitList(options.nodeIp);
  const [nodeIp = ''] = nodeIps;
  const allocatable = options.allocatable ?? options.capacity;
  // Only the routes to other nodes' pods need other Nodes, and Kubernetes' own API server lets a kubelet read no Node but its own.
  const nodes = options.manageNetwork
    ? informers.of(Node)
    : informers.filtered(Node, { fieldSelector: `metadata.name=${nodeName}` });
  const services = informers.of(Service);
  // Without those that represent the node's own processes.
  const mine = informers.filtered(Pod, {
    fieldSelector: `spec.nodeName=${nodeName},spec.schedulerName!=${MEMBERS_SCHEDULER}`,
  });
  const facts: NodeFacts = {
    nodeName,
    hostIp: nodeIp,
    hostIps: nodeIps,
    clusterDns: options.clusterDns,
    clusterDomain: options.clusterDomain,
    nodeDns: options.nodeDns,
    // People put profiles into the folder that every node has; a kubelet with a `--root-dir` of its own also has them there.
    seccompDirs: [options.pluginDir ?? options.rootDir, options.rootDir].map((folder) =>
      join(folder, 'seccomp'),
    ),
    seccompDefault: options.seccompDefault ?? false,
    size: { ...sizeOf(options.capacity), oomScoreMin: options.oomScoreMin },
    allocatable: resourceAmounts(allocatable),
  };
  let runtimeVersion: string | undefined;

  const event: PodDeps['event'] = (pod, type, reason, message, container) => {
    const fieldPath = containerFieldPath(pod, container);
    const about = { apiVersion: 'v1', kind: 'Pod', metadata: pod.metadata, fieldPath };
    options.events.event(about, type, reason, message);
  };
  /**
   * No new pods are admitted, and then the Node reports the reason. If it were not Ready at once, controllers would evict its pods first.
   */
  let isClosed = false;
  let isShuttingDown = false;
  const reporter = new NodeReporter({
    ...options,
    nodeIps,
    allocatable,
    pressures: () => maintenance.evictions.pressures,
    devices: () => plugins?.devices.counts() ?? new Map(),
    updateMs: options.statusUpdateMs,
    runtimeVersion: () => runtimeVersion,
    podCidr: () => podCidr.cidr,
    isShuttingDown: () => isShuttingDown,
    volumesInUse: async () => (await plugins?.csi.inUse()) ?? [],
    event: (node, { type, reason, message }) => {
      const about = { apiVersion: 'v1', kind: Node.kind, metadata: node.metadata };
      options.events.event(about, type, reason, message);
    },
  });
  const objects = new ObjectStore(client, clock);
  const tokens = new TokenManager(client, clock);
  const prober = new Prober({
    runtime,
    clock,
    log,
    hostIp: nodeIp,
    onChange: (uid) => pods.kick(uid),
    event: (pod, reason, message, container) => event(pod, 'Warning', reason, message, container),
  });
  const podAddresses = (pod: PodObject) => (pod.status?.podIPs ?? []).map(({ ip }) => ip);
  const labVolumes = new LabVolumes({
    nodeDir: join(options.rootDir, 'volumes'),
    sharedDir: options.sharedVolumesDir,
  });
  const plugins = createPlugins(options, tokens, {
    onDrivers: () => reporter.report(),
    onHealth: () => pods.kickAll(),
    isActive: (uid) => pods.isActive(uid),
  });
  const images = new ImageManager({
    runtime,
    sources: options.imageSources,
    objects,
    clock,
    log,
    event,
    serializePulls: options.serializeImagePulls,
  });
  const deps: PodDeps = {
    client,
    clock,
    log,
    runtime,
    objects,
    tokens,
    prober,
    facts,
    event,
    images,
    devices: plugins?.devices,
    claims: plugins?.claims,
    topology: options.topology,
    cgroups:
      options.cgroupRoot === undefined
        ? undefined
        : new PodCgroups({
            ...{ root: options.cgroupRoot, log, size: facts.size },
            allocatable: sizeOf(options.unreserved ?? options.capacity),
            pods: () => pods.admitted(),
          }),
    volumes: new VolumeManager({
      rootDir: options.rootDir,
      client,
      guard: hostPathGuard([options.rootDir, ...options.ownPaths]),
      sources: { objects, tokens, fields: (pod) => fieldContext(facts, pod, podAddresses(pod)) },
      labVolumes,
      csi: plugins?.csi,
      devices: runtime.isHollow ? undefined : new BlockDevices(options.rootDir),
      event,
      hasOwnMounts: options.hasOwnMounts ?? false,
      async openImage(pod, { name, image: { reference: image, pullPolicy: imagePullPolicy } = {} }) {
        const info = await images.ensure(pod, { name, image, imagePullPolicy });
        return runtime.exportImage(info.reference ?? info.id);
      },
    }),
    statuses: new StatusWriter(client, clock, log, (pod) => (isStaticPod(pod) ? mirrors.target(pod) : pod)),
    backoff: new Backoff(),
    starts: new Semaphore(options.maxParallelStarts),
    node: () => nodes.get(nodeName) ?? reporter.node,
    admitted: () => pods.admitted(),
    pressureRefusal: (pod) => maintenance.evictions.refusal(pod),
    isShuttingDown: () => isClosed,
    serviceEnv: (pod) =>
      serviceEnv(services.list(), pod.metadata.namespace ?? '', pod.spec.enableServiceLinks ?? true),
    onStatus: (pod) => {
      if (hostPortsOf(pod, '0.0.0.0').length > 0) network.kick();
    },
  };
  const mirrors: MirrorPods = new MirrorPods({
    client,
    clock,
    log,
    node: () => reporter.node,
    wanted: () => pods.staticPods(),
    onMirror(uid) {
      deps.statuses.rewrite(uid);
      pods.kick(uid);
    },
  });
  const pods: PodManager = new PodManager(deps, mine, mirrors);
  const maintenance: NodeMaintenance = nodeMaintenance({
    settings: options.maintenance ?? NO_NODE_MAINTENANCE,
    clock,
    log,
    runtime,
    events: options.events,
    rootDir: options.rootDir,
    capacity: options.capacity,
    volumes: () => deps.volumes,
    node: () => reporter.node,
    pods: () => pods.admitted(),
    evict: (pod, message, graceSeconds) => pods.evict(pod, message, graceSeconds),
    onPressure: () => reporter.report(),
  });
  const network = new NodeNetwork({
    nodeName,
    clusterCidr: options.clusterCidr,
    clock,
    log,
    resyncMs: NETWORK_RESYNC_MS,
    run: runCommand,
    podCidr: () => podCidr.cidr,
    nodes: () => nodes.list(),
    hostPorts: () =>
      pods.addresses().flatMap(({ pod, podIps }) => podIps.flatMap((podIp) => hostPortsOf(pod, podIp))),
  });

  const logFiles = new LogFiles({
    runtime,
    clock,
    log,
    podDir: options.podLogsDir ?? '/var/log/pods',
    containerDir: join(options.podLogsDir ?? '/var/log/pods', '../containers'),
    fileBytesMax: LOG_FILE_BYTES_MAX,
    filesMax: LOG_FILES_MAX,
    knowsAllPods: () => pods.knowsAllPods,
    pods: () => pods.pods(),
    containers: () => pods.containers(),
  });

  nodes.addHandler({
    onAdd: (node) => onNode(node),
    onUpdate: (_, node) => onNode(node),
    onDelete: () => network.kick(),
  });

  return { pods, volumes: deps.volumes, probes: prober.outcomes, run, shutDown };

  async function shutDown(periods: ShutdownPeriods): Promise<void> {
    isClosed = true;
    const end = (pod: PodObject, graceSeconds: number) =>
      pods.evict(pod, SHUTDOWN_MESSAGE, graceSeconds, SHUTDOWN_REASON);
    const before = pods.admitted();
    await endPods({ clock, log, pods: () => pods.admitted(), end }, periods);
    // Without an API server, for example because it was one of the static pods, the status cannot be reported.
    isShuttingDown = true;
    reporter.report();
    const told = Promise.all(before.map(({ metadata }) => deps.statuses.flush(metadata.uid)));
    await Promise.race([told, clock.sleep(STATUS_MS)]);
  }

  function onNode(node: NodeObject): void {
    network.kick();
    if (node.metadata.name !== nodeName) return;
    cleanFolders(client, labVolumes, node).catch((err: unknown) => log.warn('volumes not removed', { err }));
    reporter.observe(node);
    void plugins?.publishNode(node);
    const { podCIDR, podCIDRs = [podCIDR] } = node.spec ?? {};
    if (podCIDR !== undefined) void takePodCidr(podCIDRs.join(','));
  }

  async function takePodCidr(cidr: string): Promise<void> {
    try {
      if (!(await podCidr.set(cidr))) return;
      log.info('pod CIDR is known', { cidr });
      reporter.report();
      network.kick();
      pods.kickAll();
    } catch (err) {
      log.error('pod CIDR not written', { err });
    }
  }

  /** Runs until the signal is aborted. */
  async function run(signal: AbortSignal): Promise<void> {
    const pleg = runPleg(
      {
        runtime,
        clock,
        log,
        relistMs: RELIST_MS,
        onUp: (version, listing) => {
          runtimeVersion = version.runtime;
          reporter.report();
          pods.onRuntimeUp(listing);
        },
        onDown: () => {
          runtimeVersion = undefined;
          reporter.report();
          pods.onRuntimeDown();
        },
        onEvent: (runtimeEvent) => pods.onEvent(runtimeEvent),
        onStates: (states) => pods.onStates(states),
      },
      signal,
    );
    await plugins?.startDevices(() => pods.admitted(), signal);
    // Static pods run without an API server.
    if (options.manifests !== undefined) {
      const onPods = (found: readonly PodObject[]) => pods.setStaticPods(found);
      await watchManifests({ ...options.manifests, clock, log, nodeName, onPods }, signal);
    }
    if (!runtime.isHollow)
      LabVolumes.forgetDevices().catch((err: unknown) => log.warn('devices not let go', { err }));
    const maintaining = Promise.all([
      maintenance.run(signal),
      logFiles.run(signal),
      options.topology?.run(signal),
    ]);
    const isEnforced = await deps.cgroups?.enforceAllocatable();
    await reporter.register(signal);
    if (isEnforced === true)
      reporter.tell('NodeAllocatableEnforced', 'Updated Node Allocatable limit across pods');
    const lease = renewNodeLease(
      { client, clock, log, nodeName, durationMs: options.leaseDurationMs, node: () => reporter.node },
      signal,
    );
    const reporting = reporter.run(signal);
    informers.start(signal);
    await informers.waitForSync(signal);
    await plugins?.startDrivers(signal);
    pods.onSynced();
    const networking = options.manageNetwork ? network.run(signal) : Promise.resolve();
    await Promise.all([pleg, maintaining, lease, reporting, networking]);
    pods.stop();
  }
}

function sizeOf(amounts: Readonly<Record<string, string>>): NodeSize {
  const { cpu = 0, memory = 0 } = resourceAmounts(amounts);
  return { cpuMillis: cpu, memoryBytes: memory };
}
