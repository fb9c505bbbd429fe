/**
 * Makes a Compose lab keep its IP family and MTU. Both come from additional Compose files, and a command
 * without those files would recreate the network. `COMPOSE_FILE` in `.env` selects them for later commands.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ServiceCIDR } from '@kubelab/api';
import type { Logger } from '@kubelab/component-base';
import { replaceFile } from '@kubelab/component-base/durable-files';
import { harmless, ifMissing } from '@kubelab/component-base/errors';
import { pathExists } from '@kubelab/component-base/path-exists';
import { COMPOSE_FILE, composeCommand, overlayOf } from '../core/compose-command.ts';
import type { LabIpFamily } from '../core/settings.ts';
import { IP_FAMILIES } from '../core/up-settings.ts';
import { USUAL_MTU } from '../drivers/docker/core/engine.ts';
import { objectOf, REGISTRY } from '../saves/core/objects.ts';
import { FIRST_READY, SaveFolder } from '../saves/save-folder.ts';
import { changeEnvFile, readEnvFile, variableIn, withVariable } from './env-file.ts';
import { composePlan } from './plan.ts';

const FAMILY_FILE = 'ip-family';
/** Compose only reads this file by itself if `COMPOSE_FILE` is not set. */
const USERS_FILE = 'docker-compose.override.yml';

interface Network {
  readonly family: LabIpFamily;
  readonly mtu?: string | undefined;
  /** The MTU that the network has. Compose before 2.31 does not change an existing network. */
  readonly actualMtu: number;
  /** Returns the MTU that the lab had with an earlier version of kubelab, unless it was the usual one. */
  formerMtu(): Promise<string | undefined>;
}

interface Place {
  /** The folder of `docker-compose.yml` and the lab's folder, as this process sees them. */
  readonly project: string;
  readonly folder: string;
  /** The name of the Compose project, and its folder on the host. */
  readonly name?: string | undefined;
  readonly hostPath?: string | undefined;
}

/**
 * Records the lab's network settings. A new lab takes the `given` ones, and an existing lab can only get
 * another MTU. Returns an error message if the lab was started without its settings, and so must not run.
 */
export async function keepNetwork(place: Place, given: Network, log: Logger): Promise<string | undefined> {
  const { project, folder, name, hostPath = '' } = place;
  const text = await readEnvFile(project);
  const isOnWindows = /^(\w:|\\)\\/.test(hostPath);
  const separator = variableIn(text, 'COMPOSE_PATH_SEPARATOR') || (isOnWindows ? ';' : ':');
  const listed = variableIn(text, 'COMPOSE_FILE').split(separator).filter(Boolean);
  const selected = listed.flatMap((file) => overlayOf(file) ?? []).toSorted();

  const recorded = await readFile(join(folder, FAMILY_FILE), 'utf8').catch(ifMissing);
  const known = IP_FAMILIES.find((each) => each === recorded?.trim());
  // IPv4 is also what a command without the lab's files asks for.
  const family = known ?? (given.family === 'ipv4' ? await familyOfFirstSave(folder) : given.family);
  const mtu = given.mtu ?? (known === undefined ? await given.formerMtu() : undefined);
  if (known === undefined) await replaceFile(join(folder, FAMILY_FILE), `${family}\n`);
  const hasMtu = mtu !== undefined || (known !== undefined && selected.includes('mtu'));
  const lacksMtu = hasMtu && given.mtu === undefined && given.actualMtu >= USUAL_MTU;

  const overlays = [family !== 'ipv4' && family, hasMtu && 'mtu'].filter(Boolean);
  const usual = [COMPOSE_FILE, ...(pathExists(join(project, USERS_FILE)) ? [USERS_FILE] : [])];
  const others = listed.length === 0 ? usual : listed.filter((file) => overlayOf(file) === undefined);
  const files = others.toSpliced(1, 0, ...overlays.map((each) => `docker-compose.${each}.yml`));
  const list = files.join() === usual.join() ? '' : files.join(separator);
  await changeEnvFile(project, () => {
    const withFiles = selected.join() === overlays.join() ? text : withVariable(text, 'COMPOSE_FILE', list);
    return mtu === undefined ? withFiles : withVariable(withFiles, 'KUBELAB_MTU', mtu);
  }).catch((err: unknown) =>
    log.warn("could not write .env, so name the lab's files in every command", { err }),
  );
  if (family === given.family && !lacksMtu) return undefined;

  const compose = composeCommand({ project: name });
  const [problem, change] =
    family === given.family
      ? ['this command lacks docker-compose.mtu.yml', 'the default MTU, remove that file from .env']
      : [
          `the lab's IP family is ${family}, not ${given.family}`,
          `another family, run "${compose} down -v" and delete ./lab`,
        ];
  return [
    `${problem}. The lab's data is unchanged. To start the lab, run this in the folder of ${COMPOSE_FILE}:`,
    `  ${compose} down`,
    `  ${composeCommand({ project: name, files })} up -d`,
    `To use ${change}.`,
  ].join('\n');
}

/** kubelab 0.8.0 and earlier did not record the family, but the first save has the Service range. */
async function familyOfFirstSave(folder: string): Promise<LabIpFamily> {
  const saves = new SaveFolder(join(folder, 'images'));
  const objects = await saves
    .read(FIRST_READY)
    .then((save) => saves.objectsOf(save))
    .catch(harmless('a lab must also start without a usable save'));
  const range = objectOf<ServiceCIDR>(
    objects?.get(`${REGISTRY}servicecidrs/kubernetes`),
  )?.spec?.cidrs?.join();
  return IP_FAMILIES.find((each) => composePlan(undefined, each).serviceCidr === range) ?? 'ipv4';
}
