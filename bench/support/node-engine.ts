import { existsSync } from 'node:fs';
import Docker from 'dockerode';
import type { TestLab } from '../../tests/support/lab.ts';
import { memberProcesses } from './lab-processes.ts';

/**
 * Returns a Docker client for the container engine inside a node. It connects to the socket through the
 * node's file system.
 */
export async function nodeEngine(lab: TestLab, node: string): Promise<Docker> {
  for (const { pid, words } of await memberProcesses(lab, node)) {
    const socketPath = `/proc/${pid}/root/run/docker.sock`;
    if (words[0]?.endsWith('dockerd') === true && existsSync(socketPath)) return new Docker({ socketPath });
  }
  throw new Error(`${node} has no running Docker engine`);
}

/**
 * The options for creating copies of a pod's two containers: the pause container (`sandbox`) and the
 * application container (`app`).
 */
export interface PodRecipe {
  readonly sandboxId: string;
  readonly sandbox: Docker.ContainerCreateOptions;
  readonly app: Docker.ContainerCreateOptions;
}

/**
 * Inspects a running pod's containers in the Docker engine, and returns the options for creating copies of
 * them.
 */
export async function recipeOf(engine: Docker, podName: string): Promise<PodRecipe> {
  const containers = await engine.listContainers();
  const find = async (prefix: string) => {
    const summary = containers.find(({ Names }) => Names[0]?.startsWith(`/${prefix}_${podName}_`));
    if (summary === undefined) throw new Error(`Docker has no container ${prefix}_${podName}`);
    return engine.getContainer(summary.Id).inspect();
  };
  const [sandbox, app] = [await find('k8s_POD'), await find('k8s_web')];
  return { sandboxId: sandbox.Id, sandbox: optionsOf(sandbox), app: optionsOf(app) };
}

/**
 * Returns the options for creating a copy of a container. Omits the host name, domain name and exposed ports,
 * and the labels that would make the kubelet manage the copy.
 */
function optionsOf({ Config, HostConfig }: Docker.ContainerInspectInfo): Docker.ContainerCreateOptions {
  const { Hostname: _hostname, Domainname: _domain, Labels: _labels, ExposedPorts: _ports, ...rest } = Config;
  return { ...rest, HostConfig };
}

/**
 * Creates and starts a pod's pause and application containers, and returns the elapsed time in milliseconds.
 * The containers are then removed, which is not timed.
 */
export async function createAndStart(engine: Docker, recipe: PodRecipe): Promise<number> {
  const startMs = performance.now();
  const sandbox = await engine.createContainer(recipe.sandbox);
  await sandbox.start();
  const appOptions = JSON.stringify(recipe.app).replaceAll(recipe.sandboxId, sandbox.id);
  const app = await engine.createContainer(JSON.parse(appOptions) as Docker.ContainerCreateOptions);
  await app.start();
  const tookMs = performance.now() - startMs;
  for (const container of [app, sandbox]) await container.remove({ force: true });
  return tookMs;
}
