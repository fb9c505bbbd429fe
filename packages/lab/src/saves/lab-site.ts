import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { UsageError } from '@kubelab/component-base';
import { MEMBER_KINDS, membersOf } from '../core/plan.ts';
import { isUpstream } from '../core/upstream.ts';
import { containerName } from '../drivers/docker/containers.ts';
import { writeNodeFiles } from '../folder/node-files.ts';
import { ensurePki } from '../folder/pki.ts';
import { gatewayAccess } from '../folder/store-access.ts';
import { type OpenLab, setDown } from '../open.ts';
import { inTurns } from '../operate.ts';
import type { Place } from './volume-archive.ts';
import { holdContainers, placesInContainers } from './in-containers.ts';
import { SaveFolder } from './save-folder.ts';
import type { Revived, Site } from './site.ts';

/** The site of a lab whose plan is known. Throws a usage error for a lab that can have no saves. */
export function labSite(lab: OpenLab): Site {
  const { plan, driver } = lab;
  if (plan.joined !== undefined)
    throw new UsageError(
      `${plan.name} is a node of lab "${plan.joined.lab}"`,
      'save or reset that lab instead',
    );
  if (isUpstream(plan, 'apiserver'))
    throw new UsageError(
      `a reset has to read pods and nodes, and the kube-apiserver of lab "${plan.name}" stores them in protobuf`,
    );
  return {
    saves: new SaveFolder(lab.folder.images),
    access: () => gatewayAccess(lab),
    nodes: () =>
      Promise.resolve(Object.fromEntries(membersOf(plan, 'node').map(({ name, node = {} }) => [name, node]))),
    places: () => placesOf(lab),
    revive: (except = []) => revive(lab, except),
    async hold(kinds) {
      const members = plan.members.filter(({ kind }) => kinds.includes(kind));
      // The driver's own start would first look whether the members' image has to be built anew.
      if (plan.driver === 'docker' && members.every(({ host }) => host === undefined))
        return holdContainers(
          members.map((member) => containerName(plan, member)),
          plan.light === true,
        );
      await Promise.all(members.map((member) => driver.kill(lab, member)));
      return () => driver.start(lab, members);
    },
  };
}

async function placesOf(lab: OpenLab): Promise<Place[]> {
  const { plan, folder } = lab;
  const nodes = membersOf(plan, 'node');
  if (plan.driver === 'docker') {
    const states = await lab.driver.status(lab);
    const isRunning = (name: string) => states.get(name)?.state === 'running';
    return placesInContainers(
      nodes.map((node) => ({
        name: node.name,
        container: containerName(plan, node),
        isRunning: isRunning(node.name),
      })),
    );
  }
  // Other systems lack GNU's tar and find. They only have hollow nodes, whose pods write no files.
  if (process.platform !== 'linux') return [];
  const local = async (name: string, path: string) => {
    // A folder that cannot be read must not be saved as empty.
    const isEmpty = await readdir(path).then(
      (entries) => entries.length === 0,
      (error: NodeJS.ErrnoException) => error.code === 'ENOENT',
    );
    return { name, path, via: [], isEmpty };
  };
  return Promise.all([
    ...nodes.map(({ name }) => local(name, join(folder.data(name), 'kubelet/volumes'))),
    local('shared', folder.data('shared-volumes')),
  ]);
}

async function revive(lab: OpenLab, except: readonly string[]): Promise<Revived[]> {
  const { plan, driver } = lab;
  const states = await driver.status(lab);
  const stateOf = (name: string) => states.get(name)?.state ?? 'down';
  const members = MEMBER_KINDS.flatMap((kind) => membersOf(plan, kind)).filter(
    ({ name }) => !except.includes(name),
  );
  const paused = members.filter(({ name }) => stateOf(name) === 'paused');
  const down = members.filter(({ name }) => stateOf(name) === 'down' || stateOf(name) === 'restarting');
  const cut = members.filter(
    ({ name }) => states.get(name)?.isCut === true || existsSync(lab.folder.cutFile(name)),
  );
  const reconnect = () => inTurns(cut, (member) => driver.reconnect(lab, member));
  await inTurns(paused, (member) => driver.resume(lab, member));
  if (lab.state.down.length > 0) await setDown(lab, (names) => names.filter((name) => except.includes(name)));
  if (down.length > 0) await driver.clearLeftovers(lab);
  // A node may be new, or the machine may have been restarted.
  if (plan.compose === undefined && down.some(({ kind }) => kind === 'node')) {
    await ensurePki(lab);
    await writeNodeFiles(lab);
    await driver.prepare(lab, () => undefined);
  }
  // The signal that reconnects a process would end one that is just starting, while a container has to run for it.
  if (plan.driver !== 'docker') await reconnect();
  if (down.length > 0) await driver.start(lab, down);
  if (plan.driver === 'docker') await reconnect();
  return [...new Set([...down, ...paused, ...cut])].map((member) => ({
    name: member.name,
    wasDown: down.includes(member),
  }));
}
