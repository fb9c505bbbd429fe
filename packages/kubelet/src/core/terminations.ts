import type { PodObject } from './types.ts';

type Status = PodObject['status'];

const CONTAINER_TYPES = [
  ['init_container', 'initContainerStatuses'],
  ['container', 'containerStatuses'],
  ['ephemeral_container', 'ephemeralContainerStatuses'],
] as const;

type TerminationLabels = Record<'container_type' | 'exit_code' | 'reason', string>;

/**
 * Returns the `kubelet_terminated_containers_total` labels for each container that terminated between two
 * statuses of a pod.
 */
export function newTerminations(before: Status, after: Status): TerminationLabels[] {
  const known = terminationsOf(before);
  return [...terminationsOf(after)].filter(([run]) => !known.has(run)).map(([, labels]) => labels);
}

/**
 * Collects the terminations in both `state` and `lastState`, because a container that restarts immediately
 * only shows its termination in `lastState`.
 */
function terminationsOf(status: Status): Map<string, TerminationLabels> {
  const found = new Map<string, TerminationLabels>();
  for (const [type, field] of CONTAINER_TYPES)
    for (const { name, state, lastState } of status?.[field] ?? [])
      for (const end of [lastState?.terminated, state?.terminated]) {
        if (end === undefined) continue;
        const labels = { container_type: type, exit_code: String(end.exitCode), reason: end.reason ?? '' };
        found.set(`${name}/${end.containerID}`, labels);
      }
  return found;
}
