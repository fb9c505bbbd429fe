/**
 * Revisions of a pod template, stored as ControllerRevisions. StatefulSets and DaemonSets use them for
 * rollouts and rollbacks.
 * Invariants
 *   HIST-1  a revision is found by its template, never by its hash, so that pods are only replaced if the
 *           template changes
 */
import {
  canonicalJson,
  ControllerRevision,
  DaemonSet,
  hashOf,
  labelSelectorMatcher,
  newControllerRef,
  type NewObject,
  type PodTemplateSpec,
  type ResourceType,
  semanticEqual,
  type StatefulSet,
} from '@kubelab/api';
import type { ControllerDeps, KubeClient } from '@kubelab/client';
import { compareText } from '@kubelab/component-base/text';
import { claimer } from './claim.ts';
import { type Cached, copyOf, revisionName } from './objects.ts';
import { allOrThrow } from './slow-start.ts';
import { type Enqueue, onOwned } from './watching.ts';
import { deleteSeen, ifFree, isNamespaceTerminating } from './writes.ts';

export type CachedRevision = Cached<ControllerRevision>;

type Owner = StatefulSet | DaemonSet;

const HISTORY_DEFAULT = 10;
/** The hash labels of StatefulSet revisions and DaemonSet revisions, respectively. */
const HASH = 'controller.kubernetes.io/hash';
const DAEMON_HASH = 'controller-revision-hash';

/** The owner of the revisions, with its current template. */
export interface HistoryOwner {
  readonly owner: Cached<Owner>;
  readonly type: ResourceType;
  /** Whether any pod of the owner was created from the revision. */
  readonly hasPods: (revision: CachedRevision) => boolean;
}

export interface HistoryPlan {
  /** The revision of the current template, if it exists. */
  readonly found?: CachedRevision;
  /** The revision to create if none was found. */
  readonly create?: NewObject<ControllerRevision> & { metadata: { name: string } };
  /** The new revision number, after a rollback to an older revision. */
  readonly renumber?: number;
}

/** Returns helpers that manage the ControllerRevisions of one owner kind. */
export function revisionHistory<O extends Owner>(
  { client, informers }: ControllerDeps,
  type: ResourceType<O>,
) {
  const revisions = informers.of(ControllerRevision);
  const owners = informers.of(type);
  const claim = claimer({ client, informers }, type, ControllerRevision);
  return { watch: (enqueue: Enqueue) => onOwned(revisions, owners, type, enqueue, selects), sync, truncate };

  /**
   * Returns the owner's ControllerRevisions (`own`) and the one for its current template (`present`).
   * `present` may be undefined if the owner or its namespace is being deleted.
   *
   * HIST-1: orphaned revisions are adopted first, so that a recreated owner finds the revision that its
   * adopted pods use.
   */
  async function sync(
    owner: Cached<Owner>,
    hasPods: HistoryOwner['hasPods'],
  ): Promise<{ readonly own: readonly CachedRevision[]; readonly present: CachedRevision | undefined }> {
    const own = await claim(owner, (revision) => selects(owner, revision));
    const plan = planHistory({ owner, type, hasPods }, own);
    if (owner.metadata.deletionTimestamp !== undefined) return { own, present: plan.found };
    return { own, present: await carryOutHistory(client, plan) };
  }

  /**
   * Deletes the oldest unused ControllerRevisions that exceed the owner's history limit. A revision is unused
   * if no pod or rollout needs it.
   */
  async function truncate(
    owner: Cached<Owner>,
    own: readonly CachedRevision[],
    isInUse: (revision: CachedRevision) => boolean,
  ): Promise<void> {
    const unused = own.filter((revision) => !isInUse(revision)).toSorted(byRevision);
    // A DaemonSet's limit counts all revisions but the current one, even those that still have pods.
    const count = type.kind === DaemonSet.kind ? own.length - 1 : unused.length;
    const surplus = Math.max(0, count - (owner.spec.revisionHistoryLimit ?? HISTORY_DEFAULT));
    await allOrThrow(unused.slice(0, surplus).map((each) => deleteSeen(client, ControllerRevision, each)));
  }
}

function selects(owner: Cached<Owner>, revision: CachedRevision): boolean {
  return labelSelectorMatcher(owner.spec.selector).matches(revision.metadata.labels);
}

function byRevision(a: CachedRevision, b: CachedRevision): number {
  return a.revision - b.revision || compareText(a.metadata.name, b.metadata.name);
}

export function planHistory(
  { owner, type, hasPods }: HistoryOwner,
  revisions: readonly CachedRevision[],
): HistoryPlan {
  const { template } = owner.spec;
  // Sort the keys as Go does, because clients such as `kubectl rollout undo` compare revisions and templates
  // byte by byte.
  const data = JSON.parse(
    canonicalJson({ spec: { template: { ...template, $patch: 'replace' } } }),
  ) as Record<string, unknown>;
  const sorted = revisions.toSorted(byRevision);
  const newest = sorted.at(-1);
  // HIST-1: if several revisions have this template, prefer the one that pods use. Choosing another revision
  // would replace the pods needlessly.
  const equal = sorted.filter((revision) => semanticEqual(revision.data, data));
  const found = equal.findLast(hasPods) ?? equal.at(-1);
  const next = (newest?.revision ?? 0) + 1;
  // Two revisions can have the same number if the first was not in the cache yet when the second was created.
  const isNewest = found === newest && found?.revision !== sorted.at(-2)?.revision;
  if (found !== undefined) return isNewest ? { found } : { found, renumber: next };
  const hash = hashOf(template, owner.status?.collisionCount);
  const { name, namespace, annotations } = owner.metadata;
  return {
    create: {
      metadata: {
        name: revisionName(name, hash),
        namespace,
        labels: { ...template.metadata?.labels, [type.kind === DaemonSet.kind ? DAEMON_HASH : HASH]: hash },
        // `kubectl rollout history` reads the change cause from these annotations.
        ...(annotations === undefined ? {} : { annotations: { ...annotations } }),
        ownerReferences: [newControllerRef(owner, type)],
      },
      data,
      revision: next,
    },
  };
}

/**
 * Creates or renumbers a ControllerRevision as planned, and returns the revision for the current template.
 * Duplicates are impossible, because a revision's name is derived from its content. Returns undefined if the
 * namespace is being deleted, since no rollout is needed there.
 */
async function carryOutHistory(client: KubeClient, plan: HistoryPlan): Promise<CachedRevision | undefined> {
  const { found, create, renumber } = plan;
  if (found !== undefined) {
    return renumber === undefined
      ? found
      : await client.update(ControllerRevision, { ...found, revision: renumber });
  }
  if (create === undefined) throw new Error('a history plan must either find or create a revision');
  try {
    const created = await ifFree(() => client.create(ControllerRevision, create));
    if (created !== undefined) return created;
  } catch (error) {
    if (isNamespaceTerminating(error)) return undefined;
    throw error;
  }
  const taken = await client.get(ControllerRevision, create.metadata);
  if (!semanticEqual(taken.data, create.data))
    throw new Error(`revision ${create.metadata.name} already exists with a different template`);
  return taken;
}

/** Returns the pod template that is stored in a revision. */
export function templateOf(revision: CachedRevision): PodTemplateSpec {
  const data = revision.data as
    | { spec?: { template?: Cached<PodTemplateSpec> & { $patch?: string } } }
    | undefined;
  const { $patch: _, ...template } = data?.spec?.template ?? { spec: { containers: [] } };
  return copyOf<PodTemplateSpec>(template);
}

/** Returns the revision's hash label, or its name if it has no such label. */
export function hashLabelOf(revision: CachedRevision): string {
  const { labels, name } = revision.metadata;
  return labels?.[DAEMON_HASH] ?? labels?.[HASH] ?? name;
}
