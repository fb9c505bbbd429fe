import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { makeKey, visitSecret } from '@kubelab/dashboard';
import { pageUrl } from '@kubelab/lab/core/dashboard-command';
import { membersOf } from '@kubelab/lab/core/plan';
import type { DriverLab } from '@kubelab/lab/drivers/driver';

/** The page's address with a new access key. Undefined if the lab has no dashboard. */
export async function pageAddress({ folder, plan }: DriverLab): Promise<string | undefined> {
  const member = membersOf(plan, 'dashboard')[0];
  if (member === undefined) return undefined;
  const identity = await readFile(join(folder.config(member.name), 'pki/dashboard.key'), 'utf8');
  return `${pageUrl(plan, member)}/?key=${makeKey(visitSecret(identity), Date.now())}`;
}
