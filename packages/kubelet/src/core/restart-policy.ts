/** Decides whether a container that has exited is restarted. Upstream: `ShouldContainerBeRestarted`. */
import { getCondition } from '@kubelab/api';
import type { DeepReadonly } from '@kubelab/client';
import type { ContainerRecord } from './runtime.ts';
import { type ContainerSpec, newestByName, podContainers, type PodObject, type PodStatus } from './types.ts';

/** The state and exit code of a container. */
export type Ended = Pick<ContainerRecord, 'state' | 'exitCode'>;

/** The exit code that is assumed for a container whose exit was not observed. */
export const LOST_EXIT_CODE = 137;

/**
 * Reports whether an exited container should be restarted. The container's restart rules take precedence,
 * then the container's policy, then the pod's policy.
 */
export function shouldRestart(pod: PodObject, container: ContainerSpec, ended: Ended): boolean {
  if (pod.metadata.deletionTimestamp !== undefined || ended.state === 'running') return false;
  return ended.state === 'created' || restartsAfter(pod, container, ended.exitCode ?? 0);
}

/** Reports whether a container that the kubelet stops, for example after a failed probe, is started again. */
export function restartsAfterKill(pod: PodObject, container: ContainerSpec): boolean {
  return (container.restartPolicy ?? pod.spec.restartPolicy) !== 'Never';
}

/** Returns the action of the first restart rule that matches the exit code. */
function ruleAction(container: ContainerSpec, exitCode: number): string | undefined {
  return container.restartPolicyRules?.find(({ exitCodes }) => {
    const isNamed = exitCodes?.values?.includes(exitCode) ?? false;
    return exitCodes !== undefined && isNamed === (exitCodes.operator === 'In');
  })?.action;
}

export function restartsAfter(pod: PodObject, container: ContainerSpec, exitCode: number): boolean {
  if (ruleAction(container, exitCode) !== undefined) return true;
  switch (container.restartPolicy ?? pod.spec.restartPolicy) {
    case 'Never':
      return false;
    case 'OnFailure':
      return exitCode !== 0;
    default:
      return true;
  }
}

/**
 * Reports whether an init container is restarted after this exit code. It is never restarted after it
 * succeeds, regardless of the policy.
 */
export function initRestartsAfter(pod: PodObject, container: ContainerSpec, exitCode: number): boolean {
  return exitCode !== 0 && restartsAfter(pod, container, exitCode);
}

/**
 * The strings that a pod's status shows when all of its containers are restarted together. The pod condition
 * `condition` is true while the containers are being removed. Afterwards, `reason` appears in the container
 * statuses.
 */
export const ALL_RESTARTING = {
  condition: 'AllContainersRestarting',
  reason: 'RestartingAllContainers',
} as const;

export function canRestartAll(pod: PodObject): boolean {
  return podContainers(pod).some(({ spec }) =>
    spec.restartPolicyRules?.some(({ action }) => action === 'RestartAllContainers'),
  );
}

/**
 * Returns the container instances to remove before the pod restarts, or undefined if no
 * `RestartAllContainers` rule has matched. The instance that triggered the rule is removed too. After that,
 * only the pod condition in `previous` shows that the restart is still in progress.
 */
export function runsToRestart(
  pod: PodObject,
  runs: readonly ContainerRecord[],
  previous: DeepReadonly<PodStatus> | undefined,
): ContainerRecord[] | undefined {
  const newest = newestByName(runs);
  const specs = [...(pod.spec.initContainers ?? []), ...pod.spec.containers];
  const hasMatched = specs.some((spec) => {
    const run = newest.get(spec.name);
    return run?.state === 'exited' && ruleAction(spec, run.exitCode ?? 0) === 'RestartAllContainers';
  });
  if (!hasMatched && getCondition(previous?.conditions, ALL_RESTARTING.condition)?.status !== 'True')
    return undefined;
  return runs.filter((run) => specs.some(({ name }) => name === run.name));
}
