import { readdirSync, readFileSync } from 'node:fs';
import { chainNames } from '../../packages/lab/src/drivers/netns/firewall-rules.ts';
import { execute, must } from './lab.ts';

/**
 * Lists everything that a lab has left behind on this machine: processes, namespaces, interfaces, rules,
 * cgroups and mounts.
 */
export async function labTraces(name: string): Promise<string[]> {
  const traces: string[] = [];
  const find = async (what: string, command: string, args: readonly string[], pattern: RegExp) => {
    const { stdout } = await execute(command, args).catch(() => ({ stdout: '' }));
    for (const line of stdout.split('\n')) if (pattern.test(line)) traces.push(`${what}: ${line.trim()}`);
  };
  const mark = new RegExp(`kubelab[-_]${name.replaceAll('-', '[-_]')}\\b`);
  await find('namespace', 'ip', ['netns', 'list'], mark);
  await find('rule', 'nft', ['list', 'tables'], mark);
  const chain = new RegExp(chainNames({ name, memberCidr: '' }).inbound);
  await find('rule', 'iptables', ['-S'], chain);
  for (const [pid, words] of await processes()) {
    if (words.includes(`/${name}/members/`) || words.includes(`--name=${name}`))
      traces.push(`process ${pid}: ${words.slice(0, 400)}`);
  }
  if (process.platform !== 'linux') return traces;
  for (const line of readFileSync('/proc/mounts', 'utf8').split('\n'))
    if (mark.test(line)) traces.push(`mount: ${line}`);
  for (const controller of readdirSync('/sys/fs/cgroup')) {
    const groups = readFolder(`/sys/fs/cgroup/${controller}`);
    if (groups.includes(`kubelab-${name}`) || controller === `kubelab-${name}`)
      traces.push(`cgroup: ${controller}`);
  }
  return traces;
}

/**
 * Returns the PID and command line of every process. It uses /proc on Linux, where ps may not be installed,
 * and ps on macOS, which has no /proc.
 */
async function processes(): Promise<(readonly [pid: string, words: string])[]> {
  if (process.platform === 'linux')
    return readdirSync('/proc').flatMap((pid) => (/^\d+$/.test(pid) ? [[pid, commandOf(pid)] as const] : []));
  const lines = must('ps', await execute('ps', ['-Aww', '-o', 'pid=', '-o', 'command=']));
  return [...lines.matchAll(/^ *(\d+) +(.*)$/gm)].map(([, pid = '', words = '']) => [pid, words] as const);
}

/** Returns the command line of a process, or an empty string if the process has just exited. */
export function commandOf(pid: string): string {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ');
  } catch {
    // The process has just exited.
    return '';
  }
}

function readFolder(path: string): string[] {
  try {
    return readdirSync(path);
  } catch {
    // The path is a file, not a folder, so it has no entries.
    return [];
  }
}
