import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type ComponentOptions, UsageError } from '@kubelab/component-base';
import { replaceFile, syncFileSystem } from '@kubelab/component-base/durable-files';
import { pathExists } from '@kubelab/component-base/path-exists';
import { type EngineRegistryInfo, registriesOfEngine } from '../core/engine-registries.ts';
import { membersOf } from '../core/plan.ts';
import { COMPOSE_PORTS_FILE } from '../core/publishing.ts';
import { IP_FAMILIES } from '../core/up-settings.ts';
import { CONTAINER_PATHS } from '../drivers/docker/containers.ts';
import { askEngine } from '../drivers/docker/engine-api.ts';
import { findOwnContainer, type OwnContainer } from '../drivers/docker/own-container.ts';
import { engineSettings } from '../folder/node-files.ts';
import { giveToOwnerOf } from '../folder/owners.ts';
import { labPkiPlan } from '../folder/pki.ts';
import { SaveFolder } from '../saves/save-folder.ts';
import { changeEnvFile, withProfiles } from './env-file.ts';
import { formerMtu } from './former-mtu.ts';
import { keepNetwork } from './keep-network.ts';
import { composePlan, EXTRA_NODES } from './plan.ts';
import { renewCertificates } from './renew-certificates.ts';
import { type EngineKind, nodePortNotice, refusalOfEngine } from './require-engine.ts';
import { inspectServices, listServices, portMappingsOf, serviceOf, storedPlan } from './stored-plan.ts';

const initFlags = {
  folder: {
    type: 'string',
    default: '/lab',
    description: 'the folder for certificates, kubeconfigs and images',
  },
  'api-port': { type: 'number', default: 6443, description: 'the port of the API on the host' },
  'ip-family': {
    type: 'string',
    default: 'ipv4',
    description: 'the IP family of the lab: ipv4, ipv6 or dual',
  },
  project: {
    type: 'string',
    description: "the folder of docker-compose.yml, whose owner becomes the owner of the lab's folder",
  },
} as const;

/**
 * The init service of `docker-compose.yml`. It creates or renews the certificates and kubeconfigs, and tells
 * the nodes how the machine's engine reaches registries.
 */
export const composeInit: ComponentOptions<typeof initFlags> = {
  name: 'compose-init',
  summary: 'Creates the certificates and kubeconfigs of the Compose lab, then exits.',
  flags: initFlags,
  async start({ flags, env, log, clock, fatal }) {
    // Also print an error as plain text, because a JSON log line is easy to miss in Compose's output, and no
    // other service starts after this failure.
    const fail = (summary: string, text: string) => {
      process.stderr.write(`Error: ${text}\n`);
      return fatal(summary);
    };
    const refusal = await refusalOfEngine(env);
    if (refusal !== undefined)
      return fail('the engine cannot run nodes', `${refusal}. See docs/machines.md for alternatives.`);
    const family = IP_FAMILIES.find((name) => name === flags['ip-family']);
    if (family === undefined)
      throw new UsageError(`invalid argument "${flags['ip-family']}" for "--ip-family" flag`);
    const { project } = flags;
    // The user who started the lab must be able to read the kubeconfig, edit .env, and delete the folder.
    const giveToUser = async () => {
      if (project === undefined) return;
      for (const path of [flags.folder, join(project, '.env')]) {
        const err = await giveToOwnerOf(join(project, 'docker-compose.yml'), path);
        if (err !== undefined) log.warn("could not change the owner of the lab's files", { err });
      }
    };

    const own = await findOwnContainer().catch((err: unknown) =>
      log.warn('could not identify the Compose project', { err }),
    );
    const isNew = !pathExists(join(flags.folder, 'pki/admin.crt'));
    if (project !== undefined) {
      const place = { project, folder: flags.folder, name: own?.project, hostPath: own?.projectFolder };
      const actualMtu = Number(await readFile('/sys/class/net/eth0/mtu', 'utf8'));
      const former = async () => (isNew || own === undefined ? undefined : formerMtu(own, actualMtu));
      const network = { family, mtu: env['KUBELAB_MTU'], actualMtu, formerMtu: former };
      const problem = await keepNetwork(place, network, log);
      if (problem !== undefined) {
        await giveToUser();
        return fail("the lab's network settings differ", problem);
      }
    }
    const plan = composePlan(flags['api-port'], family, EXTRA_NODES);
    if (isNew) await new SaveFolder(join(flags.folder, 'images')).setFirstDue(true);
    await renewCertificates(flags.folder, labPkiPlan(plan), { clock, log });
    const info = await askEngine<EngineRegistryInfo & EngineKind>('/info').catch((err: unknown) =>
      log.warn("could not read the engine's registry settings", { err }),
    );
    const notice = nodePortNotice(info ?? {});
    if (notice !== undefined) process.stderr.write(`${notice}\n`);
    const registries = registriesOfEngine(info ?? {});
    for (const node of [...membersOf(plan, 'node'), ...membersOf(plan, 'images')]) {
      const settings = engineSettings(plan, node, registries, `${CONTAINER_PATHS.config}/certs`);
      await writeFile(join(flags.folder, 'members', node.name, 'node.json'), JSON.stringify(settings));
    }
    // Docker would create these folders as root.
    for (const name of ['images', 'image-cache']) await mkdir(join(flags.folder, name), { recursive: true });

    if (project !== undefined && own !== undefined)
      await recordContainers(own, project, flags.folder).catch((err: unknown) =>
        log.warn("could not record the project's nodes and ports", { err }),
      );
    await giveToUser();
    await syncFileSystem(flags.folder);
    log.info('lab folder is ready', { folder: flags.folder });
  },
};

/**
 * Records the plan, the ports and the extra nodes of the project. Compose creates all containers before it
 * starts the first one.
 */
async function recordContainers(own: OwnContainer, project: string, folder: string): Promise<void> {
  const services = await listServices(own.filter);
  const [containers] = await Promise.all([
    inspectServices(services),
    storedPlan(join(folder, 'images'), services),
  ]);

  const ports = JSON.stringify(portMappingsOf(containers));
  await replaceFile(join(folder, 'members/images-1', COMPOSE_PORTS_FILE), ports);

  const extra = EXTRA_NODES.filter((name) => containers.some((each) => serviceOf(each) === name));
  await changeEnvFile(project, (text) => withProfiles(text, (profiles) => [...profiles, ...extra]));
}
