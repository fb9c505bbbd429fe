/**
 * StatefulSet controller — runs pods with a stable identity: web-0, web-1, … each with its own host name and
 * volumes.
 * Reads: statefulsets, pods, persistentvolumeclaims, controllerrevisions (cache).
 * Writes: pods, persistentvolumeclaims, controllerrevisions, statefulsets/status.
 * Invariants
 *   SS-1  at most one pod per ordinal: a pod is recreated only when its predecessor is gone (the name itself
 *         guarantees it)
 *   SS-2  OrderedReady handles one pod at a time, and only when all lower ordinals are available
 *   SS-3  a rolling update goes from the highest ordinal down, and deletes an available pod only while fewer
 *         than `maxUnavailable` pods above the partition are unavailable
 *   SS-4  with the Recreate strategy, no pod is created while a pod of an old revision exists
 */
import {
  isStatus,
  labelSelectorMatcher,
  type NewObject,
  objectKey,
  PersistentVolumeClaim,
  Pod,
  semanticEqual,
  StatefulSet,
} from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, done, type ObjectKey, type Result } from '@kubelab/client';
import { errorMessage } from '@kubelab/component-base';
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import { CacheLag, LAG_CHECK_MS } from '../shared/cache-lag.ts';
import { claimer } from '../shared/claim.ts';
import { type CachedRevision, revisionHistory, templateOf } from '../shared/history.ts';
import { refOf } from '../shared/objects.ts';
import type { CachedPod } from '../shared/pods.ts';
import { allOrThrow } from '../shared/slow-start.ts';
import { enqueueSelf, onOwned } from '../shared/watching.ts';
import { ifFree, ifThere, isNamespaceTerminating } from '../shared/writes.ts';
import {
  claimOwners,
  claimsFor,
  ordinalOf,
  podName,
  revisionOfPod,
  type CachedStatefulSet,
  statefulPod,
} from './pod.ts';
import { ordinals, planStatefulSet, type StatefulPlan, statefulStatus } from './plan.ts';

const WORKERS = 5;
/**
 * How long after creating a pod the StatefulSet is checked again. If the pod is deleted while the watch is
 * broken, the cache never shows it, and no event would queue the StatefulSet.
 */
const RECHECK_MS = 60_000;

export function statefulSetController(deps: ControllerDeps, gates = new FeatureGates([])): ControllerSpec {
  const { client, informers, events, clock } = deps;
  const sets = informers.of(StatefulSet);
  const pods = informers.of(Pod);
  const history = revisionHistory(deps, StatefulSet);
  const claims = informers.of(PersistentVolumeClaim);
  const claimPods = claimer(deps, StatefulSet, Pod);
  const lag = new CacheLag(sets, pods);

  return {
    name: 'statefulset',
    workers: WORKERS,
    watch(enqueue) {
      enqueueSelf(sets, enqueue);
      history.watch(enqueue);
      // If the claim of a pending pod is deleted, it has to be recreated.
      claims.addHandler({
        onDelete: ({ metadata }) => {
          for (const set of sets.byNamespace(metadata.namespace ?? ''))
            if (metadata.name.includes(`-${set.metadata.name}-`)) enqueue(objectKey(set));
        },
      });
      // When a pod named `<set>-<ordinal>` is deleted, queue that StatefulSet even if it did not own the pod.
      // The pod may have had another owner, for example if the StatefulSet was recreated.
      pods.addHandler({
        onDelete: (pod) => {
          const key = objectKey(pod).replace(/-\d+$/, '');
          if (sets.get(key) !== undefined) enqueue(key);
        },
      });
      onOwned(pods, sets, StatefulSet, enqueue, matches);
    },
    reconcile,
  };

  async function reconcile(key: ObjectKey): Promise<Result> {
    const set = sets.get(key);
    if (set === undefined) return done;
    // SS-4: a pod that the cache does not show yet may be of an old revision.
    if (lag.isBehind(set)) return { requeueAfterMs: LAG_CHECK_MS };
    if (set.spec.updateStrategy?.type === 'Recreate' && !gates.enabled('StatefulSetRecreateStrategy')) {
      const why = `statefulset ${key} uses Recreate strategy but feature gate StatefulSetRecreateStrategy is disabled`;
      events.event(set, 'Warning', 'UnknownStrategy', why);
      return done;
    }

    const members = await claimPods(set, (pod) => matches(set, pod));
    const ofPods = new Set(members.map(revisionOfPod));
    const hasPods = ({ metadata }: CachedRevision) => ofPods.has(metadata.name);
    const { own, present: update } = await history.sync(set, hasPods);
    if (update === undefined) return done;
    const current = own.find(({ metadata }) => metadata.name === set.status?.currentRevision) ?? update;
    const names = { current: current.metadata.name, update: update.metadata.name };

    const plan = planStatefulSet(
      set,
      members,
      names,
      clock.now(),
      gates.enabled('MaxUnavailableStatefulSet'),
    );
    const { status, nextCheckMs } = statefulStatus(set, members, names, clock.now());
    try {
      await carryOut(set, members, plan, (name) => (name === names.update ? update : current));
    } finally {
      // Keep the status up to date even while a quota or admission rejects the missing pods.
      if (!semanticEqual(set.status, status)) await client.updateStatus(StatefulSet, { ...set, status });
    }
    await history.truncate(
      set,
      own,
      (each) => hasPods(each) || Object.values(names).includes(each.metadata.name),
    );

    if (plan.create.length > 0) return { requeueAfterMs: Math.min(nextCheckMs ?? Infinity, RECHECK_MS) };
    return nextCheckMs === undefined ? done : { requeueAfterMs: nextCheckMs };
  }

  async function carryOut(
    set: CachedStatefulSet,
    members: readonly CachedPod[],
    plan: StatefulPlan,
    revisionNamed: (name: string) => CachedRevision,
  ): Promise<void> {
    await ownClaims(set, members);
    for (const pod of members) {
      // Recreate the missing claims of pending pods, because a claim can be deleted while its pod is still
      // unscheduled.
      const ordinal = pod.status?.phase === 'Pending' ? ordinalOf(set, pod) : undefined;
      if (ordinal !== undefined && pod.metadata.deletionTimestamp === undefined)
        await createClaims(set, ordinal);
    }
    await allOrThrow([
      ...plan.create.map(({ ordinal, revision }) => createMember(set, ordinal, revisionNamed(revision))),
      ...plan.remove.map((pod) => removeMember(set, pod)),
    ]);
  }

  /**
   * Updates the `ownerReferences` of the pods' PersistentVolumeClaims. Must run before a pod is deleted,
   * because these references determine whether the pod's claims are deleted with it.
   */
  async function ownClaims(set: CachedStatefulSet, members: readonly CachedPod[]): Promise<void> {
    const { start, end } = ordinals(set);
    const isCondemned = (ordinal: number) => ordinal < start || ordinal >= end;
    for (const pod of members) {
      const ordinal = ordinalOf(set, pod);
      if (ordinal === undefined) continue;
      for (const { metadata } of claimsFor(set, ordinal)) {
        const claim = claims.get(`${set.metadata.namespace}/${metadata.name}`);
        const owners = claim && claimOwners(set, claim, isCondemned(ordinal) ? pod : undefined);
        if (claim === undefined || owners === undefined) continue;
        const owned = { ...claim, metadata: { ...claim.metadata, ownerReferences: owners } };
        await ifThere(() => client.update(PersistentVolumeClaim, owned)).catch((error: unknown) => {
          const what = `Update Pod ${pod.metadata.name} in StatefulSet ${set.metadata.name}`;
          if (!isStatus(error, 'Conflict'))
            events.event(set, 'Warning', 'FailedUpdate', `${what} failed error: ${errorMessage(error)}`);
          throw error;
        });
      }
    }
  }

  /** Creates the pod's missing claims. If one of its claims is being deleted, returns that claim's name. */
  async function createClaims(set: CachedStatefulSet, ordinal: number): Promise<string | undefined> {
    let leaving: string | undefined;
    for (const claim of claimsFor(set, ordinal)) {
      const { name } = claim.metadata;
      const found = claims.get(`${set.metadata.namespace}/${name}`);
      if (found === undefined) await createClaim(set, claim, podName(set, ordinal));
      else if (found.metadata.deletionTimestamp !== undefined) leaving = name;
    }
    return leaving;
  }

  async function createClaim(
    set: CachedStatefulSet,
    claim: NewObject<PersistentVolumeClaim>,
    pod: string,
  ): Promise<void> {
    const what = `Create Claim ${claim.metadata.name}`;
    const whose = `Pod ${pod} in StatefulSet ${set.metadata.name}`;
    try {
      const created = await ifFree(() => client.create(PersistentVolumeClaim, claim));
      if (created !== undefined) events.event(set, 'Normal', 'SuccessfulCreate', `${what} ${whose} success`);
    } catch (error) {
      if (!isNamespaceTerminating(error))
        events.event(
          set,
          'Warning',
          'FailedCreate',
          `${what} for ${whose} failed error: ${errorMessage(error)}`,
        );
      throw error;
    }
  }

  async function createMember(
    set: CachedStatefulSet,
    ordinal: number,
    revision: CachedRevision,
  ): Promise<void> {
    const name = podName(set, ordinal);
    const what = `Create Pod ${name} in StatefulSet ${set.metadata.name}`;
    try {
      const leaving = await createClaims(set, ordinal);
      // The reconcile is retried later.
      if (leaving !== undefined) throw new Error(`pvc ${leaving} is being deleted`);
      const pod = statefulPod(set, ordinal, templateOf(revision), revision.metadata.name);
      const created = await ifFree(() => client.create(Pod, pod)); // SS-1
      if (created === undefined) return;
      lag.created(set, created);
      events.event(set, 'Normal', 'SuccessfulCreate', `${what} successful`);
    } catch (error) {
      if (isNamespaceTerminating(error)) return;
      events.event(set, 'Warning', 'FailedCreate', `${what} failed error: ${errorMessage(error)}`);
      throw error;
    }
  }

  async function removeMember(set: CachedStatefulSet, pod: CachedPod): Promise<void> {
    const what = `Delete Pod ${pod.metadata.name} in StatefulSet ${set.metadata.name}`;
    try {
      await client.delete(Pod, refOf(pod), { preconditions: { uid: pod.metadata.uid } });
    } catch (error) {
      if (isStatus(error, 'NotFound', 'Conflict')) return;
      events.event(set, 'Warning', 'FailedDelete', `${what} failed error: ${errorMessage(error)}`);
      throw error;
    }
    events.event(set, 'Normal', 'SuccessfulDelete', `${what} successful`);
  }
}

function matches(set: CachedStatefulSet, pod: CachedPod): boolean {
  return (
    ordinalOf(set, pod) !== undefined && labelSelectorMatcher(set.spec.selector).matches(pod.metadata.labels)
  );
}
