/** Reads from a lab's objects who uses its volumes, and which volumes cannot be copied. Pure. */
import {
  claimNameOf,
  type KubeObject,
  type Node,
  nodeSelectorMatcher,
  type PersistentVolume,
  type Pod,
} from '@kubelab/api';
import { hostPathKind, type VolumeUser } from '@kubelab/api/node-data';
import { normalPath, pathOfVolume } from './data-folders.ts';
import { NODES, objectOf, type Objects, PODS, VOLUMES } from './objects.ts';

const PREFIXES = [
  NODES,
  PODS,
  VOLUMES,
  '/registry/deployments/',
  '/registry/statefulsets/',
  '/registry/cronjobs/',
];
/** The suffix of the drivers of the built-in storage classes. */
const LAB_DRIVERS = '.storage.kubelab.dev';

export const mayNameData = (key: string) => PREFIXES.some((prefix) => key.startsWith(prefix));

/** Returns the objects that can name a lab's data. */
export function dataObjects(objects: Objects): KubeObject[] {
  return [...objects].flatMap(([key, stored]) => (mayNameData(key) ? (objectOf(stored) ?? []) : []));
}

const volumesIn = (objects: readonly KubeObject[]) =>
  objects.filter(({ kind }) => kind === 'PersistentVolume') as PersistentVolume[];

/** Returns the uses of claims and host paths by the pods on a node. */
export function podsOfVolumes(objects: readonly KubeObject[], node: string): VolumeUser[] {
  const pods = (objects.filter(({ kind }) => kind === 'Pod') as Pod[]).filter(
    ({ metadata, spec }) =>
      spec?.nodeName === node && metadata.annotations?.['kubelab.dev/member'] === undefined,
  );
  const claimed = new Map(
    volumesIn(objects).map((volume) => {
      const { namespace, name } = volume.spec?.claimRef ?? {};
      return [`${namespace}/${name}`, pathOfVolume(volume)];
    }),
  );

  return pods.flatMap((pod) =>
    (pod.spec.volumes ?? []).flatMap((volume): VolumeUser[] => {
      const { uid, namespace } = pod.metadata;
      const claim = claimNameOf(pod, volume);
      const path = volume.hostPath ? normalPath(volume.hostPath.path) : claimed.get(`${namespace}/${claim}`);
      if (path === undefined) return claim === undefined ? [] : [{ uid }];
      return hostPathKind(path) === 'node' ? [] : [{ uid, path }];
    }),
  );
}

/** Returns the volumes in use whose data is on one of these nodes, in a form that kubelab cannot copy. */
export function uncopiedVolumes(
  objects: readonly KubeObject[],
  nodeNames: readonly string[],
): PersistentVolume[] {
  const nodes = (objects.filter(({ kind }) => kind === 'Node') as Node[]).filter(({ metadata }) =>
    nodeNames.includes(metadata.name),
  );

  return volumesIn(objects).filter((volume) => {
    const { csi, nodeAffinity: { required } = {}, claimRef } = volume.spec ?? {};
    if (claimRef === undefined || !nodes.some(required ? nodeSelectorMatcher(required) : () => true))
      return false;
    if (csi !== undefined) return required !== undefined && !csi.driver.endsWith(LAB_DRIVERS);

    const path = pathOfVolume(volume);
    return path !== undefined && hostPathKind(path) === 'node';
  });
}

export function describeVolume(volume: PersistentVolume): string {
  return `${volume.metadata.name} (${pathOfVolume(volume) ?? volume.spec?.csi?.driver})`;
}
