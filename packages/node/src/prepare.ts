import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { constants, existsSync } from 'node:fs';
import { access, mkdir, readdir, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { DESKTOP_DISKS, isAtOrBelow, MANIFESTS, STORED_FOLDERS } from '@kubelab/api/node-data';
import { LAB_VOLUMES_DIR } from '@kubelab/api/storage-class';
import { errorMessage, type Logger } from '@kubelab/component-base';
import { isBlank, replaceFile } from '@kubelab/component-base/durable-files';
import { harmless, ifMissing } from '@kubelab/component-base/errors';
import { pathExists } from '@kubelab/component-base/path-exists';
import { mountsWithin, removeTree } from '@kubelab/component-base/remove-tree';
import { renewedKubeconfig } from '@kubelab/lab/folder';
import { holdsNodeState, type NodeMount } from '@kubelab/lab/plan';
import { findNatTool, findProgram, missingControllers } from '@kubelab/lab/processes';
import { kubeletFolders } from './children.ts';
import type { NodeFlags } from './flags.ts';
import { enforceLimits } from './limits.ts';
import { unlinkKubeconfig } from './migrations.ts';
import type { NodeCgroups } from './runc-wrapper.ts';
import { createStandardFolders } from './standard-folders.ts';

const run = promisify(execFile);

/**
 * Kernel settings of the node's own network namespace. A missing file means that the kernel lacks the
 * feature.
 */
const SYSCTLS = [
  ['net/ipv4/ip_forward', '1'],
  ['net/bridge/bridge-nf-call-iptables', '1'],
  ['net/bridge/bridge-nf-call-ip6tables', '1'],
  // Makes NodePorts reachable on 127.0.0.1.
  ['net/ipv4/conf/all/route_localnet', '1'],
] as const;

const LEGACY_TOOLS = '/run/kubelab/legacy-iptables';
/** Files that a killed engine leaves behind, and that would prevent it from starting. */
const STALE_FILES = [
  '/run/docker',
  '/run/docker.pid',
  '/run/docker.sock',
  '/run/containerd',
  '/run/kubelab-cni',
  LEGACY_TOOLS,
];

/**
 * Prepares a node's environment for its engine. Every step is idempotent. Returns what the node's cgroups
 * support.
 */
export async function prepareNode(flags: NodeFlags, log: Logger): Promise<NodeCgroups> {
  await mkdir(MANIFESTS, { recursive: true });
  await copyAdminKubeconfig().catch((error: unknown) => {
    log.warn('could not create /root/.kube/config', { err: errorMessage(error) });
  });
  await linkVolumes(flags).catch((error: unknown) => {
    log.warn(`could not create ${LAB_VOLUMES_DIR}`, { err: errorMessage(error) });
  });
  for (const stale of STALE_FILES) await removeTree(stale);
  const cgroup = flags['cgroup-parent'];
  await makeWritable(cgroup === undefined, log);
  // Mount /var/log from the data folder, so that each node has separate logs that survive a restart.
  const logs = join(flags['data-dir'], STORED_FOLDERS['/var/log']);
  await mkdir(logs, { recursive: true });
  await run('mount', ['--rbind', logs, '/var/log']).catch((error: unknown) => {
    log.warn('could not give the node its own log folder', { err: errorMessage(error) });
  });
  await storeDesktopDisks(join(flags['data-dir'], STORED_FOLDERS[DESKTOP_DISKS]));
  for (const [source, target] of await createStandardFolders(flags['data-dir'], flags.name)) {
    // On `netns`, this may be the host's link to a disk that the node does not have. Only the node's copy is
    // removed.
    if (!existsSync(target)) await rm(target, { force: true });
    await bind(source, target, '--rbind');
  }
  if (flags.init !== 'systemd')
    await bind(await ownMachineId(flags['data-dir']), '/etc/machine-id').catch((error: unknown) => {
      log.warn('could not give the node its own machine ID', { err: errorMessage(error) });
    });
  // Enables mount propagation for pods that request it. This affects only the node.
  await run('mount', ['--make-rshared', '/']).catch((error: unknown) => {
    log.debug('could not enable mount propagation', { err: errorMessage(error) });
  });
  // Delegate cgroup controllers only if the node owns the root cgroup. If `cgroup` is set, the node runs in a
  // child cgroup, and the root belongs to the host.
  if (cgroup === undefined) await delegateUnified(log);
  const missing = missingControllers(
    cgroup ?? (existsSync(join(CGROUPS, 'cgroup.controllers')) ? 'init' : '/'),
  );
  if (missing.length > 0) log.warn('some resource limits are not enforced', { missingControllers: missing });
  if (cgroup !== undefined)
    await enforceLimits(cgroup, flags['node-capacity'], missing).catch((error: unknown) => {
      log.warn("the node's CPU and memory limits are not enforced", { err: errorMessage(error) });
    });
  for (const [path, value] of SYSCTLS) {
    await writeFile(`/proc/sys/${path}`, value).catch((error: unknown) => {
      log.debug('could not change a kernel setting', { path, err: errorMessage(error) });
    });
  }
  await chooseIptables();
  // Check whether cgroups can be created. If they cannot, the node's init script mounts the cgroup file
  // system read-only. A missing top-level `cgroup.procs` counts as writable, because that file only exists
  // with cgroup v2.
  const isWritable = await access(join(CGROUPS, 'cgroup.procs'), constants.W_OK).then(
    () => true,
    (error: NodeJS.ErrnoException) => error.code === 'ENOENT',
  );
  return { isWritable, missing };
}

/** Keeps the volumes at Docker Desktop's usual path on disk, although the rest of `/run` is in memory. */
async function storeDesktopDisks(folder: string): Promise<void> {
  // The engine may have mounted the user's real folders there. They must stay visible.
  const mounts = mountsWithin(await readFile('/proc/self/mountinfo', 'utf8'), '/run/desktop');
  if (mounts.some((point) => isAtOrBelow(DESKTOP_DISKS, point))) return;

  await mkdir(folder, { recursive: true });
  for (const point of mounts.filter((each) => isAtOrBelow(each, DESKTOP_DISKS)))
    await bind(point, folder + point.slice(DESKTOP_DISKS.length));
  await bind(folder, DESKTOP_DISKS, '--rbind');
}

/**
 * On a kernel without nftables, makes the node's processes use the legacy variants of the iptables programs.
 */
export async function chooseIptables(): Promise<void> {
  if ((await findNatTool('iptables')) !== 'iptables-legacy') return;
  await removeTree(LEGACY_TOOLS);
  await mkdir(LEGACY_TOOLS, { recursive: true });
  for (const program of ['iptables', 'ip6tables']) {
    for (const suffix of ['', '-save', '-restore']) {
      const legacy = await findProgram(`${program}-legacy${suffix}`);
      if (legacy !== undefined) await symlink(legacy, join(LEGACY_TOOLS, program + suffix));
    }
  }
  process.env['PATH'] = `${LEGACY_TOOLS}:${process.env['PATH']}`;
}

/**
 * Returns the file with the node's machine ID, and creates it if needed. Node agents mount this file, and
 * some CNI plugins, such as Weave Net, tell nodes apart by it.
 */
export async function ownMachineId(dataDir: string): Promise<string> {
  const path = join(dataDir, 'machine-id');
  if (isBlank((await readFile(path, 'utf8').catch(ifMissing)) ?? ''))
    await replaceFile(path, `${randomBytes(16).toString('hex')}\n`);
  return path;
}

/**
 * Lets root use kubectl on a control-plane node, with a copy of `admin.conf` as in kubeadm's instructions.
 * Later starts keep the user's edits, and only replace a certificate that has been renewed.
 */
export async function copyAdminKubeconfig(
  admin = '/etc/kubernetes/admin.conf',
  own = '/root/.kube/config',
): Promise<void> {
  const fresh = await readFile(admin, 'utf8').catch(ifMissing);
  if (fresh === undefined) return;

  await unlinkKubeconfig(admin, own);
  if (!existsSync(dirname(own))) {
    await mkdir(dirname(own), { recursive: true });
    return await replaceFile(own, fresh, { mode: 0o600 });
  }

  const text = await readFile(own, 'utf8').catch(ifMissing);
  const renewed = text && (await renewedKubeconfig(text, fresh));
  if (renewed && renewed !== text) await writeFile(own, renewed, { flush: true });
}

/** Links the folders of the built-in storage classes to the paths that their PersistentVolumes show. */
async function linkVolumes(flags: NodeFlags): Promise<void> {
  const { 'root-dir': rootDir, 'shared-volumes-dir': shared } = kubeletFolders(flags);
  await mkdir(LAB_VOLUMES_DIR, { recursive: true });
  for (const [name, target] of Object.entries({ node: join(rootDir, 'volumes'), shared })) {
    await rm(join(LAB_VOLUMES_DIR, name), { force: true });
    await symlink(target, join(LAB_VOLUMES_DIR, name));
  }
}

/** The folder in which a node's init script has staged the configured host mounts, named by their index. */
const WAITING_MOUNTS = '/run/kubelab/mounts';

/**
 * Moves the staged host mounts to their targets. A failure stops the node, because pods would otherwise write
 * to the node's own file system instead of the host's folders.
 */
export async function placeMounts(mounts: readonly NodeMount[]): Promise<void> {
  // Sort by path length, so that nested mounts come after their parents.
  const inOrder = [...mounts.entries()].toSorted(
    ([, a], [, b]) => a.containerPath.length - b.containerPath.length,
  );
  for (const [index, { hostPath, containerPath, readOnly }] of inOrder) {
    const waiting = join(WAITING_MOUNTS, String(index));
    try {
      if (!holdsNodeState(containerPath)) {
        await bind(waiting, containerPath);
        if (readOnly) await run('mount', ['-o', 'remount,bind,ro', containerPath]);
      }
      await run('umount', [waiting]);
    } catch (error) {
      throw new Error(`${hostPath} cannot be mounted at ${containerPath}: ${errorMessage(error)}`, {
        cause: error,
      });
    }
  }
}

export async function bind(source: string, target: string, how = '--bind'): Promise<void> {
  const isFolder = (await stat(source)).isDirectory();
  await mkdir(isFolder ? target : dirname(target), { recursive: true });
  if (!pathExists(target)) await writeFile(target, '');
  await run('mount', [how, source, target]);
}

const CGROUPS = '/sys/fs/cgroup';

/**
 * Makes cgroups and kernel settings writable, because they are mounted read-only in a container. This uses a
 * bind remount, which also works if the container is not privileged. A `netns` node does not remount the
 * cgroups, because they are the host's.
 */
async function makeWritable(ownsCgroups: boolean, log: Logger): Promise<void> {
  const folders = ownsCgroups ? await readdir(CGROUPS, { withFileTypes: true }) : [];
  const hierarchies = folders.some(({ name }) => name === 'cgroup.controllers')
    ? [CGROUPS]
    : folders.filter((entry) => entry.isDirectory()).map(({ name }) => join(CGROUPS, name));
  for (const path of ['/proc/sys', '/sys', ...hierarchies]) {
    await run('mount', ['-o', 'remount,bind,rw', path]).catch((error: unknown) => {
      log.debug('could not remount a path as writable', { path, err: errorMessage(error) });
    });
  }
}

/**
 * Delegates the cgroup v2 controllers. It first moves all processes into a leaf cgroup, because cgroup v2
 * allows processes only in leaves.
 */
export async function delegateUnified(log: Logger, root = CGROUPS): Promise<void> {
  const available = await readFile(join(root, 'cgroup.controllers'), 'utf8').catch(ifMissing);
  if (available === undefined) return;
  try {
    const controllers = available.trim().split(/\s+/);
    const wanted = controllers.map((name) => `+${name}`).join(' ');
    // The kernel rejects the write to `cgroup.subtree_control` if the root cgroup contains a process. A
    // process may enter it at any time, so each attempt empties the root cgroup again first.
    for (let triesLeft = DELEGATE_TRIES; ; triesLeft--) {
      await emptyRootGroup(root);
      try {
        await writeFile(join(root, 'cgroup.subtree_control'), wanted);
        return;
      } catch (error) {
        if (triesLeft === 0) throw error;
      }
    }
  } catch (error) {
    log.warn('cgroups could not be delegated', { err: errorMessage(error) });
  }
}

const DELEGATE_TRIES = 5;

async function emptyRootGroup(root: string): Promise<void> {
  const pids = (await readFile(join(root, 'cgroup.procs'), 'utf8')).trim().split('\n');
  await mkdir(join(root, 'init'), { recursive: true });
  for (const pid of pids) {
    await writeFile(join(root, 'init', 'cgroup.procs'), pid).catch(
      harmless('the process may have exited, and one that stays fails the delegation'),
    );
  }
}
