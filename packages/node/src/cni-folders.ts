/** Provides the standard CNI folders, from which containerd and CRI-O read the network configuration. */
import { constants, existsSync } from 'node:fs';
import { chmod, copyFile, mkdir, readdir, readFile, rm, stat } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { errorMessage, type Logger } from '@kubelab/component-base';
import { ifMissing } from '@kubelab/component-base/errors';
import { mountsWithin } from '@kubelab/component-base/remove-tree';
import { bind } from './prepare.ts';

export interface CniFolders {
  readonly programs: string;
  readonly config: string;
}

export const BRIDGE_PLUGIN = fileURLToPath(new URL('cni-bridge.sh', import.meta.url));

export const STANDARD_CNI: CniFolders = { programs: '/opt/cni/bin', config: '/etc/cni/net.d' };
/**
 * The CNI reference plugins. Flannel and other network plugins call them, but expect them to be installed
 * already.
 */
const REFERENCE_PLUGINS = ['bandwidth', 'bridge', 'host-local', 'loopback', 'portmap', 'ptp'];
/** Where a `netns` node sees the host's `/opt/cni/bin`. */
const HOST_PLUGINS = '/run/kubelab/host-cni';
/** The folders in which the packages of kubeadm, Debian and Fedora install the reference plugins. */
const PACKAGE_FOLDERS = [STANDARD_CNI.programs, HOST_PLUGINS, '/usr/lib/cni', '/usr/libexec/cni'];

/**
 * Bind-mounts the standard CNI folders from the node's data folder, so that an installed plugin survives when
 * the node's container is recreated. On a `netns` node, this also hides the host's CNI configuration, such as
 * podman's. Folders that the user has mounted are skipped.
 *
 * Returns the folders that kubelab may write to. In place of a standard folder that was skipped or could not
 * be mounted, it returns the one in the data folder. Without `log`, a failed mount is an error.
 */
export async function mountCniFolders(dataDir: string, log?: Logger): Promise<CniFolders> {
  await addReferencePlugins(join(dataDir, 'cni/bin'));
  await forgetSandboxes(join(dataDir, 'cni/state'));

  const mountInfo = await readFile('/proc/self/mountinfo', 'utf8');
  const mount = async (name: string, target: string, parent: string) => {
    const own = join(dataDir, 'cni', name);
    await mkdir(own, { recursive: true });
    if (mountsWithin(mountInfo, parent).length > 0) return own;

    try {
      await bind(own, target);
      return target;
    } catch (error) {
      if (log === undefined) throw error;
      log.warn('could not mount a CNI folder', { path: target, err: errorMessage(error) });
      return own;
    }
  };

  const [programs, config] = await Promise.all([
    mount('bin', STANDARD_CNI.programs, '/opt/cni'),
    mount('net.d', STANDARD_CNI.config, '/etc/cni'),
    mount('state', '/var/lib/cni', '/var/lib/cni'),
  ]);
  return { programs, config };
}

/** The cached results of the CNI library, and the addresses that the plugin host-local has leased. */
const SANDBOX_STATE = /^results\/|^networks\/[^/]+\/(?!last_reserved_ip)/;

/**
 * Deletes the CNI state of the sandboxes of the node's last boot, whose network namespaces no longer exist.
 * These files are not synced, and one that a power failure has left empty makes every removal of its sandbox
 * fail.
 */
export async function forgetSandboxes(folder: string): Promise<void> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true }).catch(ifMissing);
  for (const entry of entries?.filter((each) => each.isFile()) ?? []) {
    const path = join(entry.parentPath, entry.name);
    if (SANDBOX_STATE.test(relative(folder, path)) || (await stat(path)).size === 0) await rm(path);
  }
}

/** Copies the reference plugins that are installed, without replacing any that the user has put there. */
export async function addReferencePlugins(folder: string, sources = PACKAGE_FOLDERS): Promise<void> {
  await mkdir(folder, { recursive: true });
  for (const name of REFERENCE_PLUGINS) {
    // containerd cannot start pods without a loopback plugin. If none is installed, kubelab's bridge plugin
    // is used in its place.
    const fallback = name === 'loopback' ? BRIDGE_PLUGIN : undefined;
    const source = sources.map((each) => join(each, name)).find(existsSync) ?? fallback;
    const target = join(folder, name);
    if (source === undefined || !(await needsCopy(source, target))) continue;

    await rm(target, { force: true });
    await copyFile(source, target, constants.COPYFILE_FICLONE);
    await chmod(target, 0o755);
  }
}

/**
 * Reports whether the target is missing, or is the start of a copy that a kill or a power failure has cut
 * short.
 */
async function needsCopy(source: string, target: string): Promise<boolean> {
  const found = await stat(target).catch(ifMissing);
  if (found === undefined) return true;
  if (found.size >= (await stat(source)).size) return false;

  return (await readFile(source)).indexOf(await readFile(target)) === 0;
}
