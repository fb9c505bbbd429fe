/** Manages a cluster's entries in the user's kubeconfig, using the same names and files as kind. */
import { statSync } from 'node:fs';
import { mkdir, readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { ifMissing, UsageError } from '@kubelab/component-base';
import type { DriverLab, LabFolder } from '@kubelab/lab';
import { inside, membersOf } from '@kubelab/lab/plan';
import { addContext, clusterIn, type Kubeconfig, removeContext } from '../kubeconfig/kubeconfig-text.ts';
import {
  changeKubeconfig,
  isOfLab,
  kubeconfigPaths,
  ownEntries,
  savedText,
} from '../kubeconfig/merge-kubeconfig.ts';
import { contextOf } from './core/names.ts';

/** Returns the file to add a context to: the first file in `$KUBECONFIG` that exists, or else the last. */
export function kubeconfigTarget(explicit: string | undefined): string {
  const paths = kubeconfigPaths(explicit);
  const path =
    paths.find((each) => statSync(each, { throwIfNoEntry: false })?.isFile()) ?? paths.at(-1) ?? '';
  // Fail if the target is a lab's own kubeconfig. Writing to another file instead would leave the caller's
  // kubectl pointing at the wrong cluster.
  if (isOfLab(path))
    throw new UsageError(
      `${path} is the kubeconfig of a lab, so no context can be added to it`,
      'unset KUBECONFIG, or choose another file with --kubeconfig',
    );
  return path;
}

/** Returns a kubeconfig that contains only this cluster. */
export async function kindKubeconfig(lab: DriverLab, isInternal: boolean): Promise<string> {
  return (await adding(lab, isInternal, 'kubeconfig'))('');
}

export async function addKindContext(lab: DriverLab, path: string, isInternal: boolean): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  await changeKubeconfig(path, await adding(lab, isInternal, path));
}

/**
 * Removes the cluster's entries from all files. Entries that the real kind wrote under the same name are
 * kept.
 */
export async function removeKindContext(
  cluster: string,
  folder: LabFolder,
  explicit?: string,
): Promise<void> {
  const name = contextOf(cluster);
  const isOurs = (text: string, path: string) =>
    [clusterIn(text, path, name)?.extensions].flat().some((each) => isDeepStrictEqual(each, markOf(folder)));
  for (const path of kubeconfigPaths(explicit)) {
    if (isOfLab(path) || !(await savedText(path)).includes(name)) continue;
    await changeKubeconfig(path, (text) =>
      isOurs(text, path) ? removeContext(text, path, name) : undefined,
    );
  }
}

/**
 * Returns the server address for an internal kubeconfig. Normally this is the load balancer, which is
 * reachable only on the lab's own network. If the lab has joined the Docker network `kind`, it is the
 * container name of an API server instead.
 */
async function internalServer(plan: DriverLab['plan']): Promise<object> {
  const [member] = membersOf(plan, plan.isOnKindNetwork === true ? 'apiserver' : 'lb');
  if (member === undefined) return {};
  if (member.kind === 'lb') return { server: `https://${inside(member, 'rest')}` };
  const { containerName } = await import('@kubelab/lab/docker');
  return {
    server: `https://${member.host ?? containerName(plan, member)}:${member.ports.rest}`,
    'tls-server-name': 'kubernetes',
  };
}

/** Returns a function that adds the cluster to the text of a kubeconfig. */
async function adding({ folder, plan }: DriverLab, isInternal: boolean, file: string) {
  const own = await ownEntries({ folder, plan });
  // As with kind, the user is kubeadm's administrator, who does not bypass authorization. A cluster from an
  // earlier version of kubelab gets that certificate when it is next started.
  const admin = join(folder.path, 'pki/admin.conf');
  const adminText = await readFile(admin, 'utf8').catch(ifMissing);
  const { users } = adminText === undefined ? own : (JSON.parse(adminText) as Kubeconfig);
  const cluster = {
    ...own.clusters?.[0]?.cluster,
    ...(isInternal ? await internalServer(plan) : {}),
    extensions: [markOf(folder)],
  };
  const name = contextOf(plan.kindCluster ?? '');
  // Do not restore the previous context on "kind delete cluster", so that a script's next kubectl call cannot
  // reach another cluster.
  return (text: string) =>
    addContext(text, file, { ...own, ...(users && { users }), clusters: [{ cluster }] }, name, {
      restoresPrevious: false,
    });
}

function markOf(folder: LabFolder) {
  return { name: 'kubelab.dev/lab', extension: { folder: folder.path } };
}
