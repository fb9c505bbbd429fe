import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { DriverLab } from '@kubelab/lab';
import { membersOf, pageUrl } from '@kubelab/lab/plan';
import { makeKey, visitSecret } from '@kubelab/ui-common/access-key';

/** Returns the dashboard's URL with a new access key, or undefined if the lab has no dashboard. */
export async function dashboardUrl({ folder, plan }: DriverLab): Promise<string | undefined> {
  const member = membersOf(plan, 'dashboard')[0];
  if (member === undefined) return undefined;
  const identity = await readFile(join(folder.config(member.name), 'pki/dashboard.key'), 'utf8');
  return `${pageUrl(plan, member)}/?key=${makeKey(visitSecret(identity), Date.now())}`;
}
