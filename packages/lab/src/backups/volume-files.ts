/**
 * Unpacks a backup's archives into Docker volumes. It uses containers, because the volumes may be inside a
 * virtual machine.
 */
import { join } from 'node:path';
import { pathExists } from '@kubelab/component-base/path-exists';
import { describeLab } from '../core/description.ts';
import { type LabPlan, type MemberPlan, membersOf } from '../core/plan.ts';
import { dataVolumeName, sharedVolumeName, volumeMount } from '../drivers/docker/containers.ts';
import { ensureImage } from '../drivers/docker/image.ts';
import { imageInUse, labLabels, runHelper } from '../drivers/docker/objects.ts';
import type { DriverLab } from '../drivers/driver.ts';
import { type Place, unpack } from '../drivers/volume-archive.ts';
import { run } from '../run.ts';

/** Lists the Docker volumes that hold claim data, with their archives in a backup of version 1. */
function claimData(plan: LabPlan) {
  return [
    ...membersOf(plan, 'node').map((node) => ({
      archive: `${node.name}.tar`,
      volume: dataVolumeName(plan, node),
    })),
    { archive: 'shared.tar', volume: sharedVolumeName(plan) },
  ];
}

/** Restores the claim data into the Docker volumes of a lab whose containers have not been created yet. */
export async function loadClaims(lab: DriverLab, folder: string): Promise<void> {
  for (const { archive, volume } of claimData(lab.plan)) {
    if (pathExists(join(folder, archive)))
      await unpack(await placeOf(lab, volume), [], join(folder, archive));
  }
}

/** Copies an etcd member's data from this folder of the host into the member's volume. */
export async function loadStoreData(lab: DriverLab, member: MemberPlan, folder: string): Promise<void> {
  // The host's tar is called directly, because `pack` needs GNU tar, which the host may not have.
  await run(['tar', '-C', folder, '-cf', `${folder}.tar`, '.']);
  await unpack(await placeOf(lab, dataVolumeName(lab.plan, member)), [], `${folder}.tar`);
}

/**
 * Returns a Place whose commands run in a container that mounts the volume. Docker creates the volume if it
 * is missing.
 */
async function placeOf(lab: DriverLab, volume: string): Promise<Place> {
  const mount = volumeMount(volume, '/data', await labLabels(lab));
  const image = (await imageInUse(lab.plan)) ?? (await ensureImage(() => undefined, describeLab(lab.plan)));
  const options = ['--interactive', '--network=none', ...mount, '--entrypoint=env'];
  return { name: volume, path: '/data', via: ['docker', ...runHelper(lab.folder.path), ...options, image] };
}
