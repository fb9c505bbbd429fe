import { readdir, rm, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import { errorMessage, expecting, harmless, ifMissing } from '@kubelab/component-base';
import { pathExists } from '@kubelab/component-base/path-exists';
import { someOf } from '@kubelab/inspect/plain-text';
import { LabFolder, openCompose, openForRemoval, type OpenLab } from '@kubelab/lab';
import { probeDocker, removeImages, removeObjects } from '@kubelab/lab/docker';
import {
  otherClaims,
  takeWorkLock,
  withdrawClaim,
  withRemovalLock,
  removeScratch,
} from '@kubelab/lab/folder';
import { requireManagedMembers } from '@kubelab/lab/plan';
import { stopProxy, stopPublisher } from '@kubelab/lab/processes';
import { endFinisher } from '../cluster/finisher.ts';
import { nameFlag } from '../core/text.ts';
import { removeFromKubeconfig } from '../kubeconfig/merge-kubeconfig.ts';
import type { Reporter } from '../reporter.ts';

export interface DownOptions {
  readonly name: string;
  /** Also removes kubelab's images from the host's container engine. */
  readonly images?: boolean;
  /**
   * Called with a warning if the lab has volume data or saves that the user made. If it throws, nothing
   * changes.
   */
  readonly confirm?: ((warning: string) => Promise<void>) | undefined;
}

export type Removal =
  | {
      readonly found: 'lab';
      /** The claims and folders whose data was deleted. */
      readonly claims: readonly string[];
      /**
       * Files in the lab's folder that kubelab did not create. If there are any, the folder is not deleted.
       */
      readonly otherFiles: readonly string[];
    }
  | { readonly found: 'leftovers' | 'nothing' };

/**
 * Stops a lab and deletes it with all its data, after any running save or reset. Succeeds if there is no such
 * lab.
 */
export function downLab(options: DownOptions, report: Reporter): Promise<Removal> {
  const { name, images = false } = options;
  const folder = new LabFolder(name);
  const onWait = (pid: number) =>
    report.warn(`Waiting for process ${pid}, which is already removing lab "${name}"`);
  return withRemovalLock(folder.path, onWait, async () => {
    await using _lock = await takeWorkLock(folder, report.warn, 'removing');
    const lab = await openForRemoval(name);
    return lab === undefined ? await removeLeftovers(folder, images) : await remove(lab, options, report);
  });
}

async function remove(lab: OpenLab, options: DownOptions, { warn }: Reporter): Promise<Removal> {
  const { images = false, confirm } = options;
  const { namesOfData } = await import('../cluster/stored-data.ts');
  const claims = await namesOfData(lab).catch(
    harmless('a broken lab must be removable, and the user is asked'),
  );
  if (confirm !== undefined)
    await confirmRemoval(lab, claims ?? ['any volumes, which cannot be read now'], confirm);

  await endFinisher(lab.folder);
  await stopProxy(lab);
  await stopPublisher(lab);
  await lab.driver.destroy(lab, { images });
  // The folder is removed afterwards, because a repeated command needs it to find the contexts.
  await removeContexts(lab).catch((error: unknown) =>
    warn(`Could not remove the lab's context from your kubeconfig: ${errorMessage(error)}`),
  );
  await removeScratch(lab.folder);
  const otherFiles = await lab.folder.remove();
  await withdrawClaim(lab.folder.path);
  return { found: 'lab', claims: claims ?? [], otherFiles };
}

async function confirmRemoval(
  { folder }: OpenLab,
  claims: readonly string[],
  confirm: NonNullable<DownOptions['confirm']>,
): Promise<void> {
  const saves = await userSaves(folder);
  const losses = [
    ...(claims.length > 0 ? [`the data of ${someOf(claims, 10, 'other volumes')}`] : []),
    ...(saves.length > 0 ? [`the save${saves.length > 1 ? 's' : ''} ${someOf(saves, 10, 'others')}`] : []),
  ];
  if (losses.length === 0) return;
  await confirm(
    `This deletes lab "${folder.name}", including ${losses.join(', and ')}. To keep them, run "kubelab stop${nameFlag(folder)}" instead.`,
  );
}

/** Returns the names of the saves that kubelab did not create by itself. */
async function userSaves(folder: LabFolder): Promise<string[]> {
  const { FIRST_READY, SaveFolder } = await import('@kubelab/lab/saves');
  const saves = new SaveFolder(folder.images);
  const names: string[] = [];
  for (const name of await saves.names()) {
    const save = await saves.read(name).catch(harmless("an unreadable save may be the user's"));
    if (name !== FIRST_READY && save?.isUndo !== true) names.push(name);
  }
  return names;
}

async function removeContexts({ folder, plan }: OpenLab): Promise<void> {
  await removeFromKubeconfig(plan);
  if (plan.kindCluster !== undefined)
    await (await import('../kind/kubeconfig.ts')).removeKindContext(plan.kindCluster, folder);
}

/** Removes the containers, networks and volumes of a lab whose folder no longer exists. */
async function removeLeftovers(folder: LabFolder, images: boolean): Promise<Removal> {
  await removeScratch(folder);
  await removeUnfinished(folder);
  if ((await probeDocker()).ok) {
    const count = await removeObjects(folder);
    if (images) await removeImages();
    if (count > 0) return { found: 'leftovers' };
  }
  const compose = images
    ? undefined
    : await openCompose(folder.name).catch(harmless('a Compose lab is never removed here, only mentioned'));
  if (compose !== undefined)
    requireManagedMembers(
      compose.plan,
      'remove it',
      (words) => `run "${words} down" to stop it, and add -v to delete its data`,
    );
  return { found: 'nothing' };
}

/**
 * Removes what an `up` has left that was interrupted before it stored the plan: a claim, and a draft of the
 * plan.
 */
async function removeUnfinished(folder: LabFolder): Promise<void> {
  const drafts = (await readdir(folder.path).catch(ifMissing)) ?? [];
  const isClaimed = (await otherClaims('')).some((claim) => claim.folder === folder.path);
  if (!(await folder.isVacant()) || (drafts.length === 0 && !isClaimed)) return;

  for (const draft of drafts) await rm(join(folder.path, draft), { force: true });
  await rmdir(folder.path).catch(expecting('ENOENT', 'ENOTEMPTY'));
  await withdrawClaim(folder.path);
}

export function describeRemoval({ name, path }: LabFolder, removal: Removal): string {
  if (removal.found !== 'lab') {
    const left = pathExists(path) ? `; ${path} is not a lab's folder, so it was kept` : '';
    return `${removal.found === 'leftovers' ? `leftovers of lab "${name}" removed` : `no lab "${name}"`}${left}`;
  }
  const { claims, otherFiles } = removal;
  const lines = [`lab "${name}" removed`];
  if (claims.length > 0) lines.push(`including the data of ${someOf(claims, 10, 'other volumes')}`);
  if (otherFiles.length > 0)
    lines.push(`${path} was kept, because it also contains ${otherFiles.slice(0, 5).join(', ')}`);
  return lines.join('\n');
}
