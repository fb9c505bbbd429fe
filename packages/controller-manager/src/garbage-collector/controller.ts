/**
 * The garbage collector deletes an object when all of its owners (`metadata.ownerReferences`) are gone. That
 * is why deleting a Deployment also deletes its ReplicaSets and pods. It also carries out the two other kinds
 * of deletion: a foreground deletion deletes the dependents first, and an orphaning one keeps them.
 *
 * monitors.ts watches all resources, and graph.ts records who owns what. Start reading at `reconcile`. The
 * graph may be outdated, so an owner's absence is confirmed with the API server before anything is deleted.
 *
 * In Kubernetes: `attemptToDeleteItem` in pkg/controller/garbagecollector/garbagecollector.go.
 *
 * Reads: the metadata of everything that can be deleted (own graph), the object and its owners (live, or as a
 * write's precondition).
 * Writes: deletions, ownerReferences, the finalizers `foregroundDeletion` and `orphan`.
 * Invariants
 *   GC-2  nothing is deleted while one of its owners exists in the API server with the referenced uid; an
 *         owner whose kind cannot be looked up is assumed to exist
 */
import {
  ignoring,
  isStatus,
  type KubeObject,
  type OwnerReference,
  parseGroupVersion,
  qualifiedResource,
  type ResourceType,
} from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, done, type Result } from '@kubelab/client';
import { assert } from '@kubelab/component-base';
import { isNotServed, type ServedType } from '../shared/discovery.ts';
import type { Cached } from '../shared/objects.ts';
import { restAfter } from '../shared/rest.ts';
import { allOrThrow } from '../shared/slow-start.ts';
import { deleteSeen, patchSeen } from '../shared/writes.ts';
import { DiscoveryCache } from './discovery-cache.ts';
import { AbsentOwners, FOREGROUND, type GraphNode, ORPHAN, OwnerGraph } from './graph.ts';
import { Monitors } from './monitors.ts';
import { blockers, type Collection, type OwnerVerdict, planCollection } from './plan.ts';

const WORKERS = 20;
/** A special queue key that triggers the discovery of new resources. All other keys are uids. */
const DISCOVERY = 'discovery';
const DISCOVERY_PERIOD_MS = 60_000;
const DISCOVERY_RETRY_MS = 10_000;
/**
 * The delay before discovery runs. CustomResourceDefinitions are often created in batches, and the delay lets
 * one discovery find them all.
 */
const DISCOVERY_DELAY_MS = 250;
const SYNC_RETRY_MS = 200;
const UNLISTED_OWNER_RETRY_MS = 1000;
const UNSEEN_OWNER_RETRY_MS = 30_000;
const LISTING_TIMEOUT_MS = 30_000;

export function garbageCollector(
  deps: ControllerDeps,
  { signal, firstDiscoveryMs = 0 }: { readonly signal: AbortSignal; readonly firstDiscoveryMs?: number },
): ControllerSpec {
  const { client, clock, events } = deps;
  const startMs = clock.monotonic();
  const graph = new OwnerGraph();
  const absent = new AbsentOwners();
  const discovery = new DiscoveryCache(client);
  let fullDiscoveryDueMs = 0;
  let served: readonly ServedType[] = [];
  let enqueue: (key: string, afterMs?: number) => void = () => undefined;
  const monitors = new Monitors(deps, {
    graph,
    signal,
    look: (uids) => {
      for (const uid of uids) enqueue(uid);
    },
    onApiChange: (group) => {
      discovery.forget(group);
      enqueue(DISCOVERY, DISCOVERY_DELAY_MS);
    },
  });

  return {
    name: 'garbage-collector',
    workers: WORKERS,
    watch(add) {
      enqueue = add;
      monitors.watchShared();
      enqueue(DISCOVERY, firstDiscoveryMs);
    },
    reconcile,
  };

  async function reconcile(key: string): Promise<Result> {
    if (key === DISCOVERY) {
      if (clock.monotonic() >= fullDiscoveryDueMs) {
        discovery.forget();
        fullDiscoveryDueMs = clock.monotonic() + DISCOVERY_PERIOD_MS;
      }
      const { resources, failures } = await discovery.discover();
      for (const { groupVersion } of failures) discovery.forget(parseGroupVersion(groupVersion).group);
      // If the discovery of a group has failed, its resources probably still exist, so their monitors and
      // known objects are kept.
      const silent = new Set(failures.map(({ groupVersion }) => groupVersion));
      const found = new Set(resources.map(qualifiedResource));
      const kept = served.filter(
        (type) => silent.has(type.apiVersion) && !found.has(qualifiedResource(type)),
      );
      served = [...resources, ...kept];
      monitors.follow(served);
      const leftMs = Math.max(DISCOVERY_DELAY_MS, fullDiscoveryDueMs - clock.monotonic());
      return { requeueAfterMs: failures.length > 0 ? DISCOVERY_RETRY_MS : leftMs };
    }
    const node = graph.get(key);
    if (node === undefined || node.state === 'terminating') return done;
    if (served.length === 0) return { requeueAfterMs: SYNC_RETRY_MS };
    if (node.state === 'orphans-dependents') return await removeFromDependents(node);
    if (node.state === 'waits-for-dependents') return await finishForeground(node);
    const owners = node.owners.map(({ uid }) => graph.get(uid));
    const invalid = node.owners.filter((owner) => !isValidReference(owner, node, graph.get(owner.uid)));
    for (const owner of invalid) reportCrossNamespaceOwner(owner, node);
    // If all owners are in the graph and none is waiting for its dependents to be deleted, there is nothing
    // to check. Deleting an owner later triggers another reconcile.
    const areThere = owners.every((owner) => owner !== undefined && owner.state !== 'waits-for-dependents');
    if (areThere && invalid.length === 0) return done;
    if (owners.includes(undefined) && isStillListing()) return { requeueAfterMs: SYNC_RETRY_MS };
    const requeueAfterMs = monitors.hasSynced() ? UNSEEN_OWNER_RETRY_MS : UNLISTED_OWNER_RETRY_MS;
    await collect(node);
    // An owner that is not in the graph may be deleted before the first list, or before the list that follows
    // an expired watch. No event reports that deletion, so check again later.
    const mayMissOwner = node.owners.some(
      (owner) => graph.get(owner.uid) === undefined && !absent.has(owner, node.namespace),
    );
    return mayMissOwner ? { requeueAfterMs } : done;
  }

  /**
   * Records an event if the owner is in another namespace, because the deletion of the dependent would
   * otherwise be surprising.
   */
  function reportCrossNamespaceOwner(
    { apiVersion, kind, name, uid }: Cached<OwnerReference>,
    node: GraphNode,
  ): void {
    const owner = graph.get(uid);
    if (owner?.namespace === undefined || owner.namespace === node.namespace) return;
    const { namespace = '' } = node;
    const which = `[${apiVersion}/${kind}, namespace: ${namespace}, name: ${name}, uid: ${uid}]`;
    const metadata = { name: node.name, namespace: node.namespace, uid: node.uid };
    events.event(
      { apiVersion: node.type.apiVersion, kind: node.type.kind, metadata },
      'Warning',
      'OwnerRefInvalidNamespace',
      `ownerRef ${which} does not exist in namespace "${namespace}"`,
    );
  }

  /**
   * Whether the initial lists are still in progress. During that time, an owner that is missing from the
   * graph has probably just not been listed yet. Returns false after a timeout, so that such owners are
   * looked up in the API server.
   */
  function isStillListing(): boolean {
    return !monitors.hasSynced() && clock.monotonic() - startMs < LISTING_TIMEOUT_MS;
  }

  async function collect(node: GraphNode): Promise<void> {
    if (await deleteCached(node)) return;
    const live = await getLive(node);
    if (live === undefined || live.metadata.deletionTimestamp !== undefined) return;
    const verdicts = new Map<string, OwnerVerdict>();
    for (const owner of live.metadata.ownerReferences ?? []) {
      verdicts.set(owner.uid, await judge(owner, live.metadata.namespace));
    }
    const finalizers = live.metadata.finalizers ?? [];
    const plan = planCollection(verdicts, graph.dependentsOf(node.uid), {
      orphan: finalizers.includes(ORPHAN),
      foreground: finalizers.includes(FOREGROUND),
    });
    await carryOut(node.type, live, plan, verdicts);
  }

  /**
   * Deletes an object based on its cached copy, without a live read, if all its owners are known to be gone.
   * Returns whether it was deleted. The deletion fails if the cached copy is outdated (GC-2).
   */
  async function deleteCached(node: GraphNode): Promise<boolean> {
    const cached = monitors.cached(node);
    if (cached?.metadata.uid !== node.uid || cached.metadata.deletionTimestamp !== undefined) return false;
    const { ownerReferences: owners = [], finalizers = [], namespace } = cached.metadata;
    if (owners.length === 0 || finalizers.length > 0) return false;
    if (!owners.every((owner) => absent.has(owner, namespace))) return false;
    const deletion = deleteSeen(client, node.type, cached, { propagationPolicy: 'Background' });
    return (await deletion.catch(ignoring('Conflict'))) === true;
  }

  async function carryOut(
    type: ResourceType,
    live: KubeObject,
    plan: Collection,
    verdicts: ReadonlyMap<string, OwnerVerdict>,
  ): Promise<void> {
    if (plan.type === 'keep') return;
    if (plan.type === 'drop-owners') {
      const left = (live.metadata.ownerReferences ?? []).filter(({ uid }) => !plan.uids.includes(uid));
      await writeOwners(type, live, left);
      return;
    }
    assert([...verdicts.values()].every((verdict) => verdict !== 'solid') && verdicts.size > 0, 'GC-2');
    let seen = live;
    if (plan.unblockOwners) {
      const freed = (live.metadata.ownerReferences ?? []).map((owner) => ({
        ...owner,
        blockOwnerDeletion: false,
      }));
      const written = await writeOwners(type, live, freed);
      if (written === undefined) return;
      seen = written;
    }
    await deleteSeen(client, type, seen, { propagationPolicy: plan.policy });
  }

  /**
   * Reads the owner's state from the API server. The graph may be stale, so a deletion must not be based on
   * the graph alone.
   */
  async function judge(owner: Cached<OwnerReference>, namespace: string | undefined): Promise<OwnerVerdict> {
    if (absent.has(owner, namespace)) return 'absent';
    const { group } = parseGroupVersion(owner.apiVersion);
    const type = served.find((candidate) => candidate.group === group && candidate.kind === owner.kind);
    if (type === undefined) {
      // The owner's kind is no longer served after its CustomResourceDefinition has been deleted. The objects
      // are removed before the kind is, so treat the owner as absent if the collector saw its deletion.
      if (graph.wasDeleted(owner.uid)) return 'absent';
      // Throw, so that the dependent is not deleted and is checked again later.
      throw new Error(`owner of unknown kind ${owner.kind} in ${owner.apiVersion}`);
    }
    // Treat the owner as existing, so that a cluster-scoped object with a namespaced owner is never
    // collected. Such a reference is invalid, because the owner's namespace is unknown.
    if (type.namespaced && namespace === undefined) return 'solid';
    const found = await ifExists(() =>
      client.get(type, { name: owner.name, namespace: type.namespaced ? namespace : undefined }),
    );
    if (found === undefined || found.metadata.uid !== owner.uid) {
      absent.add(owner, namespace);
      return 'absent';
    }
    const { deletionTimestamp, finalizers = [] } = found.metadata;
    return deletionTimestamp !== undefined && finalizers.includes(FOREGROUND) ? 'waiting' : 'solid';
  }

  /**
   * Runs the request, and returns undefined if the object does not exist. Throws if the API version is no
   * longer served, because the object may still exist (GC-2).
   */
  async function ifExists<T>(request: () => Promise<T>): Promise<T | undefined> {
    try {
      return await request();
    } catch (error) {
      if (isNotServed(error)) enqueue(DISCOVERY, DISCOVERY_DELAY_MS);
      else if (isStatus(error, 'NotFound')) return undefined;
      throw error;
    }
  }

  /** Completes a foreground deletion by removing the owner's finalizer once no dependent blocks it. */
  async function finishForeground(node: GraphNode): Promise<Result> {
    if (!monitors.hasSynced()) return { requeueAfterMs: SYNC_RETRY_MS };
    const waitingFor = blockers(node, graph.dependentsOf(node.uid));
    if (waitingFor.length === 0) await removeFinalizer(node, FOREGROUND);
    else for (const { uid, state } of waitingFor) if (state === 'live') enqueue(uid);
    return restAfter(waitingFor.length);
  }

  /**
   * Handles a deletion with the `Orphan` policy. Removes the owner from the `ownerReferences` of its
   * dependents, and then lets the owner be deleted.
   */
  async function removeFromDependents(node: GraphNode): Promise<Result> {
    if (!monitors.hasSynced()) return { requeueAfterMs: SYNC_RETRY_MS };
    await allOrThrow(
      graph.dependentsOf(node.uid).map(async (dependent) => {
        const live = await getLive(dependent);
        const owners = live?.metadata.ownerReferences ?? [];
        if (live === undefined || !owners.some(({ uid }) => uid === node.uid)) return;
        await writeOwners(
          dependent.type,
          live,
          owners.filter(({ uid }) => uid !== node.uid),
        );
      }),
    );
    await removeFinalizer(node, ORPHAN);
    return done;
  }

  async function removeFinalizer(node: GraphNode, finalizer: string): Promise<void> {
    const live = await getLive(node);
    if (live === undefined) return;
    const finalizers = (live.metadata.finalizers ?? []).filter((name) => name !== finalizer);
    await ifExists(() => patchSeen(client, node.type, live, { metadata: { finalizers } }));
  }

  /**
   * Reads the object from the API server. Returns undefined if it is gone, or if another object now has its
   * name.
   */
  async function getLive(node: GraphNode): Promise<KubeObject | undefined> {
    const live = await ifExists(() => client.get(node.type, node));
    if (live?.metadata.uid === node.uid) return live;
    // Update the graph immediately, without waiting for the watch event.
    for (const uid of graph.remove(node.uid)) enqueue(uid);
    return undefined;
  }

  function writeOwners(
    type: ResourceType,
    live: KubeObject,
    ownerReferences: readonly OwnerReference[],
  ): Promise<KubeObject | undefined> {
    return ifExists(() => patchSeen(client, type, live, { metadata: { ownerReferences } }));
  }
}

/** Whether the reference matches the kind, name and namespace of the object that has its uid. */
function isValidReference(
  { apiVersion, kind, name }: Cached<OwnerReference>,
  dependent: GraphNode,
  owner: GraphNode | undefined,
): boolean {
  if (owner === undefined) return true;
  return (
    owner.name === name &&
    owner.type.kind === kind &&
    owner.type.group === parseGroupVersion(apiVersion).group &&
    (owner.namespace === undefined || owner.namespace === dependent.namespace)
  );
}
