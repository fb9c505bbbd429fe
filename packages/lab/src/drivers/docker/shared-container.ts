/**
 * In a light lab with the docker driver, the members that share a process run in a single container. Pure.
 */
import { UsageError } from '@kubelab/component-base';
import { describeMember } from '../../core/description.ts';
import type { LabPlan, MemberPlan } from '../../core/plan.ts';

export type MemberCommands = Readonly<Record<string, readonly string[]>>;

/**
 * The signals that a reset uses to kill and start the controller manager and the scheduler in a shared
 * container.
 */
export const CONTROLLER_SIGNALS = { kill: 'SIGTTIN', start: 'SIGTTOU' } as const;

export function sharedCommand(commands: MemberCommands): string[] {
  return ['shared-process', `--members=${JSON.stringify(commands)}`];
}

/** Returns all members that run in this member's container, including the member itself. */
export function sharingWith(plan: LabPlan, member: MemberPlan): MemberPlan[] {
  return member.process === undefined
    ? [member]
    : plan.members.filter(({ process }) => process === member.process);
}

/**
 * Rejects an operation on one of several components that share a container. The engine can only act on the
 * whole container, and the container has no supervisor that could act on one component.
 */
export function requireOwnContainers(plan: LabPlan, members: readonly MemberPlan[]): void {
  const shared = members.find((member) => !describeMember(plan, member).canStopAlone);
  if (shared === undefined) return;
  throw new UsageError(
    `${shared.name} shares its container with the whole control plane of this light lab, so it cannot be started or stopped separately`,
    'to control it separately, create a lab without "--light", or with "--driver netns" or "--driver hollow"',
  );
}

/**
 * Wraps the log command `words` so that it prints only this component's lines. The component name is enough
 * to select them, because a shared container runs only one instance of each component.
 */
export function onlyLinesOf([component]: readonly string[], words: readonly string[]): string[] {
  return ['sh', '-c', '"$@" 2>&1 | grep --line-buffered -F "$0"', `"component":"${component}"`, ...words];
}
