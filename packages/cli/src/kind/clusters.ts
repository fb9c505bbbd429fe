/** Finds and deletes the labs that `kubelab kind` created. KIND-1: no other lab is listed, changed or deleted. */
import { LabFolder, labNames, openForRemoval, type OpenLab } from '@kubelab/lab';
import { membersOf } from '@kubelab/lab/plan';
import type { Reporter } from '../operations/reporter.ts';
import { labNameOf } from './core/names.ts';
import { removeKindContext } from './kubeconfig.ts';

export async function findCluster(cluster: string): Promise<OpenLab | undefined> {
  const lab = await openForRemoval(labNameOf(cluster));
  return lab?.plan.kindCluster === cluster ? lab : undefined;
}

export async function clusterNames(): Promise<string[]> {
  const names = await Promise.all(
    (await labNames()).map(async (name) => {
      const cluster = (await openForRemoval(name))?.plan.kindCluster;
      return cluster !== undefined && labNameOf(cluster) === name ? [cluster] : [];
    }),
  );
  return names.flat().toSorted();
}

export async function nodeNames(cluster: string): Promise<string[]> {
  const lab = await findCluster(cluster);
  return lab === undefined ? [] : membersOf(lab.plan, 'node').map(({ name }) => name);
}

/** Deletes a cluster. It is not an error if the cluster does not exist; its kubeconfig context is removed in either case. */
export async function deleteCluster(
  cluster: string,
  kubeconfig: string | undefined,
  report: Reporter,
): Promise<void> {
  const folder = new LabFolder(labNameOf(cluster));
  if ((await findCluster(cluster)) !== undefined) {
    const { downLab, describeRemoval } = await import('../operations/down.ts');
    report.info(describeRemoval(folder, await downLab({ name: folder.name }, report)));
  }
  await removeKindContext(cluster, folder, kubeconfig);
}
