/** The invariants that the controllers and the scheduler state, as far as they hold under every fault. */
import {
  claimNamesOf,
  controllerOf,
  CronJob,
  DaemonSet,
  Deployment,
  EndpointSlice,
  isPodActive,
  isPodReady,
  isPodTerminal,
  Job,
  type KubeObject,
  Namespace,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  ReplicaSet,
  SELECTED_NODE,
  StatefulSet,
} from '@kubelab/api';
import { targetNode } from '../../../../packages/controller-manager/src/daemon-set/plan.ts';
import { require, Violation } from '../../checks/violation.ts';
import { nameOf, type State } from '../state.ts';
import type { ApiNetwork, Caller } from '../world/api-connection.ts';
import type { World } from '../world/world.ts';
import { beginsDeletion } from './safety.ts';

export function checkInvariants(world: World, state: State, api: ApiNetwork): void {
  checkIdentity(state);
  checkExpectations(world, state, api);
  checkWorkloads(state);
  checkCleanup(state);
  checkStorage(world, state);
  checkNodes(world, state, api);
}

const isControlPlane = (caller?: Caller) => /^(scheduler|controller-manager)/.test(caller?.client ?? '');
const areOfOneProcess = (callers: readonly (Caller | undefined)[]) =>
  new Set(callers.map((caller) => caller?.connection.client)).size === 1;
const isInDoubt = (caller?: Caller) => (caller?.code ?? 0) >= 500;
const finishOf = (job: Job) =>
  job.status?.conditions?.find(({ type }) => type === 'Complete' || type === 'Failed');

/**
 * Collects requests by key. `isOrderly` tells whether one process has sent them all and knows what became of
 * them.
 */
function requestLog() {
  const log = new Map<string, (Caller | undefined)[]>();
  const isOrderly = (key: string, next?: Caller) => {
    const all = [...(log.get(key) ?? []), next];
    return areOfOneProcess(all) && !all.some(isInDoubt);
  };
  return {
    isOrderly,
    add: (key: string, caller?: Caller) => log.set(key, [...(log.get(key) ?? []), caller]),
  };
}

function checkIdentity(state: State): void {
  state.on('any', ({ before, object, caller }) => {
    const { name, uid } = object.metadata;
    if (before === undefined || caller === undefined || !isControlPlane(caller)) return;
    if (caller.request.path.includes(`/${name}`))
      require((state.createdMs.get(uid) ?? 0) <= caller.sentMs, 'same-object', () =>
        `${caller.controller} changed ${nameOf(object)}, which replaced the object that it meant`);
    const owner = controllerOf(object);
    if (owner !== undefined && controllerOf(before) === undefined && object.kind === Pod.kind)
      require((state.deletedMs.get(owner.uid) ?? Infinity) >
        (state.createdMs.get(uid) ?? 0), 'adoption', () =>
        `${nameOf(object)} was adopted by a ${owner.kind} that had been deleted before it existed`);
  });
}

/** A leader that knows the results of its requests creates no pod too many, and deletes no pod twice. */
function checkExpectations(world: World, state: State, api: ApiNetwork): void {
  const creations = requestLog();
  const mostWanted = new Map<string, number>();
  /** The pods that their owner has created, until they fail or are deleted too early to succeed. */
  const useful = new Map<string, Pod>();
  state.on(ReplicaSet, ({ object: { metadata, spec } }) =>
    mostWanted.set(metadata.uid, Math.max(spec.replicas ?? 1, mostWanted.get(metadata.uid) ?? 0)),
  );
  state.on(Pod, ({ before, after, object: pod, caller }) => {
    const { uid } = pod.metadata;
    const owner = state.byUid.get(controllerOf(pod)?.uid ?? '');
    const isUseful =
      (owner?.kind === Job.kind && pod.status?.phase === 'Succeeded') || (after && isPodActive(pod));
    if (!isUseful) useful.delete(uid);
    else if (before === undefined || useful.has(uid)) useful.set(uid, pod);
    if (owner === undefined || (before && controllerOf(before)?.uid === owner.metadata.uid)) return;
    // Adoptions are logged too, because a paused leader cannot know which pods its successor has adopted.
    creations.add(owner.metadata.uid, caller);
    if (before !== undefined || !creations.isOrderly(owner.metadata.uid, caller)) return;
    const own = [...useful.values()].filter((one) => controllerOf(one)?.uid === owner.metadata.uid);
    const place = (one: Pod) => `${targetNode(one)} ${one.metadata.labels?.['controller-revision-hash']}`;
    const { spec } = owner as Job;
    const isSurplus = {
      [ReplicaSet.kind]: () => own.length > (mostWanted.get(owner.metadata.uid) ?? 0),
      [DaemonSet.kind]: () => own.filter((one) => place(one) === place(pod)).length > 1,
      [Job.kind]: () =>
        own.length > (spec.completions ?? 1) || own.filter(isPodActive).length > (spec.parallelism ?? 1),
    }[owner.kind ?? ''];
    require(isSurplus?.() !== true, 'expectations', () => `${nameOf(owner)} did not need ${nameOf(pod)}`);
  });
  state.on(Job, ({ before, object: job, caller }) => {
    if (before === undefined || finishOf(before) || !finishOf(job)) return;
    const running = state.ownedBy(job, Pod).filter((pod) => !isPodTerminal(pod));
    require(running.length === 0 || !creations.isOrderly(job.metadata.uid, caller), 'job-end', () =>
      `${nameOf(job)} has finished, but ${running[0]?.metadata.name} has not`);
  });
  const deletions = new Map<string, Caller>();
  api.interceptors.add((caller) => {
    const { verb, path } = caller.request;
    if (verb !== 'delete' || !/^(replicaset|daemonset|job)$/.test(caller.controller ?? '')) return;
    const key = `${path} ${Buffer.from(caller.request.body).toString()}`;
    const earlier = deletions.get(key);
    if (path.includes('/pods/') && earlier?.code === 200 && areOfOneProcess([earlier, caller]))
      world.fail(new Violation('expectations', `${caller.controller} deletes ${path} again`));
    deletions.set(key, caller);
  });
}

function checkWorkloads(state: State): void {
  const deployments = new Set<string>();
  state.on(Deployment, ({ object }) => {
    if (object.metadata.namespace !== 'kube-system') deployments.add(object.metadata.uid);
    // Only the ReplicaSets of an earlier Deployment can have the name that a new ReplicaSet needs.
    require(deployments.size > 1 || !object.status?.collisionCount, 'no-duplicate', () =>
      `${nameOf(object)} took its own ReplicaSet for a collision`);
  });
  state.on(EndpointSlice, ({ before, object }) => {
    const service = state.byUid.get(controllerOf(object)?.uid ?? '');
    if (before === undefined && service !== undefined)
      require(state.ownedBy(service, EndpointSlice).length === 1, 'no-duplicate', () =>
        `${nameOf(service)} has a second EndpointSlice`);
  });
  const starts = requestLog();
  const started = new Set<string>();
  state.on(Job, ({ before, object: job, caller }) => {
    const cron = state.byUid.get(controllerOf(job)?.uid ?? '') as CronJob | undefined;
    if (before !== undefined || cron?.kind !== CronJob.kind) return;
    const key = `${cron.metadata.uid} ${job.metadata.annotations?.['batch.kubernetes.io/cronjob-scheduled-timestamp']}`;
    require(!started.has(key) || !starts.isOrderly(key, caller), 'no-duplicate', () =>
      `${nameOf(job)} is the second Job for its time`);
    started.add(key);
    starts.add(key, caller);
  });
  const wereReady = new Set<string>();
  state.on(Pod, ({ before, object: pod }) => {
    if (isPodReady(pod)) wereReady.add(pod.metadata.name);
    const set = state.byUid.get(controllerOf(pod)?.uid ?? '') as StatefulSet | undefined;
    if (before !== undefined || set?.kind !== StatefulSet.kind || set.spec.podManagementPolicy === 'Parallel')
      return;
    const lower = pod.metadata.name.replace(/\d+$/, (ordinal) => String(Number(ordinal) - 1));
    require(lower.endsWith('--1') || wereReady.has(lower), 'in-order', () =>
      `${nameOf(pod)} was created before ${lower} was Ready`);
  });
}

function checkCleanup(state: State): void {
  /** The objects that existed when the deletion of their namespace began, and still do. */
  const contentOf = (namespace?: KubeObject) => {
    const sinceMs = state.deletedMs.get(namespace?.metadata.uid ?? '') ?? 0;
    return [...state.byUid.values()].filter(
      ({ metadata }) =>
        metadata.namespace === namespace?.metadata.name && (state.createdMs.get(metadata.uid) ?? 0) < sinceMs,
    );
  };
  state.on('any', (change) => {
    const { object, after, controller } = change;
    if (controller !== 'namespace') return;
    if (object.kind === Namespace.kind && after === undefined)
      require(contentOf(object).length === 0, 'namespace', () => `${nameOf(object)} was not empty`);
    if (object.metadata.namespace === undefined || object.kind === Pod.kind || !beginsDeletion(change))
      return;
    const pod = contentOf(state.named(Namespace, object.metadata.namespace)).find(
      ({ kind }) => kind === Pod.kind,
    );
    require(pod === undefined, 'namespace', () =>
      `${nameOf(object)} was deleted before ${pod?.metadata.name}`);
  });
}

function checkStorage(world: World, state: State): void {
  const requireKept = (object: KubeObject, old?: string, value = old) =>
    require(old === undefined || old === value, 'volume-kept', () =>
      `${nameOf(object)} went from ${old} to ${value}`);
  state.on(PersistentVolume, ({ before, object: volume }) => {
    const { name, uid = '' } = volume.spec?.claimRef ?? {};
    requireKept(volume, before?.spec?.claimRef?.name, name);
    const claim = state.byUid.get(uid) as PersistentVolumeClaim | undefined;
    const isWanted =
      claim !== undefined && (claim.spec?.volumeName ?? volume.metadata.name) === volume.metadata.name;
    require(volume.status?.phase !== 'Released' ||
      before?.status?.phase === 'Released' ||
      !isWanted, 'volume-kept', () => `${nameOf(volume)} was released, but its claim exists`);
  });
  const boundMs = new Map<string, number>();
  state.on(Pod, ({ object: { metadata, spec } }) => {
    if (spec.nodeName && !boundMs.has(metadata.uid)) boundMs.set(metadata.uid, world.nowMs);
  });
  state.on(PersistentVolumeClaim, ({ before, after, object: claim }) => {
    const { name, uid, annotations } = claim.metadata;
    requireKept(claim, before?.metadata.annotations?.[SELECTED_NODE], annotations?.[SELECTED_NODE]);
    if (after !== undefined) return;
    const isUser = (pod: Pod) =>
      claimNamesOf(pod).includes(name) &&
      (boundMs.get(pod.metadata.uid) ?? Infinity) < (state.deletedMs.get(uid) ?? 0);
    require(!state.all(Pod).some(isUser), 'claim-in-use', () =>
      `${nameOf(claim)} was removed while a pod used it`);
  });
}

function checkNodes(world: World, state: State, api: ApiNetwork): void {
  /**
   * The request that gave each pod its node or each node its CIDR, unless its client had already given up.
   */
  const assigners = new Map<string, Caller | undefined>();
  const requireAlone = (
    check: string,
    object: KubeObject,
    caller: Caller | undefined,
    sharers: KubeObject[],
  ) => {
    assigners.set(object.metadata.uid, isInDoubt(caller) ? undefined : caller);
    const isShared = ({ metadata: { uid } }: KubeObject) =>
      uid !== object.metadata.uid && areOfOneProcess([assigners.get(uid), caller]);
    const other = isInDoubt(caller) || !isControlPlane(caller) ? undefined : sharers.find(isShared);
    require(other === undefined, check, () => `${nameOf(object)} got what ${other?.metadata.name} has`);
  };
  const wereTainted = new Set<string | undefined>();
  state.on(Node, ({ before, object: node, caller }) => {
    const { podCIDR, taints } = node.spec;
    if (taints?.some(({ effect }) => effect === 'NoExecute')) wereTainted.add(node.metadata.name);
    if (podCIDR === before?.spec.podCIDR) return;
    require(before?.spec.podCIDR === undefined, 'pod-cidr', () => `the CIDR of ${nameOf(node)} has changed`);
    requireAlone(
      'pod-cidr',
      node,
      caller,
      state.all(Node).filter(({ spec }) => spec.podCIDR === podCIDR),
    );
  });
  const needsWholeNode = (pod: Pod) =>
    !isPodTerminal(pod) && pod.spec.containers[0]?.resources?.requests?.['cpu'];
  state.on(Pod, (change) => {
    const { before, object: pod, caller, controller } = change;
    const { nodeName } = pod.spec;
    if (controller === 'taint-eviction-controller' && beginsDeletion(change))
      require(wereTainted.has(nodeName), 'tainted', () => `${nameOf(pod)} was evicted without a taint`);
    if (nodeName === before?.spec.nodeName || !needsWholeNode(pod)) return;
    const others = state
      .all(Pod)
      .filter((other) => other.spec.nodeName === nodeName && needsWholeNode(other));
    requireAlone('overcommit', pod, caller, others);
  });
  api.interceptors.add(({ request: { path } }) => {
    if (path.endsWith('/binding')) state.lastWrite = { atMs: world.nowMs, key: path };
    return undefined;
  });
}
