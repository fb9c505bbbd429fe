import { type OpenLab, openFolder } from '@kubelab/lab';
import { freePort, claimOf, writeClaim } from '@kubelab/lab/folder';
import {
  describeLab,
  membersOf,
  type PublishedPort,
  type Publishing,
  requireCapability,
  requireManagedMembers,
  withTunnel,
} from '@kubelab/lab/plan';
import { applyPublishing, publishedPorts } from '@kubelab/lab/processes';
import { Restart, storePlan } from '../cluster/restart.ts';
import { SILENT } from '../reporter.ts';

export { publishedPorts };

/**
 * Changes which ports of Services a lab publishes on localhost, and returns these ports. A stopped lab has
 * none.
 */
export async function setPublishing(
  lab: OpenLab,
  publishServices: Publishing,
): Promise<readonly PublishedPort[]> {
  requireCapability(lab.plan, 'hasControlPlane');
  requireManagedMembers(lab.plan, 'publish its Services', () => 'run "kubelab open svc/<name>" instead');
  if (!describeLab(lab.plan).hasPodNetwork)
    throw new Error('pods on hollow nodes run no containers, so Services cannot respond');

  const port = await freePort();
  const latest = await openFolder(lab.folder);
  const changed = await storePlan(
    latest,
    withTunnel({ ...latest.plan, publishServices }, { port: () => port }),
  );
  await writeClaim(claimOf(lab.folder.path, changed.plan));

  const states = await lab.driver.status(changed);
  if (changed.plan.members.every(({ name }) => (states.get(name)?.state ?? 'down') === 'down')) return [];

  // The image server's container is recreated if it lacks the tunnel's port.
  {
    const servers = membersOf(changed.plan, 'images');
    await using restart = new Restart(changed, states, servers, SILENT);
    await restart.stop();
  }

  await applyPublishing(changed);
  return (await publishedPorts(changed)) ?? [];
}
