import {
  type Deployment,
  hashOf,
  newControllerRef,
  type NewObject,
  Deployment as DeploymentType,
  type PodTemplateSpec,
  type ReplicaSet,
  semanticEqual,
} from '@kubelab/api';
import { byCreation, type Cached, copyOf, revisionName } from '../shared/objects.ts';
import {
  POD_TEMPLATE_HASH,
  REVISION,
  REVISION_HISTORY,
  type CachedSet,
  type SetDraft,
  sizeAnnotations,
} from './draft.ts';
import type { CachedDeployment } from './limits.ts';

/** Annotations that apply only to the Deployment and are not copied to its ReplicaSets. */
const NOT_INHERITED = new Set([
  'kubectl.kubernetes.io/last-applied-configuration',
  'scheduling.k8s.io/workload-name',
  'scheduling.k8s.io/group-template-name',
  'scheduling.k8s.io/parent-compositepodgroup',
  'deprecated.deployment.rollback.to',
  REVISION,
  REVISION_HISTORY,
  'deployment.kubernetes.io/desired-replicas',
  'deployment.kubernetes.io/max-replicas',
]);

interface Revised {
  readonly metadata: Cached<ReplicaSet['metadata']>;
}

/**
 * Parses the revision annotation as a bigint, because upstream uses 64 bits and users may set revisions above
 * `Number.MAX_SAFE_INTEGER`.
 */
export function revisionOf(object: Revised): bigint {
  const revision = object.metadata.annotations?.[REVISION] ?? '';
  return /^\d{1,19}$/.test(revision) ? BigInt(revision) : 0n;
}

export function byRevision(a: Revised, b: Revised): number {
  return Number(BigInt.asIntN(64, revisionOf(a) - revisionOf(b)));
}

function nextRevision(sets: readonly CachedSet[]): bigint {
  return (
    sets.map(revisionOf).reduce((highest, revision) => (revision > highest ? revision : highest), 0n) + 1n
  );
}

/** Returns the ReplicaSet with the Deployment's current template. If several match, returns the oldest. */
export function findNewSet(deployment: CachedDeployment, sets: readonly CachedSet[]): CachedSet | undefined {
  return sets.toSorted(byCreation).find((set) => hasTemplate(set, deployment.spec.template));
}

export function hasTemplate(set: CachedSet, template: Cached<PodTemplateSpec>): boolean {
  return semanticEqual(withoutHash(set.spec.template), withoutHash(template));
}

function withoutHash(template: Cached<PodTemplateSpec> | undefined): unknown {
  if (template?.metadata?.labels?.[POD_TEMPLATE_HASH] === undefined) return template;
  const { [POD_TEMPLATE_HASH]: _, ...labels } = template.metadata.labels;
  return { ...template, metadata: { ...template.metadata, labels } };
}

/**
 * Copies the Deployment's annotations to the new ReplicaSet, and gives that ReplicaSet the highest revision
 * number. If a rollback reuses an old ReplicaSet, the revision numbers that it had before are recorded in an
 * annotation.
 */
export function syncRevision(
  draft: SetDraft,
  deployment: CachedDeployment,
  oldSets: readonly CachedSet[],
): void {
  const revision = nextRevision(oldSets);
  const before = revisionOf(draft.set);
  Object.assign(draft.annotations, inheritedAnnotations(deployment));
  if (before < revision) {
    draft.annotations[REVISION] = String(revision);
    if (before > 0) {
      const history = (draft.annotations[REVISION_HISTORY] ?? '').split(',').filter((entry) => entry !== '');
      draft.annotations[REVISION_HISTORY] = [...history, before].join(',');
    }
  }
  draft.minReadySeconds = deployment.spec.minReadySeconds ?? 0;
}

function inheritedAnnotations(deployment: CachedDeployment): Record<string, string> {
  return Object.fromEntries(
    Object.entries(deployment.metadata.annotations ?? {}).filter(([key]) => !NOT_INHERITED.has(key)),
  );
}

/**
 * Builds the ReplicaSet for a new template. Its name is derived from the template hash, so that it cannot be
 * created twice.
 */
export function newReplicaSet(
  deployment: CachedDeployment,
  oldSets: readonly CachedSet[],
  replicas: number,
): NewObject<ReplicaSet> & { metadata: { name: string } } {
  const template = copyOf<Deployment['spec']['template']>(deployment.spec.template);
  const hash = hashOf(deployment.spec.template, deployment.status?.collisionCount);
  const labels = { ...template.metadata?.labels, [POD_TEMPLATE_HASH]: hash };
  const selector = copyOf<Deployment['spec']['selector']>(deployment.spec.selector);
  const minReadySeconds = deployment.spec.minReadySeconds ?? 0;
  return {
    metadata: {
      name: revisionName(deployment.metadata.name, hash),
      namespace: deployment.metadata.namespace,
      labels,
      annotations: {
        ...inheritedAnnotations(deployment),
        ...sizeAnnotations(deployment),
        [REVISION]: String(nextRevision(oldSets)),
      },
      ownerReferences: [newControllerRef(deployment, DeploymentType)],
    },
    spec: {
      replicas,
      ...(minReadySeconds === 0 ? {} : { minReadySeconds }),
      selector: { ...selector, matchLabels: { ...selector.matchLabels, [POD_TEMPLATE_HASH]: hash } },
      template: { ...template, metadata: { ...template.metadata, labels } },
    },
  };
}

/** Returns the scaled-down ReplicaSets that exceed `revisionHistoryLimit`, oldest revision first. */
export function setsToForget(deployment: CachedDeployment, oldSets: readonly CachedSet[]): CachedSet[] {
  const limit = deployment.spec.revisionHistoryLimit;
  if (limit === undefined || limit === 2 ** 31 - 1) return [];
  const alive = oldSets.filter((set) => set.metadata.deletionTimestamp === undefined);
  const surplus = alive.length - limit;
  if (surplus <= 0) return [];
  return alive
    .toSorted((a, b) => byRevision(a, b) || byCreation(a, b))
    .slice(0, surplus)
    .filter(isFinished);
}

function isFinished(set: CachedSet): boolean {
  return (
    (set.status?.replicas ?? 0) === 0 &&
    (set.spec.replicas ?? 1) === 0 &&
    (set.metadata.generation ?? 0) <= (set.status?.observedGeneration ?? 0)
  );
}
