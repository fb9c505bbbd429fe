import type { Server } from 'node:net';
import { driverOf, withdrawClaim, withRemovalLock } from '@kubelab/lab';
import type { KeptMembers } from './kept-members.ts';

/** Does the work of `kubelab down` for a lab whose folder was deleted. A new `up` waits for the lock. */
export function removeDeletedLab(members: KeptMembers, server: Server): Promise<void> {
  const { folder, log } = members;
  const onWait = (pid: number) => log.info('waiting for another process that is removing the lab', { pid });
  return withRemovalLock(folder.path, onWait, async () => {
    const plan = await members.killAll();
    // If the folder already holds a new lab, the socket, the namespaces and the claim are now that lab's.
    if (plan === undefined || (await folder.isLab())) return;
    server.close();
    await (await driverOf(plan.driver)).destroy({ folder, plan }, { images: false });
    await withdrawClaim(folder.path);
  });
}
