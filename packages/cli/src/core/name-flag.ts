import type { LabPlan } from '@kubelab/lab/plan';

/** What a command that is shown for this lab needs after its words. A lab of the default name needs nothing. */
export function nameFlag({ name }: Pick<LabPlan, 'name'>): string {
  return name === 'lab' ? '' : ` --name ${name}`;
}
