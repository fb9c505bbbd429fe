import {
  ignoring,
  isPodReady,
  isTerminating,
  type KubeObject,
  type NewObject,
  Node,
  Pod,
  type ResourceType,
} from '@kubelab/api';
import {
  createInformerFactory,
  type DeepReadonly,
  type InformerFactory,
  type KubeClient,
} from '@kubelab/client';
import { realClock, realRandom, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { RUNNING } from '../beside/requests.ts';
import { byWorkers } from '../beside/trial.ts';
import type { Wire } from '../beside/wire.ts';
import { HOSTNAME, NAMESPACE, type PodSettings, templateOf } from './objects.ts';

const WAIT_MS = 600_000;
const POLL_MS = 50;
const PODS_PER_NODE = 50;

/** The app whose pods `playKubelet` ignores. That saves time where their status does not matter. */
export const NEVER_STARTED = 'never-started';

type CachedPod = DeepReadonly<Pod>;

/**
 * The operations that shapes share. It waits by reading its own informers, so that waiting costs the cluster
 * nothing.
 */
export class Cluster {
  readonly client: KubeClient;
  /** Undefined in a lab. */
  readonly wire: Wire | undefined;
  readonly #informers: InformerFactory;
  readonly #stop = new AbortController();
  readonly #createdCounts = new Map<string, number>();
  #failure: Error | undefined;

  constructor(client: KubeClient, wire?: Wire) {
    this.client = client;
    this.wire = wire;
    this.#informers = createInformerFactory(client, {
      clock: realClock,
      random: realRandom,
      log: silentLogger,
    });
  }

  close(): void {
    this.#stop.abort();
    this.client.close();
  }

  /**
   * Acts as the kubelet of every node: starts bound pods, completes those of Jobs, and removes terminating
   * ones.
   */
  playKubelet(): void {
    let addressCount = 0;
    const handled = new Set<string>();
    const act = async (pod: CachedPod) => {
      if (isTerminating(pod))
        return this.client.delete(Pod, pod.metadata, {
          gracePeriodSeconds: 0,
          preconditions: { uid: pod.metadata.uid },
        });
      const ip = `10.244.${++addressCount >> 8}.${addressCount % 256}`;
      const status =
        pod.spec.restartPolicy === 'Never'
          ? { phase: 'Succeeded' }
          : { ...RUNNING, podIP: ip, podIPs: [{ ip }] };
      return this.client.patch(
        Pod,
        pod.metadata,
        { metadata: { uid: pod.metadata.uid }, status },
        { subresource: 'status', timeoutMs: WAIT_MS },
      );
    };
    const observe = (pod: CachedPod) => {
      const step = `${pod.metadata.uid} ${isTerminating(pod)}`;
      if (!pod.spec.nodeName || pod.metadata.labels?.['app'] === NEVER_STARTED || handled.has(step)) return;
      handled.add(step);
      act(pod)
        .catch(ignoring('NotFound', 'Conflict'))
        .catch(
          (cause: unknown) =>
            (this.#failure ??= new Error(`updating ${pod.metadata.name} failed: ${String(cause)}`)),
        );
    };
    this.#informers.of(Pod).addHandler({ onAdd: observe, onUpdate: (_, pod) => observe(pod) });
    this.#informers.start(this.#stop.signal);
  }

  /** Waits until the cached objects of a type satisfy `isDone`, and returns them. */
  async until<T extends KubeObject>(
    type: ResourceType<T>,
    what: string,
    isDone: (objects: DeepReadonly<T>[]) => boolean,
  ): Promise<DeepReadonly<T>[]> {
    const informer = this.#informers.of(type);
    this.#informers.start(this.#stop.signal);
    await eventually(
      what,
      () => this.#failure ?? (informer.hasSynced() && isDone(informer.list())),
      WAIT_MS,
      POLL_MS,
    );
    if (this.#failure !== undefined) throw this.#failure;
    return informer.list();
  }

  /** Waits until the app has exactly `count` pods, and all of them satisfy `isDone`. */
  async untilPods(
    app: string,
    count: number,
    isDone: (pod: CachedPod) => boolean = isPodReady,
  ): Promise<CachedPod[]> {
    const ofApp = (pods: CachedPod[]) => pods.filter(({ metadata }) => metadata.labels?.['app'] === app);
    const all = await this.until(Pod, `${app} has ${count} pods`, (pods) => {
      const own = ofApp(pods);
      return own.length === count && own.every(isDone);
    });
    return ofApp(all);
  }

  /** Waits until exactly `count` objects have a name that starts with `prefix`. */
  async untilCount(type: ResourceType, prefix: string, count: number): Promise<void> {
    await this.until(
      type,
      `${count} ${type.resource} are named ${prefix}*`,
      (objects) => objects.filter(({ metadata }) => metadata.name.startsWith(prefix)).length === count,
    );
  }

  /**
   * Creates an object. A namespaced one goes into the default namespace, unless its metadata names another.
   */
  create<T extends KubeObject>(
    type: ResourceType<T>,
    name: string,
    body: Partial<NewObject<T>> = {},
  ): Promise<T> {
    const metadata = { ...refOf(type, name), ...body.metadata };
    const object = { apiVersion: type.apiVersion, kind: type.kind, ...body, metadata };
    return this.client.create(type, object as NewObject<T>, { timeoutMs: WAIT_MS });
  }

  /** Calls `add` for the indexes below `count`, except those that an earlier call for `what` has added. */
  addUpTo(what: string, count: number, add: (i: number) => Promise<unknown>): Promise<void> {
    const first = this.#createdCounts.get(what) ?? 0;
    this.#createdCounts.set(what, count);
    return byWorkers(count - first, (i) => add(first + i));
  }

  /** Creates `prefix-0`, `prefix-1` and so on. A later call with a higher count creates the rest. */
  createMany<T extends KubeObject>(
    type: ResourceType<T>,
    prefix: string,
    count: number,
    bodyOf: (i: number) => Partial<NewObject<T>> = () => ({}),
  ): Promise<void> {
    return this.addUpTo(`${type.kind} ${prefix}`, count, (i) =>
      this.create(type, `${prefix}-${i}`, bodyOf(i)),
    );
  }

  patch(type: ResourceType, name: string, patch: object): Promise<unknown> {
    return this.client.patch(type, refOf(type, name), patch, { type: 'merge', timeoutMs: WAIT_MS });
  }

  delete(type: ResourceType, name: string): Promise<void> {
    return this.client.delete(type, refOf(type, name), { propagationPolicy: 'Background' });
  }

  /** Deletes what `createMany` has created, and waits until it is gone. */
  async deleteMany(type: ResourceType, prefix: string, count: number): Promise<void> {
    await this.untilCount(type, `${prefix}-`, count);
    await byWorkers(count, (i) => this.delete(type, `${prefix}-${i}`));
    await this.untilCount(type, `${prefix}-`, 0);
  }

  /** Deletes a workload, and waits until its pods are gone. */
  async deleteWorkload(type: ResourceType, name: string): Promise<void> {
    await this.delete(type, name);
    await this.untilPods(name, 0);
  }

  /** Creates nodes with four CPUs each, in three zones. */
  addNodes(count: number): Promise<void> {
    const capacity = { cpu: '4', memory: '16Gi', pods: '110' };
    return this.createMany(Node, 'node', count, (i) => ({
      metadata: { labels: { [HOSTNAME]: `node-${i}`, 'topology.kubernetes.io/zone': `zone-${i % 3}` } },
      status: { capacity, allocatable: capacity, conditions: [{ type: 'Ready', status: 'True' }] },
    }));
  }

  /** Creates enough nodes for this many pods and a shape's work. */
  addNodesFor(podCount: number): Promise<void> {
    return this.addNodes(2 + Math.ceil(podCount / PODS_PER_NODE));
  }

  /** Creates pods without a controller, and waits until they are Ready. */
  async addPods(
    app: string,
    count: number,
    settingsOf: (i: number) => PodSettings = () => ({}),
  ): Promise<void> {
    await this.createMany(Pod, app, count, (i) => templateOf(app, settingsOf(i)));
    await this.untilPods(app, count);
  }

  /** Creates nodes with `podCount` pods of the app `filler`. */
  async fill(podCount: number): Promise<void> {
    await this.addNodesFor(podCount);
    await this.addPods('filler', podCount, (i) => ({ nodeName: `node-${Math.floor(i / PODS_PER_NODE)}` }));
  }
}

function refOf({ namespaced }: ResourceType, name: string) {
  return namespaced ? { name, namespace: NAMESPACE } : { name };
}
