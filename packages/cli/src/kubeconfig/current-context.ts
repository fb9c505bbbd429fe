/** Finds out how kubectl would reach a lab with the kubeconfig files as they are now. */
import { harmless } from '@kubelab/component-base/errors';
import type { DriverLab } from '@kubelab/lab';
import type { Kubeconfig } from './kubeconfig-text.ts';
import { kubeconfigPaths, ownEntries, savedText } from './merge-kubeconfig.ts';

/**
 * Returns the namespace that kubectl uses for the lab. If the user's current context points to the lab (as
 * after `up --merge-kubeconfig`), that context's namespace is used. Otherwise the namespace comes from the
 * lab's own kubeconfig.
 */
export async function contextNamespace(
  lab: DriverLab,
  userFiles = kubeconfigPaths(undefined),
): Promise<string | undefined> {
  for (const files of [userFiles, [lab.folder.kubeconfig]]) {
    const { current, labClusters } = await readContexts(lab, files);
    if (current?.namespace && labClusters.includes(current.cluster)) return current.namespace;
  }
  return undefined;
}

/** Reports whether the files that kubectl reads have an entry for the lab. */
export async function isInKubeconfig(lab: DriverLab): Promise<boolean> {
  return (await labSelection(lab)) !== undefined;
}

/**
 * Returns the flags with which kubectl reaches the lab through the user's kubeconfig, or undefined if that
 * lacks the lab. The current context applies unless it is for another cluster, whose credentials would not
 * work.
 */
export async function labSelection(lab: DriverLab): Promise<string[] | undefined> {
  const { current, contexts, labClusters } = await readContexts(lab, kubeconfigPaths(undefined));
  const [first] = labClusters;
  if (first === undefined) return undefined;
  if (current !== undefined && labClusters.includes(current.cluster || first))
    return [`--cluster=${current.cluster || first}`];

  const candidates = contexts.filter(({ context }) => labClusters.includes(context?.cluster));
  const chosen = candidates.find(({ name, context }) => name === context?.cluster) ?? candidates[0];
  return chosen && [`--cluster=${chosen.context?.cluster}`, `--context=${chosen.name}`];
}

/** Returns the `cluster` entry of the current context. */
export async function currentCluster(files: readonly string[]) {
  const { clusters, current } = await mergeFiles(files);
  return clusters.find(({ name }) => name === current?.cluster)?.cluster;
}

async function readContexts(lab: DriverLab, files: readonly string[]) {
  const { clusters, contexts, current } = await mergeFiles(files);
  const own = (await ownEntries(lab).catch(harmless('a lab that never started is in no file')))
    ?.clusters?.[0];
  const labClusters = clusters
    .filter(({ cluster }) =>
      ['server', 'certificate-authority-data'].some((key) => own && cluster?.[key] === own.cluster?.[key]),
    )
    .map(({ name }) => name);
  return { contexts, labClusters, current };
}

/** Merges the files as kubectl does: missing ones are skipped, and the first to define a value wins. */
async function mergeFiles(files: readonly string[]) {
  const read = async (file: string): Promise<Kubeconfig> => {
    const text = await savedText(file);
    if (text === '') return {};
    const { parseConfig } = await import('@kubelab/api/config-file');
    return parseConfig(text, { allowsDuplicateKeys: true }) as Kubeconfig;
  };
  const configs =
    (await Promise.all(files.map(read)).catch(harmless('kubectl cannot use a broken kubeconfig either'))) ??
    [];
  const entries = (list: 'clusters' | 'contexts') =>
    configs
      .flatMap((config) => config[list] ?? [])
      .filter((entry, at, all) => entry && all.findIndex((other) => other?.name === entry.name) === at);

  const contexts = entries('contexts');
  const name = configs.map((config) => config['current-context']).find(Boolean);
  const current = contexts.find((entry) => entry.name === name)?.context;
  return { clusters: entries('clusters'), contexts, current };
}
