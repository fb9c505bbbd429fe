/** When an object such as a Service selects no pods, finds the workload that should create them. */
import type { HorizontalPodAutoscaler, PodTemplateSpec } from '@kubelab/api';
import { getCondition } from '@kubelab/api/conditions';
import { controllerOf } from '@kubelab/api/owners';
import { advise, change } from './changes.ts';
import {
  type AnyObject,
  address,
  because,
  conditionText,
  type Explanation,
  type Facts,
  kubectl,
  through,
  title,
} from './facts.ts';
import { AUTOSCALERS, WORKLOADS } from './kinds.ts';
import { type Lookup, subjectOf } from './rules.ts';

interface Workload extends AnyObject {
  readonly spec?: {
    readonly replicas?: number;
    readonly template?: PodTemplateSpec;
    readonly jobTemplate?: Pick<Workload, 'spec'>;
  };
}

/**
 * Returns the facts about a workload whose pod template matches `isWanted`, preferring a workload that has a
 * problem.
 */
export async function workloadWith(
  isWanted: (template: PodTemplateSpec) => boolean,
  look: Lookup,
): Promise<Facts | undefined> {
  const isCandidate = (workload: Workload) => {
    const { template } = workload.spec?.jobTemplate?.spec ?? workload.spec ?? {};
    // Skip ReplicaSets and Jobs that another workload owns, because their templates may be outdated.
    const hasOwner = WORKLOADS.some(({ kind }) => kind === controllerOf(workload)?.kind);
    return template !== undefined && !hasOwner && isWanted(template);
  };
  const lists = WORKLOADS.map(async (kind) =>
    ((await look.optional(look.list<Workload>(kind))) ?? [])
      .filter(isCandidate)
      .map((each) => subjectOf(kind, each)),
  );
  const subjects = (await Promise.all(lists)).flat();
  return (await look.firstProblem(subjects)) ?? (subjects[0] && look.about(subjects[0], subjects[0].name));
}

/**
 * Builds an explanation that blames missing pods on the workload that should create them. `lack` is the
 * opening phrase of the explanation, and `problem` is the workload's own problem. Returns undefined unless
 * `facts.awaited` is a workload found by `workloadWith`.
 */
export function whyWorkloadLacksPods(
  { awaited }: Facts,
  lack: string,
  problem?: Explanation,
): Explanation | undefined {
  if (awaited?.object === undefined || awaited.subject.kind === 'Pod') return undefined;
  const answer = `${lack} because the pods of ${title(awaited)} are missing.`;
  if (problem !== undefined) return through(answer, problem);
  if ((awaited.object as Workload).spec?.replicas !== 0)
    return because(
      'workload',
      answer,
      [],
      `Check when it runs pods with ${kubectl(awaited, 'describe', address(awaited))}.`,
    );
  const found = whyScaledToZero(awaited);
  return { ...through(`${lack}.`, found), answer: `${lack} because ${found.answer}` };
}

export interface Autoscaled {
  /** The autoscaler that has scaled the workload to zero. */
  autoscaler: HorizontalPodAutoscaler | undefined;
}

export async function autoscalerAtZero(look: Lookup): Promise<HorizontalPodAutoscaler | undefined> {
  const { kind, name } = look.subject;
  return (await look.optional(look.list<HorizontalPodAutoscaler>(AUTOSCALERS)))?.find(
    ({ spec: { scaleTargetRef: target }, status }) =>
      target.kind === kind &&
      target.name === name &&
      getCondition(status?.conditions, 'ScaledToZero')?.status === 'True',
  );
}

export function canScaleUp({ status }: HorizontalPodAutoscaler): boolean {
  return getCondition(status?.conditions, 'ScalingActive')?.status !== 'False';
}

export function whyScaledToZero(facts: Facts & Partial<Autoscaled>): Explanation {
  const found =
    facts.autoscaler === undefined ? whyScaledByHand(facts) : whyAutoscaled(facts, facts.autoscaler);
  return { ...found, source: facts, culprit: facts.subject };
}

function whyAutoscaled(facts: Facts, autoscaler: HorizontalPodAutoscaler): Explanation {
  const { name } = autoscaler.metadata;
  const scaled = `${title(facts)} is scaled to 0 replicas by HorizontalPodAutoscaler ${name}`;
  if (canScaleUp(autoscaler)) {
    const next =
      "The autoscaler scales it up when its metrics rise. To keep a pod running, raise the autoscaler's `minReplicas`.";
    return because('workload', `${scaled}.`, [], next);
  }

  const evidence = [conditionText(getCondition(autoscaler.status?.conditions, 'ScalingActive'))];
  const next = 'Check the adapter that serves its metrics. At least one must be of type Object or External.';
  return because('metrics', `${scaled}, which has no metrics to scale it up again.`, evidence, next);
}

function whyScaledByHand(facts: Facts): Explanation {
  const owner = facts.object && controllerOf(facts.object);
  const scale = change('scale-up', kubectl(facts, 'scale', address(facts), '--replicas=1'));
  const next =
    owner === undefined
      ? advise`If it is meant to run, scale it up with ${scale}.`
      : `${owner.kind} ${owner.name} sets its replicas, so change that object if it is meant to run.`;
  return because('workload', `${title(facts)} is scaled to 0 replicas.`, [], next);
}
