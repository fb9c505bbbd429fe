import { existsSync } from 'node:fs';
import { errorMessage } from '@kubelab/component-base';
import { LabFolder, openCompose, openForRemoval, type OpenLab } from '@kubelab/lab';
import { probeDocker, removeImages, removeObjects } from '@kubelab/lab/docker';
import { withdrawClaim, withRemovalLock } from '@kubelab/lab/folder';
import { requireManagedMembers } from '@kubelab/lab/plan';
import { stopProxy } from '@kubelab/lab/processes';
import { removeFromKubeconfig } from '../kubeconfig/merge-kubeconfig.ts';
import { defineCommand, toggle } from './command.ts';

export const down = defineCommand({
  usage: 'down [--images]',
  summary: 'Stops a lab and deletes its containers, networks, volumes, namespaces, firewall rules and files.',
  flags: {
    images: toggle("also remove kubelab's images from the host's engine"),
  },
  run({ flags }) {
    const onWait = (pid: number) =>
      process.stderr.write(`Waiting for process ${pid}, which is already removing lab "${flags.name}"\n`);
    return withRemovalLock(new LabFolder(flags.name).path, onWait, () => remove(flags));
  },
});

async function remove(flags: { readonly name: string; readonly images: boolean }): Promise<number> {
  const lab = await openForRemoval(flags.name);
  if (lab === undefined) {
    const folder = new LabFolder(flags.name);
    const wasThere = await clearForgotten(folder, flags);
    const compose =
      wasThere || flags.images ? undefined : await openCompose(flags.name).catch(() => undefined);
    if (compose !== undefined)
      requireManagedMembers(
        compose.plan,
        'remove it',
        (words) => `run "${words} down" to stop it, and add -v to delete its data`,
      );
    const left = existsSync(folder.path) ? `; ${folder.path} is not a lab's folder, so it was kept` : '';
    process.stdout.write(
      `${wasThere ? `leftovers of lab "${flags.name}" removed` : `no lab "${flags.name}"`}${left}\n`,
    );
    return 0;
  }
  const { claimsWithData } = await import('../cluster/local-claims.ts');
  const claims = await claimsWithData(lab);
  await stopProxy(lab);
  await lab.driver.destroy(lab, { images: flags.images });
  const others = await lab.folder.remove();
  await withdrawClaim(lab.folder.path);
  await removeContexts(lab).catch((error: unknown) => {
    process.stderr.write(`Could not remove the lab's context from your kubeconfig: ${errorMessage(error)}\n`);
  });
  process.stdout.write(`lab "${flags.name}" removed\n`);
  if (claims.length > 0) process.stdout.write(`including the data of ${nameSome(claims)}\n`);
  if (others.length > 0)
    process.stdout.write(
      `${lab.folder.path} was kept, because it also contains ${others.slice(0, 5).join(', ')}\n`,
    );
  return 0;
}

async function removeContexts({ folder, plan }: OpenLab): Promise<void> {
  await removeFromKubeconfig(plan);
  if (plan.kindCluster !== undefined)
    await (await import('../kind/kubeconfig.ts')).removeKindContext(plan.kindCluster, folder);
}

const NAMES_MAX = 10;

function nameSome(claims: readonly string[]): string {
  const more = claims.length - NAMES_MAX;
  return claims.slice(0, NAMES_MAX).join(', ') + (more > 0 ? ` and ${more} other claims` : '');
}

/** Removes objects that an engine still holds of a lab whose folder is gone, and returns whether there were any. */
async function clearForgotten(folder: LabFolder, { images }: { readonly images: boolean }): Promise<boolean> {
  if (!(await probeDocker()).ok) return false;
  const count = await removeObjects(folder);
  if (images) await removeImages();
  return count > 0;
}
