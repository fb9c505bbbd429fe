/**
 * Selects the folders of a node that hold data: those of `hostPath` and `local` volumes, and the static pod
 * manifests. Pure.
 *
 * Invariants
 *   DATA-1  such a folder never includes the node's own state, a mount of the host, or another file system
 */
import { posix } from 'node:path';
import type { CronJob, Deployment, KubeObject, PersistentVolume, Pod, PodSpec } from '@kubelab/api';
import {
  ADDED_SYSTEM_FILES,
  type HostPathRecord,
  hostPathKind,
  isAtOrBelow,
  MANIFESTS,
  NODE_STATE,
} from '@kubelab/api/node-data';

/** A path that may hold data without a record of the kubelet, for example because no pod has mounted it. */
export interface DeclaredPath {
  readonly path: string;
  /** Absent if the path may be on any node. */
  readonly node?: string | undefined;
  /** Set for a folder that is not a volume, but whose node is about to be removed. */
  readonly isUserFolder?: true | undefined;
}

export interface NodeLayout {
  readonly records: readonly HostPathRecord[];
  readonly hostMounts: readonly string[];
  /** The folders to which the control plane's pods write. */
  readonly controlPlanePaths: readonly string[];
  readonly mountPoints: readonly string[];
  readonly ownManifests: readonly string[];
}

export const normalPath = (path: string) => posix.resolve('/', path);

/** Returns the path of a `hostPath` or `local` PersistentVolume. */
export function pathOfVolume({ spec }: PersistentVolume): string | undefined {
  const path = (spec?.hostPath ?? spec?.local)?.path;
  return path === undefined ? undefined : normalPath(path);
}

/** Returns the paths of PersistentVolumes, of pods, and of workloads that have no pods. */
export function declaredPaths(objects: readonly KubeObject[]): DeclaredPath[] {
  const ofPod = (spec: PodSpec | undefined) =>
    (spec?.volumes ?? [])
      .flatMap(({ hostPath }) => (hostPath === undefined ? [] : normalPath(hostPath.path)))
      // Most system paths, such as /etc/localtime, hold no data. The kubelet records those that do.
      .flatMap((path) => (hostPathKind(path) === 'data' ? { path, node: spec?.nodeName } : []));

  return objects.flatMap((object): DeclaredPath[] => {
    if (object.kind === 'PersistentVolume')
      return [pathOfVolume(object as PersistentVolume)].flatMap((path) =>
        path === undefined ? [] : { path },
      );
    if (object.kind === 'CronJob') return ofPod((object as CronJob).spec?.jobTemplate.spec?.template.spec);
    if (object.kind === 'Pod') {
      const { metadata, spec } = object as Pod;
      const isMirror = metadata.annotations?.['kubernetes.io/config.mirror'] !== undefined;
      return isMirror || spec.nodeName === undefined ? [] : ofPod(spec);
    }
    const { spec } = object as Deployment;
    return spec?.replicas === 0 ? ofPod(spec.template?.spec) : [];
  });
}

/** Reports whether a save may name this path. A save can come from a backup, so it is not trusted. */
export function isDataPath(path: string): boolean {
  return path === MANIFESTS || (path === normalPath(path) && hostPathKind(path) !== 'node');
}

/** Returns the outermost paths that hold data. */
export function dataPaths(layout: NodeLayout, declared: readonly string[]): string[] {
  const candidates = [...layout.records.map(({ path }) => path), ...declared];
  const paths = [...new Set(candidates)].filter((path) => mayHoldData(layout, path)).toSorted();
  return paths.filter((path) => !paths.some((outer) => outer !== path && covers(layout, outer, path)));
}

export function mayHoldData(layout: NodeLayout, path: string): boolean {
  return isDataPath(path) && !isOfHost(layout, path) && !isOfControlPlane(layout, path);
}

export function isOfControlPlane({ controlPlanePaths }: NodeLayout, path: string): boolean {
  return controlPlanePaths.some((folder) => isAtOrBelow(path, folder));
}

/** Reports whether the operating system may have files at the path. Without a record, that is not known. */
export function mayHaveSystemFiles({ records }: NodeLayout, path: string): boolean {
  const record = records.find((each) => each.path === path);
  return record === undefined ? hostPathKind(path) === 'system' : record.hasSystemFiles === true;
}

/**
 * Returns the entries of a folder that are or contain system files, or the path itself if it is such a file.
 * `imageFiles` are relative to the path.
 */
export function systemEntries(path: string, imageFiles: readonly string[]): string[] {
  const added = ADDED_SYSTEM_FILES.flatMap((own) =>
    isAtOrBelow(own, path) || isAtOrBelow(path, own) ? own.slice(path.length + 1) : [],
  );
  const names = new Set([...imageFiles, ...added].map((file) => file.split('/', 1)[0] ?? ''));
  return [...names].map((name) => posix.join(path, name));
}

/** Reports whether a copy of the folder `outer` includes `path`. */
export function covers(layout: NodeLayout, outer: string, path: string): boolean {
  return (
    isAtOrBelow(path, outer) &&
    isKept(layout, outer) === isKept(layout, path) &&
    // The path may be in one of the system's subfolders, which the copy leaves out.
    (path === outer || !mayHaveSystemFiles(layout, outer)) &&
    !excludedFrom(layout, outer).some((each) => isAtOrBelow(path, each))
  );
}

export function isOfHost({ hostMounts }: NodeLayout, path: string): boolean {
  return hostMounts.some((mount) => isAtOrBelow(path, normalPath(mount)));
}

/**
 * DATA-1: returns the paths below a folder that are not part of it. Only control-plane nodes have state in a
 * user's folder, such as `/root/.kube`, and those nodes are never removed.
 */
export function excludedFrom(layout: NodeLayout, folder: string, isUserFolder = false): string[] {
  const others = [
    ...(isUserFolder ? [] : NODE_STATE),
    ...layout.controlPlanePaths,
    ...layout.hostMounts.map(normalPath),
    ...layout.ownManifests.map((name) => `${MANIFESTS}/${name}`),
    ...(isKept(layout, folder) ? otherMounts(layout) : layout.mountPoints),
  ];
  return [...new Set(others)].filter((path) => path !== folder && isAtOrBelow(path, folder));
}

/**
 * Reports whether the path's files are in the kubelet's folder, because the node's root file system is
 * temporary.
 */
export function isKept(layout: NodeLayout, path: string): boolean {
  const depth = (folders: readonly string[]) =>
    Math.max(0, ...folders.filter((folder) => isAtOrBelow(path, folder)).map(({ length }) => length));
  return depth(keptPaths(layout)) > depth(otherMounts(layout));
}

function keptPaths({ records }: NodeLayout): string[] {
  return records.flatMap((record) => (record.isKept === true ? record.path : []));
}

function otherMounts(layout: NodeLayout): string[] {
  const kept = keptPaths(layout);
  return layout.mountPoints.filter((point) => !kept.includes(point));
}
