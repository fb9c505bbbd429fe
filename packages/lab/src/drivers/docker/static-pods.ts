/** Members that run as static pods in a node's container: their manifests and their processes. */
import { componentOf, memberManifest } from '../../core/control-plane-pods.ts';
import { memberCommand } from '../../core/member-command.ts';
import type { MemberKind, MemberPlan } from '../../core/plan.ts';
import type { DriverLab } from '../driver.ts';
import { manifestToPlace, SYSTEM_FOLDERS, writeManifest } from '../static-pods.ts';
import { HOSTED_PATHS } from './containers.ts';
import { docker, tryDocker } from './engine.ts';
import { IMAGE_PROGRAM } from './image.ts';

export async function placeManifest(lab: DriverLab, member: MemberPlan): Promise<void> {
  const config = HOSTED_PATHS.config(member.name);
  const words = memberCommand(lab.plan, member, { config, data: HOSTED_PATHS.data });
  // The node has several addresses, and only its kubelet knows which one the cluster uses.
  if (member.kind === 'apiserver') words.push('--advertise-address=$(HOST_IP)');
  const manifest = memberManifest(lab.plan, member, {
    command: ['/bin/sh', IMAGE_PROGRAM.start, ...words],
    env: [
      { name: 'HOST_IP', valueFrom: { fieldRef: { fieldPath: 'status.hostIP' } } },
      { name: 'PATH', value: '/usr/local/bin:/usr/bin:/bin' },
      { name: 'NODE_COMPILE_CACHE', value: `${IMAGE_PROGRAM.folder}/.cache` },
      { name: 'MALLOC_ARENA_MAX', value: '1' },
    ],
    folders: [...SYSTEM_FOLDERS, IMAGE_PROGRAM.folder, config],
    writable: member.kind === 'etcd' ? [HOSTED_PATHS.data] : [],
  });
  await writeManifest(lab, member, await manifestToPlace(lab, member, manifest));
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
  const text = members.length === 0 ? '' : await tryDocker('exec', node, 'ps', '-eo', 'pid,stat,args');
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

/** Moving a manifest out of the kubelet's folder stops its pod, and moving it back starts a new one. */
export async function moveManifest(
  node: string,
  kind: MemberKind,
  direction: 'away' | 'back',
): Promise<void> {
  const file = `${componentOf(kind)}.json`;
  const places = [`/etc/kubernetes/manifests/${file}`, `/etc/kubernetes/${file}`];
  const [from = '', to = ''] = direction === 'away' ? places : places.toReversed();
  // The manifest may already have been moved.
  await docker('exec', node, 'sh', '-c', '[ -e "$1" ] || mv "$0" "$1"', from, to);
}
