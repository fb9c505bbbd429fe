/** Provides the standard CNI folders on a node with `--cni none`, where the user installs the network plugin. */
import { existsSync } from 'node:fs';
import { chmod, copyFile, mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { pathExists } from '@kubelab/component-base/path-exists';
import { mountsWithin } from '@kubelab/component-base/remove-tree';
import { bind } from './prepare.ts';

export interface CniFolders {
  readonly programs: string;
  readonly config: string;
}

export const BRIDGE_PLUGIN = fileURLToPath(new URL('cni-bridge.sh', import.meta.url));

export const STANDARD_CNI: CniFolders = { programs: '/opt/cni/bin', config: '/etc/cni/net.d' };
/** The CNI reference plugins. Flannel and other network plugins call them, but expect them to be installed already. */
const REFERENCE_PLUGINS = ['bandwidth', 'bridge', 'host-local', 'loopback', 'portmap', 'ptp'];
/** The folders in which the packages of kubeadm, Debian and Fedora install the reference plugins. */
const PACKAGE_FOLDERS = [STANDARD_CNI.programs, '/usr/lib/cni', '/usr/libexec/cni'];

/**
 * Bind-mounts the standard CNI folders from the node's data folder, so that an installed plugin survives when the node's container is
 * recreated. On a `netns` node, this also hides the host's CNI configuration, such as podman's. Folders that the user has mounted are
 * skipped.
 */
export async function mountCniFolders(dataDir: string): Promise<CniFolders> {
  const own = join(dataDir, 'cni');
  await addReferencePlugins(join(own, 'bin'));
  const mountInfo = await readFile('/proc/self/mountinfo', 'utf8');
  for (const [name, target, parent] of [
    ['bin', STANDARD_CNI.programs, '/opt/cni'],
    ['net.d', STANDARD_CNI.config, '/etc/cni'],
    ['state', '/var/lib/cni', '/var/lib/cni'],
  ] as const) {
    if (mountsWithin(mountInfo, parent).length > 0) continue;
    await mkdir(join(own, name), { recursive: true });
    await bind(join(own, name), target);
  }
  return STANDARD_CNI;
}

/** Copies the reference plugins that are installed, without replacing any that the user has put there. */
export async function addReferencePlugins(folder: string, sources = PACKAGE_FOLDERS): Promise<void> {
  await mkdir(folder, { recursive: true });
  for (const name of REFERENCE_PLUGINS) {
    // containerd cannot start pods without a loopback plugin. If none is installed, kubelab's bridge plugin is used in its place.
    const fallback = name === 'loopback' ? BRIDGE_PLUGIN : undefined;
    const source = sources.map((each) => join(each, name)).find(existsSync) ?? fallback;
    const target = join(folder, name);
    if (source === undefined || pathExists(target)) continue;
    await copyFile(source, target);
    await chmod(target, 0o755);
  }
}
