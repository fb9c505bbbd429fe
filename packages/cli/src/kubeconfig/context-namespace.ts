import { homedir } from 'node:os';
import { delimiter, join } from 'node:path';
import { harmless } from '@kubelab/component-base/errors';
import { pathExists } from '@kubelab/component-base/path-exists';

interface Kubeconfig {
  readonly 'current-context'?: string;
  readonly contexts?: readonly { name: string; context?: { cluster?: string; namespace?: string } }[] | null;
  readonly clusters?: readonly { name: string; cluster?: { server?: string } }[] | null;
}

/**
 * Returns the namespace that kubectl uses for the lab. If the user's current context points to the lab (as after `up --merge-kubeconfig`),
 * that context's namespace is used. Otherwise the namespace comes from the lab's own kubeconfig.
 */
export async function contextNamespace(
  labKubeconfig: string,
  userFiles = (process.env.KUBECONFIG || join(homedir(), '.kube/config')).split(delimiter),
): Promise<string | undefined> {
  const own = await currentContext([labKubeconfig]);
  const users = await currentContext(userFiles).catch(
    harmless('kubectl cannot use a broken kubeconfig either'),
  );
  return (users?.server === own.server ? users?.namespace : undefined) || own.namespace;
}

/** Merges the files as kubectl does: missing ones are skipped, and the first to define a value wins. */
async function currentContext(files: readonly string[]) {
  const { readConfigFile } = await import('@kubelab/client');
  const configs = (await Promise.all(
    files.map((file) =>
      readConfigFile(file).catch((error: unknown) => {
        // As in kubectl, a missing file is skipped.
        if (pathExists(file)) throw error;
        return {};
      }),
    ),
  )) as Kubeconfig[];
  const current = configs.map((config) => config['current-context']).find(Boolean);
  const { context } =
    configs.flatMap(({ contexts }) => contexts ?? []).find(({ name }) => name === current) ?? {};
  const { cluster } =
    configs.flatMap(({ clusters }) => clusters ?? []).find(({ name }) => name === context?.cluster) ?? {};
  return { server: cluster?.server, namespace: context?.namespace };
}
