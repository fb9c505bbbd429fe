/** What the `docker` driver does differently on podman and on rootless engines. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { USUAL_SOCKET } from './core/engine.ts';
import { type LabPlan, membersOf } from '../../core/plan.ts';
import type { LabFolder } from '../../folder/folder.ts';
import type { DriverLab } from '../driver.ts';
import { dataVolumeName, sharedVolumeName } from './containers.ts';
import { docker } from './engine.ts';
import { labLabels } from './objects.ts';
import { engineEndpoint, engineKind } from './probe.ts';

/** The value that DOCKER_HOST had in this process before a lab replaced it. */
let replaced: { readonly host: string | undefined } | undefined;

function endpointFile(folder: LabFolder): string {
  return folder.data('engine-endpoint');
}

/** Records the lab's engine, unless it is rootful Docker. */
export async function prepareEngine(lab: DriverLab): Promise<void> {
  const { isPodman, isRootless } = await engineKind();
  if (!isPodman && !isRootless) return;
  const file = endpointFile(lab.folder);
  await mkdir(dirname(file), { recursive: true });
  await writeFile(file, (await engineEndpoint()) ?? `unix://${USUAL_SOCKET}`);
  if (isPodman) await createVolumes(lab);
}

/** podman drops the labels of volumes that are created together with a container. */
async function createVolumes(lab: DriverLab): Promise<void> {
  const labels = (await labLabels(lab)).flatMap((label) => ['--label', label]);
  const present = (await docker('volume', 'ls', '--quiet')).split('\n');
  for (const name of volumesOf(lab.plan))
    if (!present.includes(name)) await docker('volume', 'create', ...labels, name);
}

function volumesOf(plan: LabPlan): string[] {
  const withData = [...membersOf(plan, 'etcd'), ...membersOf(plan, 'node')];
  return [sharedVolumeName(plan), ...withData.map((member) => dataVolumeName(plan, member))];
}

/** Points the `docker` command at the engine that the lab was created on, even if the user's default has changed. */
export async function useEngineOf(folder: LabFolder): Promise<void> {
  const endpoint = await readFile(endpointFile(folder), 'utf8').catch(() => undefined);
  if (endpoint !== undefined) {
    replaced ??= { host: process.env.DOCKER_HOST };
    process.env.DOCKER_HOST = endpoint;
  } else if (replaced !== undefined) {
    if (replaced.host === undefined) delete process.env.DOCKER_HOST;
    else process.env.DOCKER_HOST = replaced.host;
    replaced = undefined;
  }
}
