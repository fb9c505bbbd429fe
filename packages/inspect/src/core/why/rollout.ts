/**
 * Explains why the pods of a Deployment, ReplicaSet, ReplicationController, StatefulSet or DaemonSet are not
 * all up to date and available.
 */
import type { DaemonSet, Deployment, Node, Pod, ReplicaSet, StatefulSet } from '@kubelab/api';
import { isNodeDnsDeployment } from '@kubelab/api/cluster-dns';
import { getCondition } from '@kubelab/api/conditions';
import { nodeAffinityMatches } from '@kubelab/api/node-affinity';
import { isPodActive, isTerminating } from '@kubelab/api/pods';
import { gatherRejected, type Rejected, whyRejected } from './admission.ts';
import { advise, change } from './changes.ts';
import {
  address,
  type AnyObject,
  because,
  CHECK_CONTROLLER,
  conditionText,
  eventText,
  type Explanation,
  healthy,
  kubectl,
  nameOf,
  patch,
  some,
  through,
  title,
  waitThen,
} from './facts.ts';
import { CLAIMS, NODES, PODS, REPLICA_SETS } from './kinds.ts';
import { inTrouble, lastRestarted, lossWarning, oldest, ownedBy, selecting } from './pods.ts';
import type { Known, Lookup, Rules } from './rules.ts';
import { conflictingLabels, selectorStep } from './scheduling.ts';
import { type Autoscaled, autoscalerAtZero, canScaleUp, whyScaledToZero } from './workloads.ts';

/** The combined fields of all five workload kinds. */
interface Workload extends AnyObject {
  readonly spec: Partial<Deployment['spec'] & StatefulSet['spec']>;
  readonly status?: Partial<
    Deployment['status'] & DaemonSet['status'] & ReplicaSet['status'] & StatefulSet['status']
  >;
}

interface Related extends Rejected, Autoscaled {
  /** The pods that are neither terminating nor finished. */
  active: readonly Pod[];
  /** The cluster's nodes. They are only fetched for a DaemonSet whose desired number of pods is zero. */
  nodes: readonly Node[];
}

export const rolloutRules: Rules<Workload, Related> = {
  needsController: true,
  async gather(workload, look) {
    const { kind } = look.subject;
    const { selector, template } = workload.spec;
    // A ReplicationController's selector is a plain label map, not a LabelSelector. Its pods are therefore
    // found by owner reference only.
    const query = kind === 'ReplicationController' ? {} : selecting(selector);
    const owners =
      kind === 'Deployment' ? (await look.list(REPLICA_SETS, query)).filter(ownedBy(workload)) : [workload];
    const pods = (await look.list<Pod>(PODS, query)).filter(ownedBy(...owners));
    const active = pods.filter(isPodActive);
    const { isComplete, wanted } = progressOf(kind, workload);
    // Evicted pods remain in the API after they have been replaced, so ignore them once enough pods are
    // active. Do not ignore them for a StatefulSet or DaemonSet, which cannot replace such a pod until it has
    // been deleted.
    const relevant = isComplete
      ? active
      : pods.filter(
          (pod) =>
            isPodActive(pod) ||
            isTerminating(pod) ||
            /^(Stateful|Daemon)Set$/.test(kind) ||
            active.length < wanted,
        );
    const sample = isComplete && look.isLive ? oldest(active)?.metadata.name : undefined;
    const pod = await look.about(PODS, inTrouble(relevant) ?? lastRestarted(active) ?? sample);
    return {
      active,
      autoscaler: workload.spec.replicas === 0 ? await autoscalerAtZero(look) : undefined,
      awaited:
        pod ??
        (isComplete ? undefined : await look.about(CLAIMS, await terminatingClaim(workload, pods, look))),
      nodes:
        kind === 'DaemonSet' && wanted === 0 && template !== undefined
          ? await look.cluster.list<Node>(NODES)
          : [],
      ...(await gatherRejected(rejectionOf(workload, look.events)?.message, look)),
    };
  },
  explain(facts, awaited, notes = []) {
    const { object: workload, subject } = facts;
    const { wanted, present, updated, available, isSeen, isComplete } = progressOf(subject.kind, workload);
    const counts = `pods: ${wanted} wanted, ${present} present, ${updated} up to date, ${available} available`;
    const { paused, minReadySeconds = 0 } = workload.spec;
    const progressing = getCondition(workload.status?.conditions, 'Progressing');
    // In a StatefulSet, Progressing=False means that an update is complete.
    const isStuck = subject.kind === 'Deployment' && progressing?.status === 'False';
    const deadline = isStuck ? conditionText(progressing) : undefined;
    if (paused === true && updated < Math.max(wanted, present)) {
      const resume = change('resume-rollout', kubectl(facts, 'rollout', 'resume', address(facts)));
      // A rollout is often paused because its new pods fail.
      const next =
        awaited === undefined
          ? advise`If the new template is complete, resume it with ${resume}.`
          : advise`Solve its pod's problem before you resume it. ${awaited}`;
      return because('paused', `The rollout of ${title(facts)} is paused.`, [counts, awaited?.answer], next);
    }
    if (awaited !== undefined && facts.awaited?.subject.kind !== 'Pod')
      return through(
        `${title(facts)} cannot create a pod while its claim is being deleted.`,
        awaited,
        counts,
      );
    const rejection = isComplete ? undefined : rejectionOf(workload, facts.events);
    if (rejection !== undefined && (subject.kind === 'Deployment' || present < wanted))
      return whyRejected(facts, 'pods', rejection.message, counts, rejection.text);
    const waits = isComplete ? 'is available, but one of its pods has a problem' : 'is waiting for a pod';
    if (awaited !== undefined) return through(`${title(facts)} ${waits}.`, awaited, counts, deadline);
    if (!isSeen) {
      const observed = workload.status?.observedGeneration ?? 'not set';
      const generations = `generation ${workload.metadata.generation}, observedGeneration ${observed}`;
      return because(
        'controller',
        `No controller has processed the last change of ${title(facts)} yet.`,
        [counts, generations],
        CHECK_CONTROLLER,
      );
    }
    if (subject.kind === 'DaemonSet' && wanted === 0) return whyNoNodes(facts, counts);
    // The DNS servers on the nodes have no ReplicaSet, so the Deployment owns no pods.
    const isNodeDns = subject.kind === 'Deployment' && isNodeDnsDeployment(workload as Deployment);
    if (isNodeDns && updated < present) {
      const next = `Read their log with ${kubectl(facts, 'logs', '-l', 'k8s-app=kube-dns')}.`;
      return because('controller', 'Some DNS servers have not restarted yet.', [counts], next);
    }
    if (isComplete && facts.autoscaler !== undefined && !canScaleUp(facts.autoscaler))
      return whyScaledToZero(facts);
    if (isComplete && (isNodeDns || (facts.active?.length ?? wanted) >= wanted)) {
      const by = facts.autoscaler ? ` by HorizontalPodAutoscaler ${nameOf(facts.autoscaler)}` : '';
      const state =
        wanted === 0
          ? `is scaled to 0 replicas${by}`
          : `is healthy: ${available} of ${wanted} pods are up to date and available`;
      const pause =
        paused === true ? ' It is paused, so changes to its template will not be rolled out.' : '';
      const restart = notes.some(({ cause }) => cause === 'restart') ? ' A pod restarted recently.' : '';
      const clear = healthy(
        `${title(facts)} ${state}.${restart}${pause}`,
        "its replica counts and conditions, its pods' readiness and restarts, and the controller manager; not its network traffic",
      );
      return { ...clear, notes };
    }
    const kept = updated < present ? whyOldPodsStay(facts, counts) : undefined;
    if (kept !== undefined) return kept;
    const delay =
      minReadySeconds > 0
        ? ` A pod counts as available after it has been ready for ${minReadySeconds} s.`
        : '';
    const evidence = [counts, deadline, eventText(facts.events.find(({ type }) => type === 'Warning'))];
    const next = waitThen(
      "`kubelab logs controller-manager-1` shows the controller's errors.",
      'the counts do not change',
    );
    return because('starting', `The rollout of ${title(facts)} has not finished.${delay}`, evidence, next);
  },
};

/** Returns a workload's pod counts, and whether they match the desired state. */
function progressOf(kind: string, { metadata, spec, status = {} }: Workload) {
  const wanted = status.desiredNumberScheduled ?? spec.replicas ?? 0;
  const present = status.currentNumberScheduled ?? status.replicas ?? 0;
  const updated = kind.startsWith('Replica')
    ? present
    : (status.updatedNumberScheduled ?? status.updatedReplicas ?? 0);
  const available = status.numberAvailable ?? status.availableReplicas ?? 0;
  const isSeen = (status.observedGeneration ?? 0) >= (metadata.generation ?? 0);
  const isComplete = isSeen && [present, updated, available].every((count) => count === wanted);
  return { wanted, present, updated, available, isSeen, isComplete };
}

/**
 * Returns the error that prevents the workload from creating pods, if any. A Deployment copies the
 * ReplicaFailure condition from its ReplicaSet, but StatefulSets and DaemonSets only report an event.
 */
function rejectionOf(workload: Workload, events: Lookup['events']) {
  const failure = getCondition(workload.status?.conditions, 'ReplicaFailure');
  if (failure?.status === 'True') return { message: failure.message ?? '', text: conditionText(failure) };
  const [newest] = events;
  const isFailure = newest?.reason === 'FailedCreate' || newest?.reason === 'ReplicaSetCreateError';
  return isFailure ? { message: newest.message ?? '', text: eventText(newest) } : undefined;
}

/**
 * Returns the name of a terminating PersistentVolumeClaim that blocks the creation of one of the
 * StatefulSet's pods.
 */
async function terminatingClaim(
  { metadata, spec }: Workload,
  pods: readonly Pod[],
  look: Lookup,
): Promise<string | undefined> {
  const { volumeClaimTemplates = [], replicas = 1, ordinals } = spec;
  if (volumeClaimTemplates.length === 0) return undefined;
  const podNames = new Set(pods.map(nameOf));
  const isNeeded = (claim: string) => {
    const ordinal = claim.slice(claim.lastIndexOf('-') + 1);
    const [pod, index] = [`${metadata.name}-${ordinal}`, Number(ordinal) - (ordinals?.start ?? 0)];
    return (
      index >= 0 &&
      index < replicas &&
      !podNames.has(pod) &&
      volumeClaimTemplates.some((each) => claim === `${each.metadata?.name}-${pod}`)
    );
  };
  return (await look.list(CLAIMS)).filter(isTerminating).map(nameOf).find(isNeeded);
}

const PLATFORM_LABEL = /^(beta\.)?kubernetes\.io\/(os|arch)=/;

function whyNoNodes(facts: Known<Workload, Related>, counts: string): Explanation {
  const { nodes = [] } = facts;
  const spec = facts.object.spec.template?.spec ?? { containers: [] };
  const selected = nodes.filter((node) => nodeAffinityMatches({ spec }, node));
  const without = `${title(facts)} has no pods because`;
  if (nodes.length === 0)
    return because(
      'no-nodes',
      `${without} the cluster has no nodes.`,
      [counts],
      'Add a node with `kubelab up --nodes 1`.',
    );
  if (selected.length === 0) {
    const answer = `${without} no node matches its nodeSelector or node affinity.`;
    const found = because('no-nodes', answer, [counts], selectorStep(spec, nodes));
    // Charts include DaemonSets for hardware and operating systems that a cluster may not have.
    const isMistake = conflictingLabels(spec, nodes).some((label) => !PLATFORM_LABEL.test(label));
    return isMistake ? found : { ...found, weight: 'note' };
  }
  const taints = new Set(
    selected.flatMap((node) => node.spec?.taints ?? []).map(({ key, effect }) => `${key}:${effect}`),
  );
  if (taints.size === 0)
    return because(
      'no-nodes',
      `${without} its template does not allow any node.`,
      [counts],
      'Check `nodeName` in its template.',
    );
  const next = 'Add tolerations for these taints to its template, or remove the taints.';
  return because(
    'no-nodes',
    `${without} it does not tolerate the taints of the nodes that it selects.`,
    [counts, `taints: ${some([...taints])}`],
    next,
  );
}

function whyOldPodsStay(facts: Known<Workload, Related>, counts: string): Explanation | undefined {
  const { spec, status, metadata } = facts.object;
  const partition = spec.updateStrategy?.rollingUpdate?.partition ?? 0;
  const answer = `The update strategy of ${title(facts)} does not replace its old pods.`;
  if (partition > 0) {
    const command = patch(facts, { spec: { updateStrategy: { rollingUpdate: { partition: 0 } } } });
    const next = advise`To update all pods, lower \`partition\` with ${change('lower-partition', command)}.`;
    return because('strategy', answer, [counts, `partition: ${partition}`], next);
  }
  if (spec.updateStrategy?.type !== 'OnDelete') return undefined;
  const [label, current] =
    status?.updateRevision === undefined
      ? ['pod-template-generation', metadata.annotations?.['deprecated.daemonset.template.generation']]
      : ['controller-revision-hash', status.updateRevision];
  const old = facts.active?.find((pod) => pod.metadata.labels?.[label] !== current);
  const first = old && change('replace-pod', kubectl(facts, 'delete', 'pod', nameOf(old)), lossWarning(old));
  return because(
    'strategy',
    answer,
    [counts, 'updateStrategy: OnDelete'],
    advise`Delete the old pods one at a time${first && ', starting with '}${first}.`,
  );
}
