/** Why a workload does not have all its pods new and available. Pure. */
import type { DaemonSet, Deployment, ReplicaSet, StatefulSet } from '@kubelab/api';
import { conditionOf } from '../objects.ts';
import {
  address,
  because,
  eventText,
  type Explanation,
  type Facts,
  kubectl,
  said,
  through,
  title,
} from './facts.ts';

/** The fields of all four kinds. */
export interface Workload {
  readonly metadata: Deployment['metadata'];
  readonly spec: Partial<Deployment['spec'] & StatefulSet['spec']>;
  readonly status?: Partial<Deployment['status'] & DaemonSet['status'] & ReplicaSet['status']>;
}

export const WORKLOADS = new Set(['Deployment', 'ReplicaSet', 'StatefulSet', 'DaemonSet']);

/** The numbers of a workload's pods, and whether they are as wanted. */
export function progressOf(kind: string, { metadata, spec, status = {} }: Workload) {
  const wanted = status.desiredNumberScheduled ?? spec.replicas ?? 0;
  const present = status.currentNumberScheduled ?? status.replicas ?? 0;
  const updated =
    kind === 'ReplicaSet' ? present : (status.updatedNumberScheduled ?? status.updatedReplicas ?? 0);
  const available = status.numberAvailable ?? status.availableReplicas ?? 0;
  const isSeen = (status.observedGeneration ?? 0) >= (metadata.generation ?? 0);
  const isComplete = isSeen && [present, updated, available].every((count) => count === wanted);
  return { wanted, present, updated, available, isSeen, isComplete };
}

/** `pod` explains the workload's newest pod that is not ready. */
export function whyRollout(facts: Facts, workload: Workload, pod?: Explanation): Explanation | undefined {
  const { wanted, present, updated, available, isSeen, isComplete } = progressOf(
    facts.subject.kind,
    workload,
  );
  if (isComplete) return undefined;
  const counts = `pods: ${wanted} wanted, ${present} present, ${updated} up to date, ${available} available`;
  const { paused, updateStrategy } = workload.spec;
  if (paused === true && updated < wanted) {
    const next = `Go on with ${kubectl(facts, 'rollout', 'resume', address(facts))}.`;
    return because('paused', `The rollout of ${title(facts)} is paused.`, [counts], next);
  }
  // A Deployment copies this condition from its ReplicaSet. The other kinds only have an event.
  const failure = conditionOf(workload, 'ReplicaFailure');
  const event = present < wanted && facts.events[0]?.reason === 'FailedCreate' ? facts.events[0] : undefined;
  if (failure?.status === 'True' || event !== undefined) {
    const refusal =
      failure === undefined ? eventText(event) : said('condition ReplicaFailure', failure.message);
    const next = "Change the pods' template, or the quota, policy or account that the message names.";
    return because('refused', `The API server refuses the pods of ${title(facts)}.`, [counts, refusal], next);
  }
  if (pod !== undefined) return through(`${title(facts)} waits for a pod.`, pod, counts);
  if (!isSeen) {
    const answer = `No controller has seen the last change of ${title(facts)} yet.`;
    return because(
      'controller',
      answer,
      [counts],
      '`kubelab status` shows whether a controller manager runs.',
    );
  }
  const partition = updateStrategy?.rollingUpdate?.partition ?? 0;
  if (updated < present && (updateStrategy?.type === 'OnDelete' || partition > 0)) {
    const answer = `The update strategy of ${title(facts)} leaves old pods as they are.`;
    const next = partition > 0 ? `Lower \`partition\`, which is ${partition}.` : 'Delete the old pods.';
    return because('strategy', answer, [counts], next);
  }
  const answer = `The rollout of ${title(facts)} is under way, and no pod is in trouble.`;
  return because('starting', answer, [counts], 'Wait.');
}
