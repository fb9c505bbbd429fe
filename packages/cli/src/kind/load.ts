/** Checks the arguments of `kind load`. As in kind, all of them are checked before anything is loaded. */
import { existsSync } from 'node:fs';
import type { OpenLab } from '@kubelab/lab';
import { type MemberPlan, membersOf } from '@kubelab/lab/plan';
import { failingWith, NOT_INSTALLED } from '@kubelab/lab/processes';
import { docker, NO_SUCH_OBJECT } from '@kubelab/lab/docker';
import { findCluster } from './clusters.ts';

export interface ImagesToLoad {
  readonly lab: OpenLab;
  readonly sources: readonly ({ readonly image: string } | { readonly file: string })[];
  /** Undefined means all nodes. */
  readonly nodes: readonly MemberPlan[] | undefined;
}

export async function dockerImagesToLoad(
  cluster: string,
  images: readonly string[],
  nodes: readonly string[] = [],
): Promise<ImagesToLoad> {
  if (images.length === 0) throw new Error('a list of image names is required');
  // Opening the cluster also configures `docker` to use the cluster's container engine.
  const lab = await findCluster(cluster);
  for (const image of images) {
    const id = await docker('image', 'inspect', '--format', '{{.Id}}', '--', image).catch(
      failingWith(NO_SUCH_OBJECT, NOT_INSTALLED, /invalid reference/),
    );
    if (id === undefined) throw new Error(`image: "${image}" not present locally`);
  }
  return { ...target(lab, cluster, nodes), sources: [...new Set(images)].map((image) => ({ image })) };
}

export async function archivesToLoad(
  cluster: string,
  files: readonly string[],
  nodes: readonly string[] = [],
): Promise<ImagesToLoad> {
  if (files.length === 0) throw new Error('name of image archive is required');
  const missing = files.find((file) => !existsSync(file));
  if (missing !== undefined) throw new Error(`stat ${missing}: no such file or directory`);
  return { ...target(await findCluster(cluster), cluster, nodes), sources: files.map((file) => ({ file })) };
}

function target(lab: OpenLab | undefined, cluster: string, wanted: readonly string[]) {
  if (lab === undefined) throw new Error(`no nodes found for cluster "${cluster}"`);
  const all = membersOf(lab.plan, 'node');
  const unknown = wanted.find((name) => !all.some((node) => node.name === name));
  if (unknown !== undefined) throw new Error(`unknown node: "${unknown}"`);
  return { lab, nodes: wanted.length === 0 ? undefined : all.filter(({ name }) => wanted.includes(name)) };
}
