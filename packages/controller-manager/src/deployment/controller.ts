/**
 * Deployment controller — rolls out pod templates by means of ReplicaSets, one for each template.
 * Reads: deployments, replicasets, pods (cache).
 * Writes: replicasets, deployments/status (with the revision annotation).
 * Invariants
 *   DEP-1  one ReplicaSet per template: its name is the template's hash, so a repeated create
 *          cannot make a duplicate
 *   DEP-2  the ReplicaSets' sizes never add up to more than replicas + maxSurge, and scaling down never
 *          reduces the number of available pods below replicas - maxUnavailable
 */
import {
  controllerOf,
  Deployment,
  type DeploymentStatus,
  isStatus,
  labelSelectorMatcher,
  objectKey,
  Pod,
  ReplicaSet,
  semanticEqual,
} from '@kubelab/api';
import { isNodeDnsDeployment } from '@kubelab/api/cluster-dns';
import type { ControllerDeps, ControllerSpec, ObjectKey, ReconcileContext, Result } from '@kubelab/client';
import { done } from '@kubelab/client';
import { errorMessage } from '@kubelab/component-base';
import { claimer } from '../shared/claim.ts';
import { copyOf } from '../shared/objects.ts';
import { allOrThrow } from '../shared/slow-start.ts';
import { enqueueSelf, onOwned } from '../shared/watching.ts';
import { deleteSeen, isNamespaceTerminating } from '../shared/writes.ts';
import { REVISION, type CachedSet, type SetDraft } from './draft.ts';
import { isRolling, type CachedDeployment } from './limits.ts';
import { type DeploymentPlan, planDeployment } from './plan.ts';
import { hasTemplate } from './revision.ts';
import { progressing, reasons, withCondition } from './status.ts';

const WORKERS = 5;

export function deploymentController({ client, informers, events, clock }: ControllerDeps): ControllerSpec {
  const deployments = informers.of(Deployment);
  const sets = informers.of(ReplicaSet);
  const pods = informers.of(Pod);
  const claimSets = claimer({ client, informers }, Deployment, ReplicaSet);

  return {
    name: 'deployment',
    workers: WORKERS,
    watch(enqueue) {
      enqueueSelf(deployments, enqueue);
      onOwned(sets, deployments, Deployment, enqueue, (deployment, set) =>
        matcherOf(deployment).matches(set.metadata.labels),
      );
      // Only the Recreate strategy depends on individual pods, because it waits until the last old pod is
      // gone.
      pods.addHandler({
        onDelete: (pod) => {
          const set = sets.get(objectKey({ metadata: { ...pod.metadata, name: controllerOf(pod)?.name } }));
          const owner = set === undefined ? undefined : controllerOf(set);
          const deployment = deployments.get(objectKey({ metadata: { ...pod.metadata, name: owner?.name } }));
          if (deployment !== undefined && !isRolling(deployment)) enqueue(objectKey(deployment));
        },
      });
    },
    reconcile,
  };

  async function reconcile(key: ObjectKey, { log }: ReconcileContext): Promise<Result> {
    const deployment = deployments.get(key);
    if (deployment === undefined || isNodeDnsDeployment(deployment)) return done;
    const matcher = matcherOf(deployment);
    if (matcher.isEmpty) {
      const why = 'This deployment is selecting all pods. A non-empty selector is required.';
      events.event(deployment, 'Warning', 'SelectingAll', why);
      return done;
    }
    const view = {
      deployment,
      sets: await claimSets(deployment, (set) => matcher.matches(set.metadata.labels)),
      podsOf,
    };
    const plan = planDeployment(view, clock.now());
    if (plan.create !== undefined || plan.updates.length > 0) {
      log.info('plan', { create: plan.create?.metadata.name, update: plan.updates.map(sizeChange) });
    }
    if (plan.create !== undefined) await createSet(deployment, plan.create, plan);
    try {
      await allOrThrow(plan.updates.map((draft) => updateSet(deployment, draft)));
      await allOrThrow(plan.forget.map((set) => deleteSeen(client, ReplicaSet, set)));
    } catch (error) {
      // Update the Deployment's status even though a ReplicaSet write failed, because that error may keep
      // recurring. A conflict is the exception, since the next reconcile resolves it.
      if (!isStatus(error, 'Conflict')) await writeStatus(deployment, plan.status);
      throw error;
    }
    await writeStatus(deployment, plan.status, plan.revision);
    return plan.requeueAfterMs === undefined ? done : { requeueAfterMs: plan.requeueAfterMs };
  }

  function podsOf(set: CachedSet) {
    return pods.ownedBy(set.metadata.uid);
  }

  async function createSet(
    deployment: CachedDeployment,
    set: NonNullable<DeploymentPlan['create']>,
    plan: DeploymentPlan,
  ): Promise<void> {
    const { name } = set.metadata;
    try {
      await client.create(ReplicaSet, set);
      const size = set.spec.replicas ?? 0;
      if (size > 0)
        events.event(
          deployment,
          'Normal',
          'ScalingReplicaSet',
          `Scaled up replica set ${name} from 0 to ${size}`,
        );
    } catch (error) {
      if (isStatus(error, 'AlreadyExists')) return await resolveCollision(deployment, name);
      if (isNamespaceTerminating(error)) return;
      const message = `Failed to create new replica set "${name}": ${errorMessage(error)}`;
      events.event(deployment, 'Warning', reasons.createFailed, message);
      const failed = progressing('False', reasons.createFailed, message);
      const conditions = withCondition(plan.status.conditions ?? [], failed, clock.now());
      await client.updateStatus(Deployment, { ...deployment, status: { ...plan.status, conditions } });
      throw error;
    }
  }

  /**
   * Handles a ReplicaSet name that is already taken. Either the cache is stale and this ReplicaSet already
   * exists, or another template has the same hash. In the second case, `collisionCount` is incremented
   * (DEP-1).
   */
  async function resolveCollision(deployment: CachedDeployment, name: string): Promise<void> {
    const live = await client.get(ReplicaSet, { name, namespace: deployment.metadata.namespace });
    const isOurs = controllerOf(live)?.uid === deployment.metadata.uid;
    if (isOurs && hasTemplate(live, deployment.spec.template)) return;
    const collisionCount = (deployment.status?.collisionCount ?? 0) + 1;
    await client.updateStatus(Deployment, {
      ...deployment,
      status: { ...deployment.status, collisionCount },
    });
    throw new Error(
      `replica set name ${name} is already in use: retrying with collisionCount ${collisionCount}`,
    );
  }

  async function updateSet(deployment: CachedDeployment, draft: SetDraft): Promise<void> {
    const { set, replicas, minReadySeconds } = draft;
    const changed = copyOf<ReplicaSet>(set);
    changed.metadata.annotations = draft.annotations;
    changed.spec.replicas = replicas;
    if (minReadySeconds !== 0 || set.spec.minReadySeconds !== undefined)
      changed.spec.minReadySeconds = minReadySeconds;
    await client.update(ReplicaSet, changed);
    const before = set.spec.replicas ?? 1;
    if (before === replicas) return;
    const way = replicas > before ? 'up' : 'down';
    events.event(deployment, 'Normal', 'ScalingReplicaSet', `Scaled ${way} replica set ${sizeChange(draft)}`);
  }

  /**
   * Writes the status together with the revision annotation. Writing the annotation separately would
   * increment the Deployment's generation.
   */
  async function writeStatus(
    deployment: CachedDeployment,
    counted: DeploymentStatus,
    revision?: string,
  ): Promise<void> {
    const { annotations, generation = 0 } = deployment.metadata;
    const status = { ...counted, observedGeneration: generation };
    const isRevised = revision !== undefined && annotations?.[REVISION] !== revision;
    if (!isRevised && semanticEqual(deployment.status, status)) return;
    const metadata = {
      ...deployment.metadata,
      ...(isRevised && { annotations: { ...annotations, [REVISION]: revision } }),
    };
    await client.updateStatus(Deployment, { ...deployment, metadata, status });
  }
}

function matcherOf(deployment: CachedDeployment) {
  return labelSelectorMatcher(deployment.spec.selector);
}

function sizeChange({ set, replicas }: SetDraft): string {
  return `${set.metadata.name} from ${set.spec.replicas ?? 1} to ${replicas}`;
}
