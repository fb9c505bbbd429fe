/** When an object such as a Service selects no pods, finds the workload that should create them. */
import type { PodTemplateSpec } from '@kubelab/api';
import { controllerOf } from '@kubelab/api/owners';
import { advise, change } from './changes.ts';
import {
  type AnyObject,
  address,
  because,
  type Explanation,
  type Facts,
  kubectl,
  through,
  title,
} from './facts.ts';
import { WORKLOADS } from './kinds.ts';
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

export function whyScaledToZero(facts: Facts): Explanation {
  const owner = facts.object && controllerOf(facts.object);
  const scale = change('scale-up', kubectl(facts, 'scale', address(facts), '--replicas=1'));
  const next =
    owner === undefined
      ? advise`If it is meant to run, scale it up with ${scale}.`
      : `${owner.kind} ${owner.name} sets its replicas, so change that object if it is meant to run.`;
  const found = because('workload', `${title(facts)} is scaled to 0 replicas.`, [], next);
  return { ...found, source: facts, culprit: facts.subject };
}
