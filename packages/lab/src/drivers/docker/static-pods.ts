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
  // The node has more than one address, and only it knows which of them the others know.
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

/** By member; those that do not run are left out, and so are all of a node that is down. */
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

/** A manifest that is not where the kubelet looks for it ends its pod; moved back, it starts another. */
export async function moveManifest(
  node: string,
  kind: MemberKind,
  direction: 'away' | 'back',
): Promise<void> {
  const file = `${componentOf(kind)}.json`;
  const places = [`/etc/kubernetes/manifests/${file}`, `/etc/kubernetes/${file}`];
  const [from = '', to = ''] = direction === 'away' ? places : places.toReversed();
  // One that was moved already is where it should be.
  await docker('exec', node, 'sh', '-c', '[ -e "$1" ] || mv "$0" "$1"', from, to);
}
