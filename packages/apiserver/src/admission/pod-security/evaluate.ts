import { KUBERNETES_MINOR } from '@kubelab/component-base';
import type { PodLike, Violation } from './check.ts';
import { checks } from './checks/index.ts';
import type { LevelVersion } from './policy.ts';

/** Returns all of the pod's violations of the given level and version. */
export function violationsOf(pod: PodLike, { level, minor }: LevelVersion): Violation[] {
  if (level === 'privileged') return [];
  const asked = minor === 'latest' ? KUBERNETES_MINOR : Math.min(minor, KUBERNETES_MINOR);
  const valid = checks.filter(
    (check) => check.since <= asked && (level === 'restricted' || check.level === 'baseline'),
  );
  const replaced = new Set(valid.map(({ replaces }) => replaces));
  return valid.filter(({ id }) => !replaced.has(id)).flatMap((check) => check.violation(pod, asked) ?? []);
}

/** Formats violations for an error message, such as `privileged (container "a" must not …), hostPort (…)`. */
export function detailText(violations: readonly Violation[]): string {
  return violations.map(({ reason, detail }) => `${reason} (${detail})`).join(', ');
}

export function reasonText(violations: readonly Violation[]): string {
  return violations.map(({ reason }) => reason).join(', ');
}
