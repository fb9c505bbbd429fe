/** Copies a lab's data into a backup and back, with the code that saves and resets use. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { attempt, ifMissing } from '@kubelab/component-base';
import { describeLab } from '../core/description.ts';
import type { OpenLab } from '../drivers/driver.ts';
import { gatewayAccess } from '../folder/store-access.ts';
import { copyData, type DataVersion, requireCopyable } from '../saves/copy-data.ts';
import { labSite } from '../saves/lab-site.ts';
import { DataRestore, type VersionedCopy } from '../saves/restore-data.ts';
import { isDataCopy } from '../saves/save-folder.ts';
import { readDataObjects } from '../saves/save.ts';

const INDEX = 'index.json';

/** Writes the lab's data into a new folder. With `isPartial`, volumes that cannot be copied are left out. */
export async function backUpData(lab: OpenLab, folder: string, isPartial: boolean): Promise<void> {
  const objects = await readDataObjects(await gatewayAccess(lab));
  const places = await lab.driver.volumePlaces(lab);
  if (!isPartial) requireCopyable(places, objects, 'kubelab backup');

  await mkdir(folder);
  await writeFile(join(folder, INDEX), JSON.stringify(await copyData(places, objects, folder)));
}

export async function readDataIndex(
  folder: string,
  file: string,
  version: DataVersion,
): Promise<VersionedCopy> {
  if (version === 1) return { version, volumes: {} };

  const text = await readFile(join(folder, INDEX), 'utf8').catch(ifMissing);
  const copy = attempt(() => JSON.parse(text ?? '') as object | null) ?? undefined;
  if (!isDataCopy(copy)) throw new Error(`${file} is damaged: its list of volumes is missing or invalid`);
  return { ...copy, version };
}

/**
 * Restores the data of a new lab. Only its nodes are started for that, so no pod can run before its files are
 * in place.
 */
export async function restoreData(lab: OpenLab, copy: VersionedCopy, folder: string): Promise<void> {
  if (Object.keys(copy.volumes).length + (copy.folders ?? []).length === 0) return;
  const others = lab.plan.members.flatMap(({ kind, name }) => (kind === 'node' ? [] : name));
  if (describeLab(lab.plan).hasContainers) await labSite(lab).revive(others);

  await using files = new DataRestore(copy, folder, []);
  await files.swap(await files.stage(await lab.driver.volumePlaces(lab)));
}
