/** Finds the mounts of a node whose files are outside the lab, although the lab did not mount them. Pure. */
import { posix } from 'node:path';
import { hostPathKind, isAtOrBelow } from '@kubelab/api/node-data';
import { type Mount, parseMounts } from '@kubelab/component-base/remove-tree';

const NETWORK_TYPE = /^(nfs4?|cifs|smb3|ceph|9p|virtiofs|lustre|fuse(\.(?!fuse-overlayfs).*)?)$/;

/**
 * DATA-1: returns the mount points of network shares, and of the user's bind mounts of `hostMounts`.
 * `dataFolder` is the node's own folder, from which it mounts others. That can be on a share too.
 */
export function foreignMounts(
  mountInfo: string,
  hostMounts: readonly string[],
  dataFolder: string,
): string[] {
  const mounts = parseMounts(mountInfo).filter(({ point }) => point !== '');
  const own = sourceOf(mounts, dataFolder);
  // A host mount that contains the lab's folder would match all of the node's mounts.
  const ofHost = mounts.filter((mount) => hostMounts.includes(mount.point) && !contains(mount, own));

  return mounts
    .filter((mount) => NETWORK_TYPE.test(mount.type) || ofHost.some((outer) => contains(outer, mount)))
    .filter((mount) => !contains(own, mount) && hostPathKind(mount.point) !== 'node')
    .map(({ point }) => point);
}

function contains(outer: Mount | undefined, inner: Mount | undefined): boolean {
  return outer !== undefined && inner?.device === outer.device && isAtOrBelow(inner.root, outer.root);
}

/** Returns the innermost mount that contains the path, narrowed to that path. */
function sourceOf(mounts: readonly Mount[], path: string): Mount | undefined {
  const outer = mounts.filter(({ point }) => isAtOrBelow(path, point));
  const mount = outer.toSorted((a, b) => a.point.length - b.point.length).at(-1);
  return mount && { ...mount, root: posix.resolve(mount.root, posix.relative(mount.point, path)) };
}
