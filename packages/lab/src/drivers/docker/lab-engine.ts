/** What the `docker` driver does differently on podman, on rootless engines and in virtual machines. */
import { mkdir, readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { replaceFile } from '@kubelab/component-base/durable-files';
import { ifMissing } from '@kubelab/component-base/errors';
import { USUAL_SOCKET } from './core/engine.ts';
import { type LabPlan, membersOf } from '../../core/plan.ts';
import type { LabFolder } from '../../folder/folder.ts';
import type { DriverLab } from '../driver.ts';
import { ownVolumeNames, sharedVolumeName, WITHOUT_SELINUX_LABEL } from './containers.ts';
import { docker } from './engine.ts';
import { labLabels, runHelper } from './objects.ts';
import { engineEndpoint, type EngineKind, useNativePlatform } from './probe.ts';

/** The value that DOCKER_HOST had in this process before a lab replaced it. */
let replaced: { readonly host: string | undefined } | undefined;

function endpointFile(folder: LabFolder): string {
  return folder.data('engine-endpoint');
}

/** Records the engine's endpoint in the lab's folder. Skipped for rootful Docker. */
export async function prepareEngine(lab: DriverLab, { isPodman, isRootless }: EngineKind): Promise<void> {
  if (!isPodman && !isRootless) return;
  const file = endpointFile(lab.folder);
  await mkdir(dirname(file), { recursive: true });
  await replaceFile(file, (await engineEndpoint()) ?? `unix://${USUAL_SOCKET}`);
  if (isPodman) await createVolumes(lab);
}

/**
 * Throws if the Docker engine cannot access the lab's folder. Without this check, the engine would mount an
 * empty folder, and the lab's components would wait forever for their certificates.
 */
export async function requireSharedFolder({ path }: LabFolder, image: string): Promise<void> {
  const options = ['--pull=never', '--network=none', `--security-opt=${WITHOUT_SELINUX_LABEL}`];
  const check = ['--entrypoint=sh', image, '-c', 'test ! -e /lab/lab.json || echo found'];
  const answer = await docker(...runHelper(path), ...options, '--volume', `${path}:/lab:ro`, ...check);
  if (answer.includes('found')) return;
  throw new Error(
    `the Docker engine cannot read the lab's folder ${path}: share it with Docker under the same path, ` +
      'or set KUBELAB_HOME (TMPDIR for createLab and crashtest) to a shared folder, such as one in your home folder',
  );
}

/**
 * Creates the lab's volumes in advance, because podman drops the labels of volumes that are created together
 * with a container.
 */
async function createVolumes(lab: DriverLab): Promise<void> {
  const labels = (await labLabels(lab)).flatMap((label) => ['--label', label]);
  const present = (await docker('volume', 'ls', '--quiet')).split('\n');
  for (const name of volumesOf(lab.plan))
    if (!present.includes(name)) await docker('volume', 'create', ...labels, name);
}

function volumesOf(plan: LabPlan): string[] {
  const withData = [...membersOf(plan, 'etcd'), ...membersOf(plan, 'node')];
  return [sharedVolumeName(plan), ...withData.flatMap((member) => ownVolumeNames(plan, member))];
}

/**
 * Points the `docker` command at the engine that the lab was created on, even if the user's default has
 * changed.
 */
export async function useEngineOf(folder: LabFolder): Promise<void> {
  useNativePlatform();
  const endpoint = await readFile(endpointFile(folder), 'utf8').catch(ifMissing);
  if (endpoint !== undefined) {
    replaced ??= { host: process.env.DOCKER_HOST };
    process.env.DOCKER_HOST = endpoint;
  } else if (replaced !== undefined) {
    if (replaced.host === undefined) delete process.env.DOCKER_HOST;
    else process.env.DOCKER_HOST = replaced.host;
    replaced = undefined;
  }
}
