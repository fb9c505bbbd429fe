import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

/** The name used for cgroup v2's single hierarchy, in place of v1's controller names. */
export const UNIFIED = '';

interface Mount {
  readonly controllers: readonly string[];
  /**
   * The cgroup that is mounted at `folder`. In a container without a cgroup namespace, this is the
   * container's own cgroup.
   */
  readonly top: string;
  readonly folder: string;
}

/**
 * Caches the cgroup mounts, which never change. Rereading the mount table would be slow, because it grows
 * with every pod.
 */
const mountsByRoot = new Map<string, readonly Mount[]>();

/**
 * Returns the folders of a process's cgroups, keyed by controller. `membership` contains lines such as
 * `4:memory:/docker/abc`. Hierarchies in which the cgroup is not visible to this process are omitted.
 */
export async function cgroupFolders(membership: string, root: string): Promise<Map<string, string>> {
  const mounts = mountsByRoot.get(root) ?? cgroupMounts(await readFile(join(root, MOUNT_TABLE), 'utf8'));
  mountsByRoot.set(root, mounts);
  const folders = new Map<string, string>();
  for (const [, names = '', path = ''] of membership.matchAll(/^\d+:([^:\n]*):(.+)$/gm)) {
    // Derive the node's cgroup path by removing a suffix from the kubelet's cgroup path. With systemd, the
    // suffix is the kubelet's unit. With cgroup v2, it is `/init`, the leaf cgroup in which the kubelet runs
    // alongside the containers' cgroups.
    const own = path.replace(/\/system\.slice(\/kubelet\.service)?$/, '');
    const cgroup = names === UNIFIED ? own.replace(/\/init$/, '') : own;
    for (const name of names.split(',')) {
      const mount = mounts.findLast(
        ({ controllers, top }) => controllers.includes(name) && join(cgroup, '/').startsWith(join(top, '/')),
      );
      if (mount !== undefined) folders.set(name, join(root, mount.folder, cgroup.slice(mount.top.length)));
    }
  }
  return folders;
}

const MOUNT_TABLE = 'proc/self/mountinfo';
const CGROUP_MOUNT = /^\d+ \d+ \S+ (\S+) (\/sys\/fs\/cgroup\S*) .* - (cgroup2?) \S+ (\S+)$/gm;

function cgroupMounts(table: string): Mount[] {
  return [...table.matchAll(CGROUP_MOUNT)].map(([, top = '', folder = '', type, options = '']) => ({
    controllers: type === 'cgroup2' ? [UNIFIED] : options.split(','),
    top,
    folder,
  }));
}
