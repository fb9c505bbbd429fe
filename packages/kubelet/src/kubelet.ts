/**
 * Assembles the kubelet from its parts, and starts them. The numbered steps in `run` show the order: the
 * container runtime and static pods, the Node object and its heartbeat, the pods from the API server, and the
 * routes to other nodes.
 *
 * Static pods come first because they must work without an API server, which may itself be a static pod.
 *
 * In Kubernetes: `NewMainKubelet` and `Kubelet.Run` in pkg/kubelet/kubelet.go.
 */
import type { Metrics } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import type { KubeletContext, KubeletOptions } from './context.ts';
import type { PodWorkerRegistry } from './core/pod-worker-registry.ts';
import type { NodeObject } from './core/types.ts';
import { createContext } from './create-context.ts';
import { choiceOf } from './flags.ts';
import { CredentialProviders } from './images/credential-providers.ts';
import { HOST_IMAGES } from './images/image-fetcher.ts';
import { ImageManager } from './images/image-manager.ts';
import { reportPulls } from './images/pull-queue.ts';
import { pullRecords } from './images/pull-records.ts';
import { manifestHeaders, watchManifests } from './manifests/manifest-source.ts';
import { MirrorPods } from './manifests/mirror-pods.ts';
import { NodeNetwork } from './network/node-network.ts';
import { EvictionManager } from './node/eviction-manager.ts';
import { FrozenPods } from './node/frozen-pods.ts';
import { GarbageCollector } from './node/garbage-collector.ts';
import { type ShutdownPeriods, shutDown } from './node/graceful-shutdown.ts';
import { stopForLab } from './node/lab-stop.ts';
import { renewNodeLease } from './node/node-lease.ts';
import { NodeReporter } from './node/node-reporter.ts';
import { podCgroups } from './node/pod-cgroups.ts';
import { ObjectStore } from './objects/object-store.ts';
import { TokenManager } from './objects/token-manager.ts';
import { hasExclusiveCpus, type OptionalPart } from './optional/part.ts';
import { loadOptionalParts } from './optional/parts.ts';
import { registerDrivers } from './plugins/plugin-registry.ts';
import { PodManager } from './pods/pod-manager.ts';
import { Prober } from './pods/prober.ts';
import { StatusWriter } from './pods/status-writer.ts';
import { UserNamespaces } from './pods/user-namespaces.ts';
import { HostData } from './volumes/host-data.ts';
import { nodeVolumes } from './volumes/node-volumes.ts';
import type { VolumeManager } from './volumes/volume-manager.ts';

export interface Kubelet {
  readonly pods: PodWorkerRegistry;
  readonly volumes: VolumeManager;
  readonly metrics: Metrics;
  /** Rejects if an optional part has invalid flags or state. Await it to get that error before `run`. */
  readonly partsLoaded: Promise<unknown>;
  /**
   * Runs until the signal is aborted. The pods keep running. `onJoined` is called when the node is registered
   * and knows its pods.
   */
  run(signal: AbortSignal, onJoined?: () => void): Promise<void>;
  /**
   * Call this before the node shuts down. Resolves when its pods have terminated or their grace period is
   * over.
   */
  shutDown(periods: ShutdownPeriods): Promise<void>;
  /** Call this before the whole lab stops. See `lab-stop.ts`. */
  stopForLab(): Promise<void>;
}

/**
 * Assembles the kubelet. Each part depends only on parts created before it, and no part opens a connection
 * before `run`.
 */
export function createKubelet(options: KubeletOptions): Kubelet {
  const context = createContext(options);
  const { client, clock, flags, informers, log, runtime, workers } = context;

  // The components that report the node's status and manage its network.
  const reporter = new NodeReporter(context);
  const network = new NodeNetwork(context);

  // The components that prepare a pod before its containers start.
  const objects = new ObjectStore(client, clock);
  const tokens = new TokenManager(client, clock);
  const parts: OptionalPart[] = [];
  const providerFile = flags['image-credential-provider-config'];
  const images = new ImageManager({
    ...context,
    objects,
    sources: context.imageSources,
    records: pullRecords(context),
    hostImages: choiceOf(flags, 'host-images', HOST_IMAGES),
    credentialFolders: runtime.isHollow ? [] : [...new Set([flags['root-dir'], flags['plugin-dir']])],
    credentialProviders:
      providerFile === undefined
        ? undefined
        : new CredentialProviders(providerFile, flags['image-credential-provider-bin-dir'] ?? '', {
            ...context,
            tokens,
          }),
  });
  const hostData = runtime.isHollow ? undefined : new HostData(flags['root-dir'], flags['temporary-root']);
  const volumes = nodeVolumes({ ...context, hostData, objects, tokens, images, parts });
  const cgroups = podCgroups(context, (pod) => hasExclusiveCpus(parts, pod));
  const userNamespaces = new UserNamespaces(flags['root-dir']);

  // The components that run pods and report their status.
  const prober = new Prober({ ...context, hostIp: context.facts.hostIp, gates: context.facts.gates });
  const headers = manifestHeaders(flags);
  const mirrors = new MirrorPods({ ...context, reporter });
  const statuses = new StatusWriter(context, (pod) => mirrors.target(pod));
  const pods = new PodManager({
    ...context,
    reporter,
    network,
    objects,
    tokens,
    parts,
    images,
    volumes,
    cgroups,
    userNamespaces,
    prober,
    mirrors,
    statuses,
  });

  // Eviction, garbage collection and thawing, which hollow nodes do not need.
  const caretakers = runtime.isHollow ? [] : createCaretakers(context, reporter, volumes);

  async function run(signal: AbortSignal, onJoined?: () => void): Promise<void> {
    await partsLoaded;
    // 1. The container runtime and static pods, which work without an API server.
    const loops = [pods.run(signal)];
    if (hostData !== undefined) loops.push(hostData.run(context, signal));
    for (const part of parts) await part.start?.(signal);
    await watchManifests({ ...context, headers, onPods: pods.setStaticPods.bind(pods) }, signal);
    for (const part of [...caretakers, ...parts]) if (part.run !== undefined) loops.push(part.run(signal));
    const isEnforced = await cgroups?.enforceAllocatable();

    // 2. The Node object, its lease and its status.
    await reporter.register(signal);
    if (isEnforced === true)
      reporter.recordEvent('Normal', 'NodeAllocatableEnforced', 'Updated Node Allocatable limit across pods');
    loops.push(renewNodeLease({ ...context, reporter }, signal), reporter.run(signal));

    // 3. The pods that are bound to this node.
    context.nodes.addHandler({
      onAdd: onNode,
      onUpdate: (_, node) => onNode(node),
      onDelete: () => network.kick(),
    });
    informers.start(signal);
    await informers.waitForSync(signal);
    await registerDrivers(context, parts, signal);
    pods.onSynced();
    onJoined?.();
    if (!runtime.isHollow) loops.push(reportPulls(context, images.queue, signal));

    // 4. The routes to the pods of other nodes.
    if (flags['manage-network']) loops.push(network.run(signal));
    await Promise.all(loops);
  }

  function onNode(node: NodeObject): void {
    network.kick();
    if (node.metadata.name !== context.nodeName) return;
    volumes.removeFolders(node).catch((err: unknown) => log.warn('failed to remove volumes', { err }));
    reporter.observe(node);
    for (const part of parts) void part.onNode?.(node);
    takePodCidr(node).catch((err: unknown) => log.error('failed to store the pod CIDR', { err }));
  }

  async function takePodCidr(node: NodeObject): Promise<void> {
    const { podCIDR, podCIDRs = [podCIDR] } = node.spec ?? {};
    if (podCIDR === undefined || !(await context.podCidr.set(podCIDRs.join(',')))) return;
    log.info("received the node's pod CIDR", { cidr: context.podCidr.cidr });
    reporter.report();
    network.kick();
    workers.kickAll();
  }

  const partsLoaded = loadOptionalParts({ ...context, reporter, tokens }, parts);
  partsLoaded.catch(harmless('run() reports the error'));
  return {
    pods: workers,
    volumes,
    metrics: context.metrics,
    partsLoaded,
    run,
    shutDown: (periods) => shutDown({ ...context, reporter, statuses }, periods),
    stopForLab: () => stopForLab(context, pods),
  };
}

function createCaretakers(context: KubeletContext, reporter: NodeReporter, volumes: VolumeManager) {
  const garbage = new GarbageCollector({ ...context, reporter });
  const evictions = new EvictionManager({ ...context, reporter, volumes, garbage });
  const { cgroupRoot } = context.facts;
  const frozen = cgroupRoot === undefined ? [] : [new FrozenPods(context, cgroupRoot)];
  return [evictions, garbage, context.logFiles, ...frozen];
}
