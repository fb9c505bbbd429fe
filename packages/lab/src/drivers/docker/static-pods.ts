/** Manages the manifests and processes of components that run as static pods inside a node's container. */
import { stat } from 'node:fs/promises';
import { posix } from 'node:path';
import { expecting } from '@kubelab/component-base/errors';
import { failingWith } from '../../run.ts';
import { hostedBy } from '../../core/control-plane-pods.ts';
import { hostPathOf, isWithin } from '../../core/mounts.ts';
import type { MemberPlan } from '../../core/plan.ts';
import type { DriverLab, StartOptions } from '../driver.ts';
import { podFiles } from '../pod-files.ts';
import { NodeConfig, placePodFiles, SYSTEM_FOLDERS } from '../static-pods.ts';
import { HOSTED_PATHS, MEMBER } from './containers.ts';
import { docker, NOT_RUNNING } from './engine.ts';
import { NODE_MANIFESTS } from './kept-folders.ts';

/**
 * kubelab keeps a manifest that the user has edited. If the package of 0.8.0 or earlier generated it, it
 * mounts the image's link `/opt/kubelab` instead of `/kubelab`.
 */
const START = '[ -f "$0" ] && exec /bin/sh "$0" "$@"; exec /bin/sh "/opt$0" "$@"';

export async function placeManifest(
  lab: DriverLab,
  member: MemberPlan,
  options?: StartOptions,
): Promise<void> {
  const files = await podFiles(lab, member, {
    paths: { config: HOSTED_PATHS.config(member.name), data: HOSTED_PATHS.data },
    folders: [...SYSTEM_FOLDERS, '/kubelab'],
    node: '/usr/local/bin/node',
    variables: { MALLOC_ARENA_MAX: '1' },
    command: (words) => ['/bin/sh', '-c', START, MEMBER, ...words],
  });
  await placePodFiles(lab, member, files, options);
}

/**
 * Creates the mount points of a control-plane node's mounts below `/etc/kubernetes`. That folder is itself
 * mounted from the host, and Docker Desktop for Mac cannot mount a file into such a folder if the mount point
 * is missing.
 */
export async function addMountPoints(lab: DriverLab, node: MemberPlan): Promise<void> {
  const [hosted] = hostedBy(lab.plan, node.name);
  if (hosted === undefined) return;

  const config = new NodeConfig(lab, hosted, undefined);
  for (const mount of node.node?.mounts ?? []) {
    if (!isWithin(mount.containerPath, NODE_MANIFESTS)) continue;
    const source = await stat(hostPathOf(mount, lab.folder.path)).catch(expecting('ENOENT', 'EACCES'));
    if (source === undefined) continue;
    // Only the engine can create a mount point in a folder that belongs to root.
    await config
      .addMountPoint(posix.relative(NODE_MANIFESTS, mount.containerPath), source.isDirectory())
      .catch(expecting('EACCES'));
  }
}

export interface HostedProcess {
  /** The pid within the node's namespace. */
  readonly pid: number;
  readonly state: 'running' | 'paused';
}

/** Returns the processes by member name. Members that are not running are left out. */
export async function hostedProcesses(
  node: string,
  members: readonly string[],
): Promise<Map<string, HostedProcess>> {
  const text =
    members.length === 0
      ? ''
      : await docker('exec', node, 'ps', '-eo', 'pid,stat,args').catch(failingWith(NOT_RUNNING));
  const found = new Map<string, HostedProcess>();
  for (const line of text?.split('\n') ?? []) {
    const [, pid, state = '', words = ''] = /^\s*(\d+)\s+(\S+)\s+(.*)$/.exec(line) ?? [];
    const member = members.find((name) => words.includes(`${HOSTED_PATHS.config(name)}/`));
    if (pid !== undefined && member !== undefined)
      found.set(member, { pid: Number(pid), state: state.startsWith('T') ? 'paused' : 'running' });
  }
  return found;
}

export async function signalHosted(node: string, member: string, signal: string): Promise<void> {
  const found = (await hostedProcesses(node, [member])).get(member);
  if (found === undefined) throw new Error(`${member} is not running`);
  await docker('exec', node, 'kill', `-${signal}`, String(found.pid));
}

/**
 * Kills the process of a static pod whose manifest was moved out of the kubelet's folder. It is not an error
 * if the kubelet has already stopped the process.
 */
export async function killHosted(node: string, member: string): Promise<void> {
  try {
    await signalHosted(node, member, 'KILL');
  } catch (error) {
    if ((await hostedProcesses(node, [member])).size > 0) throw error;
  }
}
