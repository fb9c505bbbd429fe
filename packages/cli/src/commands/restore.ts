import { mkdir, rename, rmdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { expecting, harmless, UsageError } from '@kubelab/component-base';
import { syncFileSystem } from '@kubelab/component-base/durable-files';
import { pathExists } from '@kubelab/component-base/path-exists';
import { driverOf, LabFolder, type OpenLab, openLab } from '@kubelab/lab';
import {
  DATA,
  loadClaims,
  loadStoreData,
  readDataIndex,
  readHeader,
  restoreData,
  restoreStore,
  SNAPSHOT,
  unpackBackup,
  VOLUMES,
  volumeFolders,
} from '@kubelab/lab/backups';
import {
  claimPlan,
  removeScratch,
  scratchPrefix,
  takeCreationLock,
  withdrawClaim,
} from '@kubelab/lab/folder';
import {
  describeLab,
  gapsNotice,
  type LabPlan,
  membersOf,
  relocatePlan,
  requestOf,
  withGaps,
} from '@kubelab/lab/plan';
import { SaveFolder, type VersionedCopy } from '@kubelab/lab/saves';
import { withArchiveFile } from '../archive-file.ts';
import { COMMON, defineCommand } from '../command.ts';
import { requireFeatures } from '../core/restrictions.ts';
import { nameFlag } from '../core/text.ts';
import { bringUp } from '../operations/start.ts';
import { temporaryFolder } from '../removed-at-end.ts';
import { tell, terminalReporter } from '../terminal.ts';
import { requireDriver, requireLimits } from '../up/choose-driver.ts';
import { requireCrio } from '../up/choose-runtime.ts';
import { requireProxyMode } from '../up/proxy-mode.ts';
import { printStarted } from './next-steps.ts';

export const restore = defineCommand({
  usage: 'restore <file> [--name other]',
  summary:
    'Creates a new lab from a "kubelab backup" file, under its original name or another one. For saves, use "kubelab reset".',
  flags: {},
  words: [1, 1],
  async run({ flags, words: [file = ''] }) {
    if (!pathExists(file))
      throw new UsageError(`file not found: ${file}`, await hintForSave(flags.name, file));
    await withArchiveFile(file, (path) => restoreLab(path, flags.name));
  },
});

async function restoreLab(file: string, name: string): Promise<void> {
  const header = await readHeader(file);
  const report = terminalReporter();
  const folder = new LabFolder(name === COMMON.name.default ? header.plan.name : name);
  await using _lock = await takeCreationLock(folder, tell);
  await removeScratch(folder);
  const earlier = await folder.readCopy();
  if (earlier?.isRestoring === true) await discard(folder);
  await requireVacant(folder);
  await folder.requireOwn();
  const gaps = await requireDriver(header.plan.driver, { mayInstall: false, report });
  requireFeatures(gaps, header.plan);
  await requireLimits(gaps, report);
  if (header.plan.runtime === 'crio') await requireCrio(header.plan.driver);
  if (gaps.length > 0) report.warn(`warning: ${gapsNotice(gaps)}`);
  await requireProxyMode(header.plan, { mayInstall: false, report });
  await mkdir(dirname(folder.path), { recursive: true });
  using scratch = await temporaryFolder(scratchPrefix(folder));
  await unpackBackup(file, scratch.path);
  const copy = await readDataIndex(join(scratch.path, DATA), file, header.version);
  const lab = await makeLab(folder, withGaps(header.plan, gaps), scratch.path, copy);
  if (header.plan.insecurePort !== undefined)
    tell('the unauthenticated port is not restored: open one with "kubelab up --insecure-port"');
  const [images] = membersOf(lab.plan, 'images');
  for (const port of describeLab(lab.plan).hasContainers ? (images?.formerRegistryPorts ?? []) : [])
    tell(
      `the registry is now at localhost:${images?.published.registry}; nodes can also reach it as localhost:${port}`,
    );
  await printStarted(await bringUp(lab, report));
}

async function hintForSave(labName: string, name: string): Promise<string | undefined> {
  const lab = await openLab(labName).catch(harmless('this only adds a hint to another error'));
  if (lab === undefined || !(await new SaveFolder(lab.folder.images).names()).includes(name))
    return undefined;
  return `"${name}" is a save, not a backup file: restore it with "kubelab reset ${name}${nameFlag(lab.plan)}"`;
}

async function requireVacant(folder: LabFolder): Promise<void> {
  if (await folder.isVacant()) return;
  const start = (await folder.isLab()) ? `, or run "kubelab start${nameFlag(folder)}" to start that lab` : '';
  throw new UsageError(`${folder.path} already exists`, `use --name to restore under another name${start}`);
}

/** Recreates the lab's folder from the backup, and removes it again on failure. */
async function makeLab(
  folder: LabFolder,
  before: LabPlan,
  scratch: string,
  copy: VersionedCopy,
): Promise<OpenLab> {
  // Fail if a lab with this name was created while the backup was unpacked. Do this before the `try`, so that
  // its cleanup cannot remove that lab.
  await requireVacant(folder);
  try {
    const plan = await claimPlan(folder, undefined, requestOf(before, folder.name), (allocate) =>
      relocatePlan(before, folder.name, allocate),
    );
    const state = { version: 1, plan, down: [] } as const;
    await folder.create({ ...state, isRestoring: true });
    for (const part of ['pki', 'images', ...volumeFolders(plan)]) {
      if (!pathExists(join(scratch, part))) continue;
      await mkdir(dirname(join(folder.path, part)), { recursive: true, mode: 0o700 });
      await rename(join(scratch, part), join(folder.path, part));
    }
    const lab = { folder, state, plan, driver: await driverOf(plan.driver) };
    if (describeLab(plan).keepsDataInVolumes) await fillVolumes(lab, scratch);
    else await restoreStore(lab, join(scratch, SNAPSHOT), (member) => folder.data(member));
    await restoreData(lab, copy, join(scratch, DATA));
    // After a power failure, the lab must be complete or still marked as being restored.
    await syncFileSystem(folder.path);
    await folder.write(state);
    return lab;
  } catch (error) {
    await discard(folder);
    throw error;
  }
}

/** Removes a lab that was not completely restored. No pod has run in it, so it contains no work. */
async function discard(folder: LabFolder): Promise<void> {
  const plan = (await folder.readCopy())?.plan;
  if (plan !== undefined) await (await driverOf(plan.driver)).destroy({ folder, plan }, { images: false });
  await folder.remove();
  await rmdir(folder.path).catch(expecting('ENOENT', 'ENOTEMPTY'));
  await withdrawClaim(folder.path);
}

/** Copies the backup's data into the container engine's volumes. */
async function fillVolumes(lab: OpenLab, scratch: string): Promise<void> {
  // Filling the volumes needs the members' image, which may have to be built first.
  await lab.driver.prepare(lab, tell);
  const dataOf = (member: string) => join(scratch, 'store', member);
  await restoreStore(lab, join(scratch, SNAPSHOT), dataOf);
  for (const member of membersOf(lab.plan, 'etcd')) await loadStoreData(lab, member, dataOf(member.name));
  await loadClaims(lab, join(scratch, VOLUMES));
}
