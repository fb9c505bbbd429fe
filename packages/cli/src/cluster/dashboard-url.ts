import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { DriverLab } from '@kubelab/lab';
import { membersOf, pageUrl } from '@kubelab/lab/plan';
import { makeKey, visitSecret } from '@kubelab/ui-common/access-key';

/**
 * Like `localDashboardUrl`, but for the user's browser, which reaches a Codespace through a forwarded port.
 */
export async function dashboardUrl(lab: DriverLab): Promise<string | undefined> {
  const local = await localDashboardUrl(lab);
  const { CODESPACE_NAME: name, GITHUB_CODESPACES_PORT_FORWARDING_DOMAIN: domain } = process.env;
  if (local === undefined || !name || !domain) return local;
  const { port, search } = new URL(local);
  return `https://${name}-${port}.${domain}/${search}`;
}

/** Returns the dashboard's URL with a new access key, or undefined if the lab has no dashboard. */
export async function localDashboardUrl({ folder, plan }: DriverLab): Promise<string | undefined> {
  const member = membersOf(plan, 'dashboard')[0];
  if (member === undefined) return undefined;
  const identity = await readFile(join(folder.config(member.name), 'pki/dashboard.key'), 'utf8');
  return `${pageUrl(plan, member)}/?key=${makeKey(visitSecret(identity), Date.now())}`;
}
