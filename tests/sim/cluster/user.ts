import {
  claimNamesOf,
  ConfigMap,
  controllerOf,
  CronJob,
  DaemonSet,
  Deployment,
  EndpointSlice,
  isStatus,
  Job,
  type KubeObject,
  Namespace,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  PriorityClass,
  ReplicaSet,
  ResourceQuota,
  type ResourceType,
  Service,
  StatefulSet,
  StorageClass,
} from '@kubelab/api';
import { type KubeClient, TransportError } from '@kubelab/client';
import { must } from '@kubelab/component-base';
import { DESIRED_REPLICAS } from '../../../packages/controller-manager/src/deployment/draft.ts';
import {
  HOLLOW,
  type Manifest,
  NAMESPACE,
  quota,
  service,
  template,
  URGENT,
  WHOLE_NODE,
  WORKLOADS,
} from './manifests.ts';
import { nameOf, type State } from './state.ts';
import type { Cluster } from './world/cluster.ts';
import type { World } from './world/world.ts';

/** Annotations with which a rollout never finishes, until the user removes them. */
const BROKEN = { [`${HOLLOW}pull-error`]: 'not found', [`${HOLLOW}oom-after-seconds`]: '1' };

/** The annotation of a pod that the user deletes when the faults have ended. */
export const TEMPORARY = 'example.test/temporary';

/**
 * An administrator who changes workloads through the API. The checks never assume that a request succeeded.
 */
export class User {
  readonly #world: World;
  readonly #cluster: Cluster;
  readonly #state: State;
  readonly #manifests: Manifest[];
  /** Pods that Kubernetes does not delete: temporary, created after their Job ended, or unable to start. */
  readonly #strays = new Set<string>();
  #version = 1;

  constructor(world: World, cluster: Cluster, state: State, hasWorkloads: boolean) {
    this.#world = world;
    this.#cluster = cluster;
    this.#state = state;
    state.on(Pod, ({ before, object: { metadata } }) => {
      const owner = state.byUid.get(metadata.ownerReferences?.[0]?.uid ?? '') as Job | undefined;
      if (metadata.annotations?.[TEMPORARY] !== undefined) this.#strays.add(metadata.uid);
      if (before === undefined && owner?.kind === Job.kind && owner.status?.conditions?.length)
        this.#strays.add(metadata.uid);
    });
    this.#watchReplacedClaims();
    const choices = [...Object.keys(WORKLOADS), 'Deployment', 'StatefulSet', 'Job'];
    const kinds = new Set(
      hasWorkloads ? [world.pick(choices), world.pick(choices), world.pick(choices)] : [],
    );
    const late = {
      metadata: { name: 'manual-late' },
      provisioner: 'kubernetes.io/no-provisioner',
      volumeBindingMode: 'WaitForFirstConsumer',
    };
    const urgent = { metadata: { name: URGENT }, value: 1000 };
    this.#manifests = [
      { type: Namespace, object: { metadata: { name: NAMESPACE } } },
      { type: StorageClass, object: late },
      { type: PriorityClass, object: urgent },
      ...(hasWorkloads && world.chance(0.25) ? [quota(world)] : []),
      ...[...kinds].flatMap((kind) => must(WORKLOADS[kind])(world)),
    ];
  }

  /**
   * As in Kubernetes, a scheduler with a stale cache can mistake a new claim for a deleted, bound claim of
   * the same name. It then binds the pod without choosing a volume, so the pod never starts.
   */
  #watchReplacedClaims(): void {
    const state = this.#state;
    const deleted = new Set<string>();
    const createdMs = ({ metadata }: KubeObject) => must(state.createdMs.get(metadata.uid));
    state.on(PersistentVolumeClaim, ({ after, object: claim }) => {
      if (after === undefined && claim.spec?.volumeName) deleted.add(claim.metadata.name);
    });
    state.on(Pod, ({ before, object: pod }) => {
      if (pod.spec.nodeName === before?.spec.nodeName) return;
      for (const name of claimNamesOf(pod)) {
        const claim = state.named(PersistentVolumeClaim, name);
        if (claim && deleted.has(name) && !claim.spec?.volumeName && createdMs(claim) <= createdMs(pod))
          this.#strays.add(pod.metadata.uid);
      }
    });
  }

  /** Creates the objects that are missing. */
  async apply(): Promise<void> {
    for (const { type, object } of this.#manifests)
      if (this.#state.named(type, object.metadata.name) === undefined)
        await this.send(`create ${type.kind}`, object.metadata.name ?? '', (client) =>
          client.create(type, object),
        );
  }

  /** Makes one random change. */
  async act(): Promise<void> {
    const world = this.#world;
    const on = (types: ResourceType[], act: (type: ResourceType, object: KubeObject) => Promise<unknown>) => {
      const found = types.flatMap((type) =>
        this.#state.all(type, NAMESPACE).map((one) => () => act(type, one)),
      );
      return found.length === 0 ? () => this.apply() : world.pick(found);
    };
    const scale = on([Deployment, StatefulSet], (type, object) =>
      this.#patch('scale', type, object, { replicas: world.random.int(4) }),
    );
    const rollOut = on([Deployment, StatefulSet, DaemonSet], (type, object) => {
      // A StatefulSet does not recover from a broken revision by itself, in Kubernetes either.
      const broken = type !== StatefulSet && world.chance(0.3) ? [world.pick(Object.entries(BROKEN))] : [];
      const annotations = { version: String(++this.#version), ...Object.fromEntries(broken) };
      return this.#patch('roll out', type, object, { template: { metadata: { annotations } } });
    });
    const deletePod = on([Pod], (type, pod) =>
      world.chance(0.2)
        ? this.#delete('force-delete a pod', type, pod, { gracePeriodSeconds: 0 })
        : this.#delete('delete a pod', type, pod),
    );
    const remove = on([Deployment, StatefulSet, DaemonSet, Job, CronJob, Service], async (type, object) => {
      const orphans = [Deployment, StatefulSet, DaemonSet].some(({ kind }) => kind === type.kind)
        ? ['Orphan', 'Orphan']
        : [];
      const propagationPolicy = world.pick(['Background', 'Foreground', ...orphans]);
      await this.#delete('delete a workload', type, object, { propagationPolicy });
      await world.sleep(world.pick([0, 50, 3000]));
      if (world.chance(0.7)) await this.apply();
    });
    // Like an operator, which gives its objects an owner that the garbage collector may not have seen yet.
    const attach = async () => {
      await deletePod();
      await world.sleep(world.between(0, 1000));
      const pod = this.#state.all(Pod, NAMESPACE).at(-1);
      if (pod === undefined) return;
      const ownerReferences = [
        { apiVersion: 'v1', kind: 'Pod', name: pod.metadata.name, uid: pod.metadata.uid },
      ];
      const metadata = { generateName: 'note-', namespace: NAMESPACE, ownerReferences };
      await this.send('create a dependent', `of ${nameOf(pod)}`, (client) =>
        client.create(ConfigMap, { metadata }),
      );
    };
    const rare = world.pick([() => this.#deleteNamespace(), () => this.apply()]);
    await world.pick([
      scale,
      scale,
      rollOut,
      rollOut,
      deletePod,
      attach,
      attach,
      remove,
      remove,
      remove,
      () => this.#editOwned(),
      () => this.#editOwned(),
      () => this.#editOwned(),
      () => this.#deleteOwned(),
      rare,
      () => this.#drain(),
      () => this.#preempt(),
      () => this.#preempt(),
      () => this.#changeServices(),
    ])();
  }

  /** Undoes whatever would rightly keep the cluster from becoming healthy and idle. */
  async unblock(): Promise<void> {
    const state = this.#state;
    for (const node of state.all(Node))
      if (node.spec.unschedulable === true)
        await this.#patch('uncordon', Node, node, { unschedulable: null });
    for (const pod of state.all(Pod))
      if (this.#strays.has(pod.metadata.uid)) await this.#delete('delete a stray pod', Pod, pod);
    // A pod that has lost its owner cannot start if its claim was deleted with that owner.
    for (const pod of state.all(Pod))
      if (!controllerOf(pod) && claimNamesOf(pod).some((name) => !state.named(PersistentVolumeClaim, name)))
        await this.#delete('delete a pod without a claim', Pod, pod);
    // As in Kubernetes, a StatefulSet in foreground deletion waits for its claims, and a claim waits for the
    // pod that uses it. If that pod has lost its owner, no controller deletes it.
    const blockingClaims = state
      .all(StatefulSet)
      .filter(({ metadata }) => metadata.finalizers?.includes('foregroundDeletion'))
      .flatMap((set) => state.ownedBy(set, PersistentVolumeClaim))
      .filter(({ metadata }) => metadata.deletionTimestamp !== undefined)
      .map(({ metadata }) => metadata.name);
    for (const pod of state.all(Pod))
      if (!controllerOf(pod) && claimNamesOf(pod).some((name) => blockingClaims.includes(name)))
        await this.#delete('delete a pod that blocks a deletion', Pod, pod);
    // As in Kubernetes, a pod in foreground deletion waits for the claim that it owns, which waits for the
    // pod.
    for (const pod of state.all(Pod))
      if (
        pod.metadata.finalizers?.includes('foregroundDeletion') &&
        state.ownedBy(pod, PersistentVolumeClaim).length > 0
      )
        await this.send('remove a finalizer', nameOf(pod), (client) =>
          client.patch(Pod, pod.metadata, { metadata: { finalizers: null } }, { type: 'merge' }),
        );
    // As in Kubernetes, a `Recreate` Deployment stalls if it is scaled while several ReplicaSets have
    // replicas.
    for (const deployment of state.all(Deployment)) {
      const { strategy, replicas } = deployment.spec;
      const active = state.ownedBy(deployment, ReplicaSet).filter(({ spec }) => spec.replicas !== 0);
      const stale = active.find(({ metadata }) => metadata.annotations?.[DESIRED_REPLICAS] !== `${replicas}`);
      if (strategy?.type === 'Recreate' && active.length > 1 && stale !== undefined)
        await this.#patch('scale down a stalled ReplicaSet', ReplicaSet, stale, { replicas: 0 });
    }
    for (const job of state.all(CronJob))
      if (job.spec.suspend !== true) await this.#patch('suspend', CronJob, job, { suspend: true });
    for (const limits of state.all(ResourceQuota))
      if (limits.spec?.hard?.['pods'] !== '50')
        await this.#patch('raise the quota', ResourceQuota, limits, { hard: { pods: '50' } });
    for (const volume of state.all(PersistentVolume))
      if (volume.status?.phase === 'Released' && volume.spec?.persistentVolumeReclaimPolicy === 'Retain') {
        // The test makes sure that a late request does not take the volume from its next claim.
        const patch = [
          { op: 'test', path: '/spec/claimRef/uid', value: volume.spec.claimRef?.uid },
          { op: 'remove', path: '/spec/claimRef' },
        ];
        if (volume.spec.claimRef !== undefined)
          await this.send('reuse a volume', nameOf(volume), (client) =>
            client.patch(PersistentVolume, volume.metadata, patch, { type: 'json' }),
          );
      }
    const isBroken = (metadata?: { annotations?: object | undefined }) =>
      Object.keys(BROKEN).some((key) => key in (metadata?.annotations ?? {}));
    const annotations = Object.fromEntries(Object.keys(BROKEN).map((key) => [key, null]));
    for (const type of [Deployment, DaemonSet] as ResourceType<Deployment | DaemonSet>[])
      for (const object of state.all(type))
        if (isBroken(object.spec.template.metadata))
          await this.#patch('fix a rollout', type, object, { template: { metadata: { annotations } } });
    // A broken pod may have been orphaned. Recreating its workload lets that adopt and replace it.
    if (state.all(Pod).some(({ metadata, spec }) => spec.restartPolicy === 'Always' && isBroken(metadata)))
      await this.apply();
    // Orphaned ReplicaSets may want more pods than fit. A new Deployment adopts them and scales them down.
    const orphans = state.all(ReplicaSet).filter((set) => !controllerOf(set));
    if (orphans.reduce((sum, { spec }) => sum + (spec.replicas ?? 1), 0) > state.all(Node).length)
      await this.apply();
  }

  /** Creates a temporary pod that no workload selects. */
  createPod(name: string, spec = {}, container = {}): Promise<boolean> {
    const metadata = { name, namespace: NAMESPACE, annotations: { [TEMPORARY]: '' } };
    const pod = { metadata, spec: { ...template(name, {}, container).spec, ...spec } };
    return this.send('create a pod', name, (client) => client.create(Pod, pod));
  }

  /** Like `kubectl replace --force`: another pod gets the name of the pod to which a request refers. */
  async replacePod(path: string): Promise<void> {
    const pod = this.#state.named(Pod, /pods\/([^/]+)/.exec(path)?.[1], NAMESPACE);
    if (pod === undefined) return;
    await this.#delete('force-delete a pod', Pod, pod, { gracePeriodSeconds: 0 });
    await this.createPod(pod.metadata.name);
  }

  deleteNode(node: Node): Promise<boolean> {
    return this.#delete('delete a dead node', Node, node, { preconditions: { uid: node.metadata.uid } });
  }

  /**
   * Creates an urgent pod that needs a whole node, and asks for a full one. If none is full, fills one first.
   */
  async #preempt(): Promise<boolean> {
    const findFull = () =>
      this.#state.all(Pod).find(({ spec }) => spec.nodeName && spec.containers[0]?.resources?.requests);
    if (findFull() === undefined && (await this.createPod('filler', {}, WHOLE_NODE)))
      await this.#world.sleep(200);

    const full = findFull();
    const nodeSelector = full && { 'kubernetes.io/hostname': full.spec.nodeName };
    return await this.createPod(URGENT, { priorityClassName: URGENT, nodeSelector }, WHOLE_NODE);
  }

  /**
   * Changes an object behind the back of the controller that owns it. The controller must repair the damage.
   */
  async #editOwned(): Promise<void> {
    const world = this.#world;
    const edits = (type: ResourceType, patch: object) =>
      this.#owned(type).map((object) => ({ type, object, patch }));
    // A pod with another label no longer matches its owner's selector, as when someone takes it out to debug
    // it.
    const relabel = { metadata: { labels: { app: 'debug' }, annotations: { [TEMPORARY]: '' } } };
    const choices = [
      edits(ReplicaSet, { spec: { replicas: world.random.int(4) } }),
      edits(EndpointSlice, { endpoints: [{ addresses: ['192.0.2.1'] }] }),
      edits(Pod, relabel),
      edits(Pod, relabel),
      edits(Pod, { metadata: { ownerReferences: null } }),
    ].filter((some) => some.length > 0);
    if (choices.length === 0) return this.apply();

    const { type, object, patch } = world.pick(world.pick(choices));
    await this.send('edit an owned object', `${nameOf(object)} ${JSON.stringify(patch)}`, (client) =>
      client.patch(type, object.metadata, patch, { type: 'merge' }),
    );
  }

  async #deleteOwned(): Promise<void> {
    const choices = [ReplicaSet, EndpointSlice].flatMap((type: ResourceType) =>
      this.#owned(type).map((object) => ({ type, object })),
    );
    if (choices.length === 0) return this.apply();

    const { type, object } = this.#world.pick(choices);
    await this.#delete('delete an owned object', type, object);
  }

  /** Leaves out the pods of Jobs, because the checks of a Job's counts assume that it keeps its pods. */
  #owned(type: ResourceType): KubeObject[] {
    return this.#state
      .all(type, NAMESPACE)
      .filter((object) => ![undefined, Job.kind].includes(controllerOf(object)?.kind));
  }

  async #deleteNamespace(): Promise<void> {
    const namespace = this.#state.named(Namespace, NAMESPACE);
    if (namespace !== undefined) await this.#delete('delete the namespace', Namespace, namespace);
  }

  /** Like `kubectl drain --ignore-daemonsets --timeout`. */
  async #drain(): Promise<void> {
    const node = this.#state.named(Node, this.#world.pick(this.#cluster.nodes).name);
    if (node === undefined) return;
    await this.#patch('drain', Node, node, { unschedulable: true });
    const pods = this.#state
      .all(Pod, NAMESPACE)
      .filter(
        ({ spec, metadata }) => spec.nodeName === node.metadata.name && metadata.labels?.['app'] !== 'agent',
      );
    const evict = async (pod: Pod) => {
      const { name, namespace } = pod.metadata;
      const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name, namespace } };
      for (let tries = 0; tries < 2 && this.#state.byUid.has(pod.metadata.uid); tries++) {
        if (
          await this.send('evict', nameOf(pod), (client) =>
            client.createSubresource(Pod, pod.metadata, 'eviction', eviction),
          )
        )
          return;
        await this.#world.sleep(2000);
      }
    };
    await Promise.all(pods.map(evict));
  }

  /** Creates or changes several Services at once, so that the API servers compete for addresses and ports. */
  async #changeServices(): Promise<void> {
    const world = this.#world;
    const change = (name: string) => {
      const existing = this.#state.named(Service, name);
      if (existing !== undefined)
        return this.#patch('change a Service', Service, existing, {
          type: existing.spec.type === 'NodePort' ? 'ClusterIP' : 'NodePort',
        });
      const { type, object } = service(world, name, world.pick(['db', 'agent', 'task', 'nothing']));
      return this.send('create Service', name, (client) => client.create(type, object));
    };
    await Promise.all(['one', 'two', 'three'].map(change));
  }

  #patch(action: string, type: ResourceType, object: KubeObject, spec: object): Promise<boolean> {
    return this.send(action, `${nameOf(object)} ${JSON.stringify(spec)}`, (client) =>
      client.patch(type, object.metadata, { spec }, { type: 'merge' }),
    );
  }

  #delete(action: string, type: ResourceType, object: KubeObject, options = {}): Promise<boolean> {
    return this.send(action, `${nameOf(object)} ${JSON.stringify(options)}`, (client) =>
      client.delete(type, object.metadata, options),
    );
  }

  /**
   * Returns whether the request succeeded. An invalid manifest is a bug in the simulation, and fails the run.
   */
  async send(
    action: string,
    detail: string,
    request: (client: KubeClient) => Promise<unknown>,
  ): Promise<boolean> {
    this.#world.announce('USER', action, detail);
    try {
      await request(this.#world.pick(this.#cluster.clients));
      return true;
    } catch (error) {
      if (!isStatus(error) && !(error instanceof TransportError)) throw error;
      this.#world.note('USER', `failed to ${action}: ${error.message}`);
      if (action !== 'reuse a volume' && isStatus(error, 'Invalid', 'BadRequest')) throw error;
      return false;
    }
  }
}
