import {
  getCondition,
  isNodeReady,
  isStatus,
  lacksCniPlugin,
  Node,
  type NodeStatus,
  semanticEqual,
  type Taint,
} from '@kubelab/api';
import { errorMessage, KUBERNETES_VERSION, logFailure } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { splitList } from '@kubelab/component-base/ip';
import { WatchHealth } from '@kubelab/component-base/watch-health';
import type { KubeletContext } from '../context.ts';
import type { Pressure } from '../core/eviction.ts';
import { type NodeEvent, nodeEvents } from '../core/node-events.ts';
import {
  extendedResources,
  type NodeStatusInput,
  nodeLabels,
  nodeStatus,
  OWN_CONDITIONS,
  withoutHeartbeats,
} from '../core/node-status.ts';
import type { EngineFeatures, ImageInfo } from '../core/runtime.ts';
import type { NodeObject } from '../core/types.ts';
import { Pause } from '../loops.ts';

/** What other parts of the kubelet know about the node. */
export interface NodeState {
  /** Undefined while the runtime is down. */
  readonly runtimeVersion: string | undefined;
  /** The features that the runtime reported when it last became available. No pod is synced before that. */
  readonly runtimeFeatures?: EngineFeatures;
  readonly pressures: ReadonlySet<Pressure>;
  readonly isShuttingDown: boolean;
}

type Addition = Pick<NodeStatusInput, 'devices' | 'volumesInUse'>;

/**
 * An unchanged status is still written at this interval, for clients that check the heartbeat times of its
 * conditions.
 */
const HEARTBEAT_MS = 5 * 60_000;
/**
 * How long a restarted kubelet waits for the runtime before it updates a Ready node's status. The node stays
 * Ready meanwhile, so its pods are not moved.
 */
const RUNTIME_WAIT_MS = 5_000;
/** How long a status update waits for the runtime before it uses the runtime's previous response. */
const RUNTIME_RESPONSE_MS = 2_000;
/** The first response is worth a longer wait, because a node without a pod network would look Ready. */
const FIRST_RESPONSE_MS = 30_000;
const PLUGIN_POLL_MS = 1_000;
const RETRY_MS_MIN = 200;
const RETRY_MS_MAX = 7_000;

/** An external cloud provider removes this taint when it has initialized the Node. */
const UNINITIALIZED = 'node.cloudprovider.kubernetes.io/uninitialized=true:NoSchedule';
/** This annotation tells the external cloud provider which of the machine's addresses the kubelet uses. */
const PROVIDED_IP = 'alpha.kubernetes.io/provided-node-ip';

/** Registers the node and updates its status: immediately after a change, otherwise rarely. */
export class NodeReporter {
  readonly #context: KubeletContext;
  readonly #taints: readonly Taint[];
  readonly #hasCloudProvider: boolean;
  readonly #additions: (() => Addition | Promise<Addition>)[] = [];
  #state: NodeState = { runtimeVersion: undefined, pressures: new Set(), isShuttingDown: false };
  #node: NodeObject | undefined;
  /**
   * The initial value forces a status write at startup, so that a fresh heartbeat shows that the node is
   * back.
   */
  #writtenAtMs = Number.NEGATIVE_INFINITY;
  readonly #pause = new Pause();
  #images: readonly ImageInfo[] | undefined;
  #networkProblem: string | undefined;
  #runtimeQuery: Promise<void> | undefined;

  constructor(context: KubeletContext) {
    this.#context = context;
    this.#hasCloudProvider = context.flags['cloud-provider'] === 'external';
    this.#taints = parseTaints([
      ...context.flags['register-with-taints'],
      ...(this.#hasCloudProvider ? [UNINITIALIZED] : []),
    ]);
  }

  get state(): NodeState {
    return this.#state;
  }

  /** Updates the state and reports it immediately. */
  update(change: Partial<NodeState>): void {
    this.#state = { ...this.#state, ...change };
    this.report();
  }

  /** Registers a function that lets an optional part of the kubelet add to each status update. */
  include(addition: () => Addition | Promise<Addition>): void {
    this.#additions.push(addition);
  }

  /** The Node as it was last seen in the API; undefined before the registration. */
  get node(): NodeObject | undefined {
    return this.#node;
  }

  /**
   * Handles a change to the Node by someone else. If the Node was marked NotReady because of missed
   * heartbeats, the status is written again. Extended resources that others have added become allocatable.
   */
  observe(node: NodeObject): void {
    if (this.#node === undefined) return;
    if (node.metadata.uid !== this.#node.metadata.uid) {
      // A different UID means that the Node was deleted and recreated. The new Node has no status, so report
      // it.
      this.#node = node;
      this.report();
      return;
    }
    const wasReady = getCondition(this.#node.status?.conditions, 'Ready')?.status;
    const before = extendedResources(this.#node.status);
    this.#recordChanges(this.#node, node);
    this.#node = node;
    const isNews =
      getCondition(node.status?.conditions, 'Ready')?.status !== wasReady ||
      !semanticEqual(before, extendedResources(node.status));
    if (isNews) this.report();
  }

  /** Triggers an immediate status update. Call this after a change. */
  report(): void {
    this.#pause.wake();
  }

  /** Records an event about the node itself. */
  recordEvent(type: NodeEvent['type'], reason: string, message: string): void {
    if (this.#node !== undefined) this.#event(this.#node, { type, reason, message });
  }

  async register(signal: AbortSignal): Promise<void> {
    await this.#register(signal);
    this.recordEvent('Normal', 'Starting', 'Starting kubelet.');
  }

  async #register(signal: AbortSignal): Promise<void> {
    const { clock, log, nodeName } = this.#context;
    // The kubelet starts its watches only after it has registered.
    const health = new WatchHealth('nodes', { clock, log });
    for (let retryMs = RETRY_MS_MIN; ; retryMs = Math.min(retryMs * 2, RETRY_MS_MAX)) {
      try {
        this.#node = await this.#createOrUpdate();
        health.clear();
        log.info('node registered', { node: nodeName });
        return;
      } catch (err) {
        if (signal.aborted) throw err;
        logFailure(log, 'Unable to register node with API server', err);
        if (!isStatus(err, 'NotFound')) health.failed(err);
        await clock.sleep(retryMs, signal);
      }
    }
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, flags, log } = this.#context;
    const updateMs = flags['node-status-update-frequency'];
    const wasReady = isNodeReady(this.#node);
    if (wasReady && this.#state.runtimeVersion === undefined)
      await this.#pause.take(clock, RUNTIME_WAIT_MS, signal);
    while (!signal.aborted) {
      try {
        await this.#reportOnce();
        await this.#restoreLabels();
      } catch (err) {
        logFailure(log, 'failed to update the node status', err);
        // NotFound means that someone deleted the Node on purpose. Do not register it again until the kubelet
        // restarts or someone else creates the Node.
        if (isStatus(err, 'NotFound')) {
          await this.#pause.take(clock, updateMs, signal);
          continue;
        }
        this.#node = undefined;
        await clock.sleep(RETRY_MS_MIN, signal).catch(harmless('only an abort interrupts the sleep'));
        if (!signal.aborted)
          await this.#register(signal).catch(harmless('it retries until the kubelet stops'));
        continue;
      }
      // Installing a CNI plugin triggers no event, so poll for it.
      const awaitsPlugin = lacksCniPlugin(this.#node?.status?.conditions);
      await this.#pause.take(clock, awaitsPlugin ? Math.min(updateMs, PLUGIN_POLL_MS) : updateMs, signal);
    }
  }

  #labels(): Record<string, string> {
    const { facts, flags, nodeName } = this.#context;
    const given = flags['node-labels'].map((pair) => pair.split('=', 2) as [string, string]);
    return { ...nodeLabels(nodeName, facts.system.os, facts.system.arch), ...Object.fromEntries(given) };
  }

  async #createOrUpdate(): Promise<Node> {
    const { client, facts, flags, nodeName } = this.#context;
    const wanted = this.#labels();
    const provided = this.#hasCloudProvider ? { [PROVIDED_IP]: facts.hostIps.join(',') } : undefined;
    const metadata = {
      name: nodeName,
      labels: wanted,
      annotations: { 'volumes.kubernetes.io/controller-managed-attach-detach': 'true', ...provided },
    };
    if (!flags['register-node']) return client.get(Node, { name: nodeName });
    // If the node was given a pod CIDR before the API was available, it keeps that CIDR.
    const podCIDRs = splitList(flags['pod-cidr'] ?? '');
    const [podCIDR] = podCIDRs;
    const spec = {
      ...(this.#taints.length === 0 ? {} : { taints: [...this.#taints] }),
      ...(podCIDR === undefined ? {} : { podCIDR, podCIDRs }),
    };
    try {
      const node = await client.create(Node, { metadata, spec, status: await this.#status(undefined) });
      this.#writtenAtMs = this.#context.clock.monotonic();
      this.#recordChanges(undefined, node);
      return node;
    } catch (error) {
      if (!isStatus(error, 'AlreadyExists')) throw error;
    }
    const node = await client.get(Node, { name: nodeName });
    if (hasLabels(node, wanted) && provided === undefined) return node;
    const patch = { metadata: { labels: wanted, ...(provided && { annotations: provided }) } };
    return client.patch(Node, { name: nodeName }, patch, { type: 'merge' });
  }

  async #reportOnce(): Promise<void> {
    const { client, clock, nodeName } = this.#context;
    const { addresses = [], ...status } = await this.#status(this.#node);
    // Once the Node has addresses, only the cloud provider changes them.
    const present = this.#node?.status?.addresses ?? [];
    const keepsAddresses = this.#hasCloudProvider && present.length > 0;
    const isChanged = !semanticEqual(
      withoutHeartbeats({ ...status, addresses: keepsAddresses ? present : addresses }),
      withoutHeartbeats(kubeletFields(this.#node, this.#context)),
    );
    if (!isChanged && clock.monotonic() - this.#writtenAtMs < HEARTBEAT_MS) return;
    const before = this.#node;
    this.#node = await client.patch(
      Node,
      { name: nodeName },
      {
        status: {
          ...status,
          ...(keepsAddresses ? {} : { addresses, ...wholeAddresses(addresses) }),
          allocatable: { ...withdrawn(this.#node), ...status.allocatable },
        },
      },
      { subresource: 'status', type: 'strategic' },
    );
    this.#writtenAtMs = clock.monotonic();
    this.#recordChanges(before, this.#node);
  }

  /** Restores the two labels by which most system pods select their nodes. */
  async #restoreLabels(): Promise<void> {
    const { client, log, nodeName, runtime } = this.#context;
    const labels = Object.fromEntries(
      Object.entries(this.#labels()).filter(([name]) => /^kubernetes\.io\/(os|arch)$/.test(name)),
    );
    // A hollow node may be relabeled to simulate another platform.
    if (runtime.isHollow || hasLabels(this.#node, labels)) return;
    await client
      .patch(Node, { name: nodeName }, { metadata: { labels } }, { type: 'merge' })
      .catch((err: unknown) => logFailure(log, 'failed to restore the node labels', err));
  }

  #recordChanges(before: NodeObject | undefined, after: NodeObject): void {
    for (const event of nodeEvents(before, after)) this.#event(after, event);
  }

  #event({ metadata }: NodeObject, { type, reason, message }: NodeEvent): void {
    this.#context.events.event({ apiVersion: 'v1', kind: Node.kind, metadata }, type, reason, message);
  }

  /**
   * Refreshes the parts of the status that come from the runtime. A hung runtime must not block the update
   * that reports it, so the wait is limited. Only `pods/pleg.ts` decides that a slow runtime is down.
   */
  async #refreshFromRuntime(): Promise<void> {
    if (this.#state.runtimeVersion === undefined) {
      this.#runtimeQuery = undefined;
      return;
    }
    this.#runtimeQuery ??= this.#queryRuntime().finally(() => {
      this.#runtimeQuery = undefined;
    });
    const late = Promise.withResolvers<void>();
    const waitMs = this.#images === undefined ? FIRST_RESPONSE_MS : RUNTIME_RESPONSE_MS;
    const timer = this.#context.clock.setTimer(waitMs, late.resolve);
    await Promise.race([this.#runtimeQuery, late.promise]);
    timer.cancel();
  }

  async #queryRuntime(): Promise<void> {
    const { runtime } = this.#context;
    this.#networkProblem = await runtime.networkProblem?.().catch(errorMessage);
    this.#images =
      (await runtime.listImages().catch(harmless('the Ready condition reports an unavailable runtime'))) ??
      this.#images;
  }

  async #status(node: NodeObject | undefined) {
    const { clock, facts, flags, podCidr } = this.#context;
    await this.#refreshFromRuntime();
    let input: NodeStatusInput = {
      ...this.#state,
      ...facts.quantities,
      nodeName: facts.nodeName,
      addresses: facts.hostIps,
      system: facts.system,
      port: flags.port,
      kubeletVersion: this.#context.kubeletVersion ?? KUBERNETES_VERSION,
      declaredFeatures: facts.declaredFeatures,
      hasPodCidr: podCidr.cidr !== undefined,
      usesCniPlugin: this.#context.usesCniPlugin,
      networkProblem: this.#state.runtimeVersion === undefined ? undefined : this.#networkProblem,
      images: this.#images ?? [],
      previous: node?.status,
      nowMs: clock.now(),
    };
    for (const addition of this.#additions) input = { ...input, ...(await addition()) };
    return nodeStatus(input);
  }
}

function hasLabels(node: NodeObject | undefined, labels: Readonly<Record<string, string>>): boolean {
  return Object.entries(labels).every(([name, value]) => node?.metadata.labels?.[name] === value);
}

const EFFECTS = new Set(['NoSchedule', 'PreferNoSchedule', 'NoExecute']);

/** Parses `dedicated=db:NoSchedule` or `key:effect`. */
export function parseTaints(texts: readonly string[]): Taint[] {
  return texts.map((text) => {
    const [, key = '', value = '', effect = ''] = /^([^=:]+)(?:=([^:]*))?:(\w+)$/.exec(text) ?? [];
    if (key === '' || !EFFECTS.has(effect)) {
      throw new Error(`--register-with-taints: "${text}" is not in the form key=value:effect`);
    }
    return { key, effect, ...(value === '' ? {} : { value }) };
  });
}

/**
 * Returns a patch that replaces the whole address list if two addresses have the same type. A strategic merge
 * patch merges addresses by type, which would collapse a node's two InternalIPs into one.
 */
function wholeAddresses(addresses: NodeStatus['addresses'] = []): object {
  const types = new Set(addresses.map(({ type }) => type));
  return types.size === addresses.length ? {} : { addresses: [...addresses, { $patch: 'replace' }] };
}

/**
 * Returns patch entries that set each of the Node's allocatable extended resources to null. A patch can only
 * remove a resource this way, because it leaves omitted fields unchanged.
 */
function withdrawn(node: NodeObject | undefined): Record<string, null> {
  const names = Object.keys(extendedResources({ capacity: node?.status?.allocatable }));
  return Object.fromEntries(names.map((name) => [name, null]));
}

/** Returns the status fields that the kubelet writes, so that changes to other fields are ignored. */
function kubeletFields(
  node: NodeObject | undefined,
  { facts, usesCniPlugin }: KubeletContext,
): NodeObject['status'] {
  const status = node?.status ?? {};
  const { addresses, capacity, allocatable, daemonEndpoints, nodeInfo, volumesInUse = [] } = status;
  const conditions = status.conditions?.filter(
    ({ type }) => OWN_CONDITIONS.has(type) && !(usesCniPlugin && type === 'NetworkUnavailable'),
  );
  return {
    addresses,
    capacity,
    allocatable,
    conditions,
    daemonEndpoints,
    // An API server that is older, or has the gate turned off, drops `declaredFeatures` and
    // `runningInUserNamespace`. Fill them in, so that a missing field does not look like a status change.
    declaredFeatures: status.declaredFeatures ?? facts.declaredFeatures,
    features: status.features,
    images: status.images,
    nodeInfo: nodeInfo && { runningInUserNamespace: facts.system.isInUserNamespace, ...nodeInfo },
    runtimeHandlers: status.runtimeHandlers,
    volumesInUse,
  };
}
