/**
 * Warns a pod if its ReadWriteOnce `shared` volume may still have a writer on an unreachable node. A disk
 * would be detached from that node first, but a shared folder stays writable there. The pod is not delayed,
 * because a node that has lost its network cannot be told from one that has lost power.
 */
import {
  claimNamesOf,
  getCondition,
  isPodTerminal,
  isTerminating,
  Node,
  objectKey,
  OUT_OF_SERVICE,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '@kubelab/api';
import { type ControllerDeps, done, type Result } from '@kubelab/client';
import type { Cached } from '../shared/objects.ts';
import type { CachedPod } from '../shared/pods.ts';
import { type Enqueue, onLatest } from '../shared/watching.ts';
import type { CachedClaim } from './plan.ts';
import { SHARED_DRIVER } from './provisioner.ts';

/**
 * A node that is still reachable this long after a pod was force-deleted has stopped the pod's containers.
 */
const NOTICED_MS = 120_000;

interface ClaimState {
  /** Pods that were deleted without a confirmation from their kubelet, with the time of the deletion. */
  readonly deleted: Map<CachedPod, number>;
  /** The UIDs of the pods that have been warned. */
  warned: ReadonlySet<string>;
}

/** The keys are those of claims. Deleted pods are only remembered until the controller manager restarts. */
export function staleWriterWarnings(
  { informers, events, clock }: ControllerDeps,
  podsOf: (claim: CachedClaim) => CachedPod[],
): { watch(enqueue: Enqueue): void; reconcile(key: string): Result } {
  const claims = informers.of(PersistentVolumeClaim);
  const volumes = informers.of(PersistentVolume);
  const nodes = informers.of(Node);
  const pods = informers.of(Pod);
  const states = new Map<string, ClaimState>();

  return { watch, reconcile };

  function watch(enqueue: Enqueue): void {
    const wakeClaims = (pod: CachedPod) => {
      for (const key of claimKeysOf(pod)) enqueue(key);
    };
    pods.addHandler({
      onAdd: wakeClaims,
      onUpdate: (old, pod) => old.spec.nodeName !== pod.spec.nodeName && wakeClaims(pod),
      onDelete: (pod) => {
        // The pod garbage collector also marks a pod as Failed, so the phase only counts on a reachable node.
        if (!isPodTerminal(pod) || isUnreachable(pod))
          for (const key of claimKeysOf(pod)) stateOf(key).deleted.set(pod, clock.monotonic());
        wakeClaims(pod);
      },
    });

    const wakeAll = () => {
      for (const key of states.keys()) enqueue(key);
    };
    nodes.addHandler({
      onAdd: wakeAll,
      onUpdate: (old, node) => mayRunUnseen(old) !== mayRunUnseen(node) && wakeAll(),
      onDelete: wakeAll,
    });
    onLatest(claims, (claim) => enqueue(objectKey(claim)));
    onLatest(volumes, ({ spec }) => {
      if (spec?.claimRef !== undefined) enqueue(`${spec.claimRef.namespace}/${spec.claimRef.name}`);
    });
  }

  function reconcile(key: string): Result {
    const claim = claims.get(key);
    if (claim === undefined || !isSharedForOneNode(claim)) {
      states.delete(key);
      return done;
    }

    const state = stateOf(key);
    for (const [pod, deletedMs] of state.deleted)
      if (!isUnreachable(pod) && clock.monotonic() - deletedMs >= NOTICED_MS) state.deleted.delete(pod);
    const users = podsOf(claim).filter((pod) => pod.spec.nodeName && !isPodTerminal(pod));
    const stale = [...users, ...state.deleted.keys()].findLast(isUnreachable);

    const atRisk =
      stale === undefined ? [] : users.filter((pod) => !isUnreachable(pod) && !isTerminating(pod));
    for (const pod of atRisk)
      if (stale !== undefined && !state.warned.has(pod.metadata.uid))
        events.event(pod, 'Warning', 'VolumeMayBeInUse', messageAbout(claim, stale));
    state.warned = new Set(atRisk.map(({ metadata }) => metadata.uid));
    return [...state.deleted.keys()].every(isUnreachable) ? done : { requeueAfterMs: NOTICED_MS };
  }

  function stateOf(key: string): ClaimState {
    return states.getOrInsertComputed(key, () => ({ deleted: new Map(), warned: new Set() }));
  }

  function isUnreachable({ spec }: CachedPod): boolean {
    return mayRunUnseen(nodes.get(spec.nodeName ?? ''));
  }

  function isSharedForOneNode({ spec }: CachedClaim): boolean {
    const isForMany = spec?.accessModes?.some((mode) => mode.endsWith('Many')) === true;
    return !isForMany && volumes.get(spec?.volumeName ?? '')?.spec?.csi?.driver === SHARED_DRIVER;
  }
}

function claimKeysOf(pod: CachedPod): string[] {
  return pod.spec.nodeName ? claimNamesOf(pod).map((name) => `${pod.metadata.namespace}/${name}`) : [];
}

/**
 * Whether a node is deleted or silent. The out-of-service taint is a promise that the node is powered off.
 */
function mayRunUnseen(node: Cached<Node> | undefined): boolean {
  if (node === undefined) return true;
  const isOff = node.spec.taints?.some(({ key }) => key === OUT_OF_SERVICE) === true;
  return !isOff && getCondition(node.status?.conditions, 'Ready')?.status === 'Unknown';
}

function messageAbout(claim: CachedClaim, { metadata, spec }: CachedPod): string {
  return (
    `The ReadWriteOnce claim "${claim.metadata.name}" was also used by pod ${metadata.name} on ${spec.nodeName}, which is unreachable. ` +
    'If that node is still running, both pods can write to the volume and corrupt its data. ' +
    `To be sure that it is off, run "kubelab kill ${spec.nodeName}"`
  );
}
