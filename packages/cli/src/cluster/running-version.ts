/**
 * The one check that lets kubelab assume that all of a lab's processes run its own version. `up` and `start`
 * restart a lab that runs another one. Other commands that depend on those processes ask the user to do so.
 */
import { UsageError } from '@kubelab/component-base';
import type { MemberStatus, OpenLab } from '@kubelab/lab';
import { composeCommand, describeLab, type LabPlan } from '@kubelab/lab/plan';
import { KUBELAB_VERSION } from '@kubelab/lab/self';
import { nameFlag } from '../core/text.ts';

type States = ReadonlyMap<string, MemberStatus>;

export function describeVersion(version: string): string {
  return version === '' ? 'an earlier version of kubelab' : `kubelab ${version}`;
}

/**
 * If the lab runs another version, returns a clause that says so. Throws for a lab that only Compose can
 * update.
 */
export function otherVersion(plan: LabPlan, states: States): string | undefined {
  const version = plan.members
    .map(({ name }) => states.get(name)?.version)
    .find((each) => each !== undefined && each !== KUBELAB_VERSION);
  if (version === undefined) return undefined;

  const problem = `lab "${plan.name}" is running ${describeVersion(version)}`;
  const { managesMembers, composeProject } = describeLab(plan);
  if (managesMembers) return problem;
  throw new UsageError(
    problem,
    `run "${composeCommand(composeProject)} up -d" to update it to ${KUBELAB_VERSION}`,
  );
}

/** `states` saves a request if the caller has them. */
export async function requireThisVersion(lab: OpenLab, states?: States): Promise<void> {
  const problem = otherVersion(lab.plan, states ?? (await lab.driver.status(lab)));
  if (problem === undefined) return;
  throw new UsageError(
    problem,
    `run "kubelab start${nameFlag(lab.plan)}" to restart it with ${KUBELAB_VERSION}`,
  );
}
