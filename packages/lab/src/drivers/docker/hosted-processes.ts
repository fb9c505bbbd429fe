/** Members that run as static pods of a node's container: their processes, as the node itself sees them. */
import { componentOf } from '../../core/control-plane-pods.ts';
import type { MemberKind } from '../../core/plan.ts';
import { HOSTED_PATHS } from './containers.ts';
import { docker, tryDocker } from './engine.ts';

export interface HostedProcess {
  /** The pid within the node's namespace. */
  readonly pid: number;
  readonly isPaused: boolean;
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
      found.set(member, { pid: Number(pid), isPaused: state.startsWith('T') });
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
