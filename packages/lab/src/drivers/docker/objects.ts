import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { hasCode } from '@kubelab/component-base/errors';
import { pathExists } from '@kubelab/component-base/path-exists';
import { type LabPlan, machineName } from '../../core/plan.ts';
import type { LabFolder } from '../../folder/folder.ts';
import { hasForeignFolder } from '../../folder/owners.ts';
import { failingWith } from '../../run.ts';
import type { DriverLab } from '../driver.ts';
import { BEING_REMOVED, docker, NO_SUCH_OBJECT } from './engine.ts';
import { ensureImage } from './image.ts';

/**
 * The labels set on every Docker object of a lab. They hold the lab's name and folder on this machine, and an
 * id that distinguishes the lab from earlier labs with the same name.
 */
export const LABELS = {
  lab: 'kubelab.lab',
  folder: 'kubelab.folder',
  id: 'kubelab.id',
  /**
   * These labels are set only on containers: the member's name, a hash of its arguments, and its settings.
   */
  member: 'kubelab.member',
  spec: 'kubelab.spec',
  startedWith: 'kubelab.started-with',
  /** The version of kubelab that a member's container runs. Compose sets it too. */
  version: 'kubelab.version',
  /** An additional network that the container is connected to, besides the lab's network. */
  otherNetwork: 'kubelab.other-network',
  /** The only label of a container that runs one command for a lab. It holds the lab's folder. */
  helper: 'kubelab.helper',
} as const;

/** The labels that Compose gives to the containers of a project. */
export const COMPOSE_LABELS = {
  project: 'com.docker.compose.project',
  service: 'com.docker.compose.service',
  folder: 'com.docker.compose.project.working_dir',
  files: 'com.docker.compose.project.config_files',
  /**
   * The value is `True` if `docker compose run` created the container, and `False` if it is a regular service
   * container.
   */
  oneOff: 'com.docker.compose.oneoff',
} as const;

export interface LabObject {
  readonly kind: 'container' | 'volume' | 'network';
  readonly id: string;
  /** The lab's name on this machine. */
  readonly lab: string;
  readonly folder: string;
  readonly labId: string;
}

/**
 * Returns the lab's ID, which is a hash of its CA certificate. A lab that is recreated with the same name and
 * folder has a new certificate, and therefore a different ID.
 */
export async function labId(folder: LabFolder): Promise<string> {
  const authority = await readFile(join(folder.path, 'pki/ca.crt'));
  return createHash('sha256').update(authority).digest('hex').slice(0, 12);
}

export async function labLabels({ folder, plan }: DriverLab): Promise<string[]> {
  return [
    `${LABELS.lab}=${machineName(plan)}`,
    `${LABELS.folder}=${folder.path}`,
    `${LABELS.id}=${await labId(folder)}`,
  ];
}

/**
 * Returns the `docker` arguments that start a helper container for the lab in `folder`. A Compose lab has no
 * folder. `--rm` has no effect if the client is killed before it starts the container, so `removeObjects`
 * also looks for the label.
 */
export function runHelper(folder = ''): string[] {
  return ['run', '--rm', `--label=${LABELS.helper}=${folder}`];
}

async function allObjects(): Promise<LabObject[]> {
  const filter = ['--filter', `label=${LABELS.lab}`];
  const labels = `{{.Label "${LABELS.lab}"}}\t{{.Label "${LABELS.folder}"}}\t{{.Label "${LABELS.id}"}}`;
  const [containers, volumes, networks] = await Promise.all([
    docker('ps', '--all', ...filter, '--format', `{{.ID}}\t${labels}`),
    docker('volume', 'ls', ...filter, '--format', `{{.Name}}\t${labels}`),
    docker('network', 'ls', ...filter, '--format', `{{.ID}}\t${labels}`),
  ]);
  return [...rows(containers, 'container'), ...rows(volumes, 'volume'), ...rows(networks, 'network')];
}

function rows(text: string, kind: LabObject['kind']): LabObject[] {
  return text
    .split('\n')
    .filter(Boolean)
    .map((line) => {
      const [id = '', lab = '', folder = '', labId = ''] = line.split('\t');
      return { kind, id, lab, folder, labId };
    });
}

/**
 * Throws if the engine has objects from another lab with the same name, because they would be mistaken for
 * this lab's objects.
 */
export async function refuseOtherLabs({ folder, plan }: DriverLab): Promise<void> {
  const own = await labId(folder);
  const name = machineName(plan);
  const foreign = (await allObjects()).find((object) => object.lab === name && object.labId !== own);
  if (foreign === undefined) return;
  throw new Error(
    isOurs(foreign, folder)
      ? `Docker still has resources of an earlier lab "${folder.name}": run "kubelab down --name ${folder.name}" to remove them`
      : `Docker already has a lab "${name}", stored in ${foreign.folder}: choose another --name`,
  );
}

/**
 * Returns the image that the lab's existing containers use, if any. Reusing it avoids an image build after
 * kubelab was updated.
 */
export async function imageInUse(plan: LabPlan): Promise<string | undefined> {
  return (
    await docker('inspect', '--format', '{{.Image}}', `${machineName(plan)}-images-1`).catch(
      failingWith(NO_SUCH_OBJECT),
    )
  )?.trim();
}

/**
 * Removes this lab's containers, volumes and networks, and those of an orphaned lab with the same name.
 * Returns how many were removed.
 */
export async function removeObjects(folder: LabFolder): Promise<number> {
  const ours = (await allObjects()).filter(
    (object) => object.folder === folder.path || (object.lab === folder.name && isOurs(object, folder)),
  );
  const ids = (kind: LabObject['kind']) => ours.filter((object) => object.kind === kind).map(({ id }) => id);
  const remove = async (words: readonly string[], list: readonly string[]) => {
    if (list.length > 0) await docker(...words, ...list);
  };

  await remove(['rm', '--force', '--volumes'], ids('container'));
  // Helpers are listed only now, because the image server starts one when it sees a node disappear.
  const helpers = await docker('ps', '--all', '--quiet', '--filter', `label=${LABELS.helper}=${folder.path}`);
  await remove(['rm', '--force'], helpers.split('\n').filter(Boolean)).catch(failingWith(BEING_REMOVED));

  await Promise.all([remove(['volume', 'rm'], ids('volume')), remove(['network', 'rm'], ids('network'))]);
  return ours.length;
}

/**
 * Reports whether the Docker object belongs to the lab in `folder`, or is orphaned because its own lab's
 * `lab.json` no longer exists.
 */
function isOurs(object: LabObject, folder: LabFolder): boolean {
  try {
    return object.folder === folder.path || !pathExists(join(object.folder, 'lab.json'));
  } catch (error) {
    // Another user of the same engine has a lab with this name.
    if (hasCode(error, 'EACCES', 'EPERM')) return false;
    throw error;
  }
}

/**
 * Makes the user the owner of files that containers wrote to the lab's folder as root. Examples are an
 * interrupted upload and a control-plane node's `/etc/kubernetes`. Only root can change owners, so this runs
 * in a container.
 */
export async function takeFilesBack({ path }: LabFolder, labImage: string | undefined): Promise<void> {
  const parts: string[] = [];
  for (const part of ['images', 'members', 'data'])
    if (await hasForeignFolder(join(path, part))) parts.push(`/lab/${part}`);
  if (parts.length === 0) return;
  const image = labImage ?? (await ensureImage(() => undefined));
  const options = ['--network=none', '--security-opt=label=disable', '--volume', `${path}:/lab`];
  await docker(
    ...runHelper(path),
    ...options,
    '--entrypoint=chown',
    image,
    '-hR',
    '--reference=/lab',
    ...parts,
  );
}
