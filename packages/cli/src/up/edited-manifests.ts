import { UsageError } from '@kubelab/component-base';
import { editedManifest, type OpenLab } from '@kubelab/lab';
import { desiredState, type LabPlan, planRestarts } from '@kubelab/lab/plan';

/**
 * Throws a usage error if the plan changes a flag in a manifest that the user has edited, because `up` keeps
 * such a file.
 */
export async function requireOwnManifests(lab: OpenLab, plan: LabPlan): Promise<void> {
  const before = new Map(lab.plan.members.map((member) => [member.name, desiredState(lab.plan, member)]));
  for (const { member, changes } of planRestarts(plan, before)) {
    const flags = changes.filter((change) => change.startsWith('--'));
    const path = flags.length > 0 ? await editedManifest(lab, member) : undefined;
    if (path !== undefined)
      throw new UsageError(
        `cannot change ${flags.join(', ')} of ${member.name}, because you have edited ${path} on ${member.host}`,
        'make the change in that file, or delete the file to have it generated again',
      );
  }
}
