/** Builds the environments for the user's commands, so that they cannot reach another cluster by accident. */
import { mkdir, readdir, symlink } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { expecting } from '@kubelab/component-base/errors';

type Environment = NodeJS.ProcessEnv & { readonly KUBECONFIG: string };

export interface Sandbox {
  /** The environment for the setup, workload and check commands. */
  readonly direct: Environment;
  /** The operator's environment variables, which make the operator connect through the proxy. */
  readonly operator: Environment;
}

/**
 * Environment variables that could point a client at another cluster. They are removed, because clients
 * prefer them to a kubeconfig.
 */
const OTHER_CLUSTERS = /^(KUBERNETES_(SERVICE_|PORT|MASTER)|HELM_KUBE|KUBECACHEDIR$)/;

/**
 * Creates two sets of environment variables: one for the operator and one for direct access to the cluster.
 * Each has its own home folder, because some programs ignore `KUBECONFIG` and read `~/.kube/config`. That
 * folder has symlinks to everything in the user's home except `.kube`.
 */
export async function createSandbox(folder: string, env: NodeJS.ProcessEnv): Promise<Sandbox> {
  const kept = Object.fromEntries(Object.entries(env).filter(([name]) => !OTHER_CLUSTERS.test(name)));
  const entries = (await readdir(homedir()).catch(expecting('ENOENT', 'ENOTDIR', 'EACCES'))) ?? [];
  const create = async (name: string): Promise<Environment> => {
    const home = join(folder, name);
    await mkdir(join(home, '.kube'), { recursive: true });
    for (const entry of entries)
      if (entry !== '.kube') await symlink(join(homedir(), entry), join(home, entry));
    return { ...kept, HOME: home, KUBECONFIG: join(home, '.kube/config') };
  };
  return { direct: await create('home'), operator: await create('operator-home') };
}
