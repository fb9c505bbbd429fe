/** Data that a lab's containers keep in volumes of the engine, as tar archives: only containers reach it, wherever the engine runs. */
import { spawn } from 'node:child_process';
import { createReadStream, createWriteStream, existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { type LabPlan, type MemberPlan, membersOf } from '@kubelab/lab/core/plan';
import { dataVolumeName, sharedVolumeName, volumeMount } from '@kubelab/lab/drivers/docker/containers';
import { ensureImage } from '@kubelab/lab/drivers/docker/image';
import { imageInUse, labLabels } from '@kubelab/lab/drivers/docker/objects';
import type { DriverLab } from '@kubelab/lab/drivers/driver';
import { EXACT, HARMLESS } from '@kubelab/lab/folder/exact-tar';

/** Within a node's volume: the data of claims that pods of this node have. */
const CLAIMS = 'kubelet/volumes';

interface ClaimData {
  readonly archive: string;
  readonly volume: string;
  /** The part of the volume that contains the data. */
  readonly part: string;
}

function claimData(plan: LabPlan): ClaimData[] {
  return [
    ...membersOf(plan, 'node').map((node) => ({
      archive: `${node.name}.tar`,
      volume: dataVolumeName(plan, node),
      part: CLAIMS,
    })),
    { archive: 'shared.tar', volume: sharedVolumeName(plan), part: '.' },
  ];
}

/** Writes the data of all claims into this folder, one archive a volume. */
export async function saveClaims(lab: DriverLab, folder: string): Promise<void> {
  await mkdir(folder, { recursive: true });
  for (const { archive, volume, part } of claimData(lab.plan)) {
    // A node that never had a claim has no such folder.
    const pack = 'cd /data && mkdir -p "$0" && tar "$@" -cf - "$0"';
    const tar = await onVolume(lab, volume, ['sh', '-c', pack, part, ...EXACT.create]);
    await Promise.all([
      pipeline(tar.child.stdout, createWriteStream(join(folder, archive), { mode: 0o600 })),
      tar.ended,
    ]);
  }
}

/** Fills volumes of a lab that has no containers yet. */
export async function loadClaims(lab: DriverLab, folder: string): Promise<void> {
  for (const { archive, volume } of claimData(lab.plan)) {
    if (existsSync(join(folder, archive)))
      await unpackInto(lab, volume, createReadStream(join(folder, archive)));
  }
}

/** Gives a member of the store the data that lies in this folder of the machine. */
export async function loadStoreData(lab: DriverLab, member: MemberPlan, folder: string): Promise<void> {
  const tar = spawn('tar', ['-C', folder, '-cf', '-', '.'], { stdio: ['ignore', 'pipe', 'inherit'] });
  await unpackInto(lab, dataVolumeName(lab.plan, member), tar.stdout);
}

async function unpackInto(lab: DriverLab, volume: string, archive: NodeJS.ReadableStream): Promise<void> {
  const tar = await onVolume(lab, volume, ['tar', '-C', '/data', ...EXACT.extract, '-xpf', '-']);
  await Promise.all([
    // tar may leave the padding at the end unread, so only its own exit code counts.
    pipeline(archive, tar.child.stdin).catch(() => undefined),
    tar.ended,
  ]);
}

/** Runs a program in a container that has the volume at `/data`; the volume is made when it is missing. */
async function onVolume(lab: DriverLab, volume: string, [program = '', ...args]: readonly string[]) {
  const mount = volumeMount(volume, '/data', await labLabels(lab));
  const image = (await imageInUse(lab.plan)) ?? (await ensureImage(() => undefined));
  const words = [
    'run',
    '--rm',
    '--interactive',
    '--network',
    'none',
    ...mount,
    '--entrypoint',
    program,
    image,
  ];
  const child = spawn('docker', [...words, ...args], { stdio: ['pipe', 'pipe', 'pipe'] });
  let messages = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => (messages += text));
  const ended = new Promise<void>((resolve, reject) => {
    child.once('error', reject);
    child.once('close', (code) => {
      const serious = messages.split('\n').find((line) => line !== '' && !HARMLESS.test(line));
      if (code === 0 || (code === 1 && serious === undefined)) resolve();
      else reject(new Error(`volume ${volume}: ${serious ?? `exit ${code}`}`));
    });
  });
  return { child, ended };
}
