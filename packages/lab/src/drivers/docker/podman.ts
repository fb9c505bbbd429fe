/** What the `docker` driver does differently on podman's Docker-compatible API. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { USUAL_SOCKET } from '../../core/engine.ts';
import { type LabPlan, membersOf } from '../../core/plan.ts';
import type { LabFolder } from '../../folder/folder.ts';
import type { DriverLab } from '../driver.ts';
import { dataVolumeName, sharedVolumeName } from './containers.ts';
import { docker } from './engine.ts';
import { labLabels } from './objects.ts';
import { engineEndpoint } from './probe.ts';

/** The value that DOCKER_HOST had in this process before a lab replaced it. */
let replaced: { readonly host: string | undefined } | undefined;

function endpointFile(folder: LabFolder): string {
  return folder.data('podman-endpoint');
}

/** Records that the lab is in podman, and creates its volumes, because podman drops the labels of those that a container creates. */
export async function preparePodman(lab: DriverLab): Promise<void> {
  const file = endpointFile(lab.folder);
  await mkdir(dirname(file), { recursive: true });
  await writeFile(file, (await engineEndpoint()) ?? `unix://${USUAL_SOCKET}`);
  const labels = (await labLabels(lab)).flatMap((label) => ['--label', label]);
  const present = (await docker('volume', 'ls', '--quiet')).split('\n');
  for (const name of volumesOf(lab.plan))
    if (!present.includes(name)) await docker('volume', 'create', ...labels, name);
}

function volumesOf(plan: LabPlan): string[] {
  const withData = [...membersOf(plan, 'etcd'), ...membersOf(plan, 'node')];
  return [sharedVolumeName(plan), ...withData.map((member) => dataVolumeName(plan, member))];
}

/** Points the `docker` command at podman if the lab is there, whichever engine is the user's default by now. */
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
