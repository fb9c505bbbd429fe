/** Finds the labs that `kubelab kind` created. KIND-1: no other lab is listed, changed or deleted. */
import { labNames, openForRemoval, type OpenLab } from '@kubelab/lab';
import { membersOf } from '@kubelab/lab/plan';
import { labNameOf } from './core/names.ts';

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
