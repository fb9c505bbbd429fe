/** In a light lab of containers, one container holds the members that share a process. Pure. */
import { UsageError } from '@kubelab/component-base';
import { describeMember } from '../../core/description.ts';
import type { LabPlan, MemberPlan } from '../../core/plan.ts';

export type MemberCommands = Readonly<Record<string, readonly string[]>>;

/** The signals that a reset uses to kill and start the controller manager and the scheduler in a shared container. */
export const CONTROLLER_SIGNALS = { kill: 'SIGTTIN', start: 'SIGTTOU' } as const;

const FLAG = '--members=';

export function sharedCommand(commands: MemberCommands): string[] {
  return ['shared-process', `${FLAG}${JSON.stringify(commands)}`];
}

/** Parses the member commands from a shared container's command line. Returns undefined for any other command line. */
export function commandsIn([component, flag]: readonly string[]): MemberCommands | undefined {
  if (component !== 'shared-process' || flag === undefined) return undefined;
  return JSON.parse(flag.slice(FLAG.length)) as MemberCommands;
}

/** Returns all members that run in this member's container, including the member itself. */
export function sharingWith(plan: LabPlan, member: MemberPlan): MemberPlan[] {
  return member.process === undefined
    ? [member]
    : plan.members.filter(({ process }) => process === member.process);
}

/**
 * Rejects an operation on a single member of a shared container. The engine can only act on the whole container, and there is no supervisor
 * inside it.
 */
export function refuseAlone(member: string): never {
  throw new UsageError(
    `${member} shares its container with the whole control plane of this light lab, so it cannot be started or stopped separately`,
    'to control it separately, create a lab without "--light", or with "--driver netns" or "--driver hollow"',
  );
}

export function requireOwnContainers(plan: LabPlan, members: readonly MemberPlan[]): void {
  for (const member of members) if (!describeMember(plan, member).canStopAlone) refuseAlone(member.name);
}

/** Wraps the log command `words` so that it prints only this component's lines. A shared container has one member of each kind. */
export function onlyLinesOf([component]: readonly string[], words: readonly string[]): string[] {
  return ['sh', '-c', '"$@" 2>&1 | grep --line-buffered -F "$0"', `"component":"${component}"`, ...words];
}
