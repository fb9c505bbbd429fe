/** Opens the lab that Compose runs from the current folder. */
import { existsSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { findOwnContainer } from '../drivers/docker/own-container.ts';
import type { OpenLab } from '../drivers/driver.ts';
import { LabFolder } from '../folder/folder.ts';
import { ComposeDriver } from './driver.ts';
import { COMPOSE_LAB } from './plan.ts';
import { listServices, storedPlan } from './stored-plan.ts';
import { mountedProject } from './tool.ts';

/**
 * Opens the lab of the `docker-compose.yml` in the current folder or a parent folder. Returns undefined if
 * there is no such lab or its containers do not exist.
 */
export async function composeLab(): Promise<OpenLab | undefined> {
  const mounted = mountedProject();
  const folder = findFolder(mounted ?? process.cwd());
  if (folder === undefined) return undefined;

  // The project may have been started through a symbolic link.
  const isFromHere = (path: string) => existsSync(path) && realpathSync(path) === dirname(folder.path);
  const services =
    mounted === undefined
      ? (await listServices([])).filter(({ projectFolder }) => isFromHere(projectFolder))
      : await listServices((await findOwnContainer()).filter);

  const plan = await storedPlan(folder.images, services);
  return plan && { folder, plan, state: { version: 1, plan, down: [] }, driver: new ComposeDriver() };
}

/** The Compose lab has its own image cache, because Docker would create a missing `KUBELAB_HOME` as root. */
class ComposeFolder extends LabFolder {
  override get imageCache(): string {
    return join(this.path, 'image-cache');
  }
}

function findFolder(from: string): LabFolder | undefined {
  const folder = new ComposeFolder(COMPOSE_LAB, from);
  const isLab = [join(folder.path, 'pki'), folder.kubeconfig].some(existsSync);
  if (isLab && existsSync(join(from, 'docker-compose.yml'))) return folder;
  return dirname(from) === from ? undefined : findFolder(dirname(from));
}
