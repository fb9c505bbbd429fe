/** Keeps the ports of load balancers published for as long as any `minikube tunnel` of a lab runs. */
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { ifMissing } from '@kubelab/component-base';
import { type OpenLab, openForRemoval, openLab } from '@kubelab/lab';
import { takeCreationLock } from '@kubelab/lab/folder';
import type { PublishedPort, Publishing } from '@kubelab/lab/plan';
import { startTimeOf } from '@kubelab/lab/processes';
import { setPublishing } from '../operations/publish.ts';
import { warn } from '../terminal.ts';
import { writeUserFile } from '../write-user-file.ts';

interface Tunnels {
  /** What the lab published before the first tunnel. */
  readonly before: Publishing;
  /** The start time of each tunnel's process, by its pid. */
  readonly processes: Readonly<Record<string, string | undefined>>;
}

const fileOf = ({ folder }: OpenLab) => join(folder.path, 'tunnels.json');

async function readTunnels(lab: OpenLab): Promise<Tunnels | undefined> {
  const text = await readFile(fileOf(lab), 'utf8').catch(ifMissing);
  return text === undefined ? undefined : (JSON.parse(text) as Tunnels);
}

export async function openTunnel({ folder }: OpenLab): Promise<readonly PublishedPort[]> {
  await using _lock = await takeCreationLock(folder, warn);
  const lab = await openLab(folder.name);
  const { publishServices = 'none' } = lab.plan;
  const others = await readTunnels(lab);
  const tunnels: Tunnels = {
    before: (publishServices === 'all' && others?.before) || publishServices,
    processes: { ...others?.processes, [process.pid]: await startTimeOf(process.pid) },
  };

  await writeUserFile(fileOf(lab), JSON.stringify(tunnels));
  return await setPublishing(lab, 'all');
}

/** The last tunnel restores the lab's setting, even if the lab is stopped or earlier tunnels were killed. */
export async function closeTunnel({ folder }: OpenLab): Promise<void> {
  await using _lock = await takeCreationLock(folder, warn);
  const lab = await openForRemoval(folder.name);
  const tunnels = lab && (await readTunnels(lab));
  if (lab === undefined || tunnels === undefined) return;

  const { [process.pid]: _own, ...processes } = tunnels.processes;
  await writeUserFile(fileOf(lab), JSON.stringify({ ...tunnels, processes }));
  for (const [pid, start] of Object.entries(processes))
    if (start === (await startTimeOf(Number(pid)))) return;

  await setPublishing(lab, tunnels.before);
  await rm(fileOf(lab));
}
