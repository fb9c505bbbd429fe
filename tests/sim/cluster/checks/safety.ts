/** What Kubernetes promises at every moment, whatever fails. These checks run after each write to etcd. */
import {
  isPodReady,
  isPodTerminal,
  Job,
  Lease,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
  Service,
} from '@kubelab/api';
import { require, Violation } from '../../checks/violation.ts';
import { type Change, nameOf, type State } from '../state.ts';
import type { SimNode } from '../world/node.ts';
import type { World } from '../world/world.ts';

export function checkSafety(world: World, state: State, nodes: readonly SimNode[]): void {
  checkStatefulPods(world, state, nodes);
  checkPods(state);
  checkAllocations(state);
  checkCollection(state);
  checkJobCounts(state);
  checkEvictions(state);
  checkLeaders(world, state);
}

export function beginsDeletion({ before, after }: Change): boolean {
  if (before === undefined || before.metadata.deletionTimestamp !== undefined) return false;
  return after === undefined || after.metadata.deletionTimestamp !== undefined;
}

/** A StatefulSet's pod never runs twice, unless it was force-deleted by the user or with its Node. */
function checkStatefulPods(world: World, state: State, nodes: readonly SimNode[]): void {
  const forced = new Set<string>();
  state.on(Pod, ({ object, caller, controller }) => {
    const isForced =
      caller?.client === 'user' && Buffer.from(caller.request.body).includes('"gracePeriodSeconds":0');
    const lostNode = controller === 'pod-garbage-collector' && 'delete a dead node' in world.counts;
    if (isForced || lostNode) forced.add(object.metadata.uid);
  });
  for (const node of nodes)
    node.onContainerStart = async ({ id, pod }) => {
      world.note(node.name, `runs a container of ${pod.name}`);
      if (!pod.name.startsWith('db-') || forced.has(pod.uid)) return;
      for (const other of nodes)
        for (const twin of await other.running())
          if (twin.id !== id && twin.pod.name === pod.name && !forced.has(twin.pod.uid))
            world.fail(new Violation('at-most-one', `${pod.name} runs on ${node.name} and on ${other.name}`));
    };
}

function checkPods(state: State): void {
  state.on(Pod, (change) => {
    const client = change.caller?.client ?? '';
    require(!client.startsWith('node-') || !beginsDeletion(change), 'unasked-deletion', () =>
      `${client} deleted ${nameOf(change.object)}, which was not terminating`);
  });
  state.on(Pod, ({ before, after }) => {
    if (before === undefined || after === undefined) return;
    const { nodeName = after.spec.nodeName } = before.spec;
    require(nodeName === after.spec.nodeName, 'bound-once', () => `${nameOf(after)} has left ${nodeName}`);
    require(!isPodTerminal(before) || isPodTerminal(after), 'terminal-phase', () =>
      `${nameOf(after)} was ${before.status?.phase}, and is ${after.status?.phase}`);
  });
}

export function allocatedValues(state: State): string[] {
  return state
    .all(Service)
    .flatMap(({ spec }) => [
      ...(spec.clusterIPs ?? []),
      ...(spec.ports ?? []).flatMap(({ nodePort }) => nodePort?.toString() ?? []),
    ]);
}

function checkAllocations(state: State): void {
  const requireUnique = (values: readonly string[]) => {
    const twice = values.find((value, index) => values.indexOf(value) !== index);
    require(twice === undefined, 'allocated-once', () => `${twice} is given out twice`);
  };
  const bound = () => state.all(PersistentVolumeClaim).filter(({ status }) => status?.phase === 'Bound');
  state.on(Service, () => requireUnique(allocatedValues(state)));
  state.on(PersistentVolumeClaim, () => requireUnique(bound().flatMap(({ spec }) => spec?.volumeName ?? [])));
  state.on(PersistentVolume, ({ object, after }) => {
    const claim = bound().find(({ spec }) => spec?.volumeName === object.metadata.name);
    if (claim === undefined) return;
    const isKept = after?.spec?.claimRef?.uid === claim.metadata.uid && after.status?.phase !== 'Released';
    require(isKept, 'volume-kept', () => `${nameOf(claim)} has lost ${nameOf(object)}`);
  });
}

/**
 * The garbage collector deletes only objects whose owners are all gone or are being deleted in the
 * foreground.
 */
function checkCollection(state: State): void {
  state.on('any', (change) => {
    // The API server deletes an IPAddress in the same transaction as its Service.
    if (change.object.kind === 'IPAddress') return;
    if (change.controller !== 'garbage-collector' || !beginsDeletion(change)) return;
    const owners = (change.object.metadata.ownerReferences ?? []).map(({ uid }) => state.byUid.get(uid));
    const isGarbage =
      owners.length > 0 &&
      owners.every((owner) => owner === undefined || owner.metadata.deletionTimestamp !== undefined);
    require(isGarbage, 'living-owner', () => `${nameOf(change.object)} was collected, but is not garbage`);
  });
}

/** A Job counts no pod twice, and a Job that is not Indexed loses no success. */
function checkJobCounts(state: State): void {
  /** The last version of every pod that a Job has had. */
  const pods = new Map<string, Pod>();
  const listed = new Set<string>();
  /** A Job that has had too many pods may discard some of them without counting them. */
  const overshot = new Set<string>();
  const ownerOf = (pod: Pod) => pod.metadata.ownerReferences?.find(({ kind }) => kind === 'Job')?.uid;
  const podsOf = (job: Job) => [...pods.values()].filter((pod) => ownerOf(pod) === job.metadata.uid);
  const hasSucceeded = (pod: Pod) => pod.status?.phase === 'Succeeded';
  const uncounted = (job?: Job) =>
    Object.values({ ...job?.status?.uncountedTerminatedPods }).flatMap((uids) => uids ?? []);

  state.on(Pod, ({ before, after, object }) => {
    const job = state.byUid.get(ownerOf(object) ?? '') as Job | undefined;
    if (job === undefined) return;
    const { uid } = object.metadata;
    pods.set(uid, object);
    const { completions = 1, parallelism = 1, completionMode } = job.spec;
    const active = state.ownedBy(job, Pod).filter((pod) => !isPodTerminal(pod)).length;
    if (active > Math.min(parallelism, completions - podsOf(job).filter(hasSucceeded).length))
      overshot.add(job.metadata.uid);
    const isReleased = before?.metadata.finalizers?.length && !after?.metadata.finalizers?.length;
    const isCounting = job.metadata.deletionTimestamp === undefined && !job.status?.conditions?.length;
    if (isReleased && isCounting && hasSucceeded(object) && completionMode !== 'Indexed')
      require(listed.has(uid) || overshot.has(job.metadata.uid), 'job-count', () =>
        `${nameOf(object)} succeeded, but lost its finalizer before it was counted`);
  });
  state.on(Job, ({ before, after }) => {
    if (after === undefined) return;
    for (const uid of uncounted(after).filter((one) => !uncounted(before).includes(one))) {
      require(!listed.has(uid), 'job-count', () =>
        `${nameOf(after)} counts ${pods.get(uid)?.metadata.name} again`);
      listed.add(uid);
    }
    const { succeeded = 0, failed = 0 } = after.status ?? {};
    const own = podsOf(after);
    const counted = own.filter(({ metadata }) => listed.has(metadata.uid)).length - uncounted(after).length;
    const isExact = counted === failed + (after.spec.completionMode === 'Indexed' ? 0 : succeeded);
    require(isExact && succeeded <= own.filter(hasSucceeded).length, 'job-count', () =>
      `${nameOf(after)} reports ${succeeded} successes and ${failed} failures after counting ${counted} pods`);
  });
}

/** A pod that has been Ready throughout its eviction is charged to its budget, which is never overdrawn. */
function checkEvictions(state: State): void {
  const charged = new Set<string>();
  const covered = new Set<string>();
  state.on(PodDisruptionBudget, ({ before, object, caller }) => {
    if (object.status?.disruptionsAllowed) covered.add(object.metadata.uid);
    const name = /pods\/(.+)\/eviction$/.exec(caller?.request.path ?? '')?.[1];
    if (name === undefined) return;
    const allowed = before?.status?.disruptionsAllowed ?? 0;
    require(allowed > 0 && object.status?.disruptionsAllowed === allowed - 1, 'budget', () =>
      `evicting ${name} did not use up one of ${allowed} allowed disruptions`);
    charged.add(name);
  });
  state.on(Pod, (change) => {
    const { object, caller } = change;
    if (!beginsDeletion(change) || !caller?.request.path.endsWith('/eviction') || !isPodReady(object)) return;
    const budget = state.named(PodDisruptionBudget, object.metadata.labels?.['app']);
    require(!covered.has(budget?.metadata.uid ?? '') || charged.has(object.metadata.name), 'budget', () =>
      `${nameOf(object)} was evicted without regard to its budget`);
  });
}

/** A leader's Lease is taken over only after it has expired or was released. */
function checkLeaders(world: World, state: State): void {
  const renewedAtMs = new Map<string, number>();
  state.on(Lease, ({ before, object }) => {
    const { holderIdentity: holder, leaseDurationSeconds = 0 } = before?.spec ?? {};
    const ageMs = world.nowMs - (renewedAtMs.get(object.metadata.name) ?? 0);
    renewedAtMs.set(object.metadata.name, world.nowMs);
    if (holder && object.spec.holderIdentity && object.spec.holderIdentity !== holder)
      require(ageMs >= leaseDurationSeconds * 1000, 'one-leader', () =>
        `${holder} lost a Lease that it renewed ${Math.round(ageMs)} ms ago`);
  });
}
