import {
  ignoring,
  Node,
  type NodeSelectorTerm,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '@kubelab/api';
import { isAtOrBelow, REMOVE_FOLDERS } from '@kubelab/api/node-data';
import type { KubeClient } from '@kubelab/client';
import { pathOfVolume, type StoredData } from '@kubelab/lab/saves';

const HOSTNAME = 'kubernetes.io/hostname';
/** The name suffix of kubelab's built-in storage provisioners. */
const LAB_PROVISIONERS = '.storage.kubelab.dev';

/** Returns the volumes whose data is stored only on this node, whether or not they still have a claim. */
export async function volumesOnlyOn(
  client: KubeClient,
  name: string,
  stored: readonly StoredData[],
): Promise<PersistentVolume[]> {
  const [{ items: volumes }, { items: nodes }, { items: pods }] = await Promise.all([
    client.list(PersistentVolume),
    client.list(Node),
    client.list(Pod),
  ]);
  return volumes.filter((volume) => {
    const withFiles = stored.flatMap(({ place, paths }) =>
      paths.some((path) => holds(path, volume)) ? place : [],
    );
    const places =
      withFiles.length > 0 && volume.spec?.nodeAffinity === undefined
        ? withFiles
        : placesOf(volume, nodes, pods);
    return !isBeingReclaimed(volume) && places.length > 0 && places.every((place) => place === name);
  });
}

function holds(folder: string, volume: PersistentVolume): boolean {
  return isAtOrBelow(pathOfVolume(volume) ?? '', folder);
}

/**
 * Names the files on a node that belong to none of the `named` volumes, and that nothing is about to delete.
 */
export function otherFiles(
  { handles, paths }: Pick<StoredData, 'handles' | 'paths'>,
  node: Node | undefined,
  named: readonly PersistentVolume[],
  all: readonly PersistentVolume[],
): string[] {
  const toRemove = node?.metadata.annotations?.[REMOVE_FOLDERS]?.split(',') ?? [];
  const isOrphan = (handle: string) =>
    !toRemove.includes(`node/${handle}`) && !all.some(({ spec }) => spec?.csi?.volumeHandle === handle);
  return [
    ...handles.filter(isOrphan).map((handle) => `volume ${handle}`),
    ...paths.filter((path) => !named.some((volume) => pathOfVolume(volume) === path)),
  ];
}

/**
 * Returns the nodes that store a volume's data. For a `hostPath` volume without node affinity, these are the
 * nodes where its pods run.
 */
function placesOf(volume: PersistentVolume, nodes: readonly Node[], pods: readonly Pod[]): string[] {
  const { nodeAffinity, hostPath, claimRef, csi } = volume.spec ?? {};
  // The affinity of a shared volume only limits where it is used.
  if (csi?.driver === 'shared.storage.kubelab.dev') return [];
  const terms = nodeAffinity?.required?.nodeSelectorTerms;
  if (terms !== undefined)
    return nodes
      .filter((node) => terms.some((term) => isNamedBy(term, node)))
      .map(({ metadata }) => metadata.name);
  if (hostPath === undefined || claimRef === undefined || isOfLab(volume)) return [];
  return pods
    .filter(({ metadata }) => metadata.namespace === claimRef.namespace)
    .filter(({ spec }) =>
      spec.volumes?.some((each) => each.persistentVolumeClaim?.claimName === claimRef.name),
    )
    .flatMap(({ spec }) => spec.nodeName ?? []);
}

function isNamedBy(
  { matchExpressions = [], matchFields = [] }: NodeSelectorTerm,
  { metadata }: Node,
): boolean {
  const { name, labels: own } = metadata;
  const labels: Record<string, string> = { [HOSTNAME]: name, ...own, 'metadata.name': name };
  const lists = [...matchExpressions, ...matchFields].filter(({ operator }) => operator === 'In');
  return lists.length > 0 && lists.every(({ key, values = [] }) => values.includes(labels[key] ?? ''));
}

/** Reports whether the volume is Released and its data is about to be deleted by its reclaim policy. */
function isBeingReclaimed({ spec, status }: PersistentVolume): boolean {
  return status?.phase === 'Released' && spec?.persistentVolumeReclaimPolicy !== 'Retain';
}

function isOfLab({ metadata }: PersistentVolume): boolean {
  const provisioner = metadata.annotations?.['pv.kubernetes.io/provisioned-by'] ?? '';
  return provisioner.endsWith(LAB_PROVISIONERS);
}

/** Returns the name of the volume's claim, or the volume's name if it is not bound. */
export function claimNameOf({ metadata, spec, status }: PersistentVolume): string {
  if (status?.phase !== 'Bound') return `volume ${metadata.name}`;
  return `${spec?.claimRef?.namespace}/${spec?.claimRef?.name}`;
}

/**
 * Deletes the claims that are bound to the volumes. A claim stays in Terminating while a pod uses it. If the
 * claim belongs to a StatefulSet, the StatefulSet recreates it once it is gone.
 */
export async function deleteClaims(client: KubeClient, volumes: readonly PersistentVolume[]): Promise<void> {
  // Skip Released volumes, because their claimRef may now refer to a different claim.
  for (const { spec } of volumes.filter(({ status }) => status?.phase === 'Bound')) {
    const { namespace, name = '' } = spec?.claimRef ?? {};
    await client.delete(PersistentVolumeClaim, { namespace, name }).catch(ignoring('NotFound'));
  }
}

/**
 * Deletes the PersistentVolumes of a removed node, because the node's provisioner can no longer delete them.
 */
export async function deleteVolumes(client: KubeClient, volumes: readonly PersistentVolume[]): Promise<void> {
  for (const { metadata } of volumes)
    await client.delete(PersistentVolume, { name: metadata.name }).catch(ignoring('NotFound'));
}
