import { basename } from 'node:path';
import { descendants, type ProcessEntry } from '@kubelab/component-base/processes';
import type { TestLab } from '../../tests/support/lab.ts';

export interface LabProcess {
  readonly pid: number;
  readonly component: string;
  /** False for container engines and for the processes inside containers. */
  readonly isOurs: boolean;
}

/**
 * Lists the process of the named member and all its descendants. Without a name, it does so for every member.
 */
export async function memberProcesses(lab: TestLab, name?: string): Promise<ProcessEntry[]> {
  const members = (await lab.status()).members.filter((member) => name === undefined || member.name === name);
  return descendants(members.flatMap(({ pid }) => pid ?? []));
}

/** Lists the lab's components, the processes that supervise them, and all their descendants. */
export async function labProcesses(lab: TestLab): Promise<LabProcess[]> {
  const pids = (await lab.status()).members.flatMap(({ pid }) => (pid === undefined ? [] : [pid]));
  const members = await descendants(pids);
  const parents = new Set(members.filter(({ pid }) => pids.includes(pid)).map(({ parent }) => parent));
  const supervisor = (await descendants([...parents])).find(
    ({ pid, words }) =>
      parents.has(pid) && words.some((word) => /supervisor(\/src\/main\.ts|\.js)$/.test(word)),
  );
  const all = supervisor === undefined ? members : await descendants([supervisor.pid]);
  return all.map((entry) => ({ pid: entry.pid, ...nameOf(entry) }));
}

/**
 * Identifies a process by the entry file in its arguments. For example, `packages/kubelet/src/main.ts` and
 * the bundle `members/current/kubelet.js` both identify the kubelet. `packages/node/src/main.ts` identifies
 * the node's init process.
 *
 * The `unshare` and `sh` processes that hold a node's namespaces also have the init process's entry file in
 * their arguments, so they count as kubelab processes. A process without an entry file belongs to the
 * container engine.
 */
function nameOf({ words }: ProcessEntry): Pick<LabProcess, 'component' | 'isOurs'> {
  const program = basename(words[0] ?? '');
  const main = words
    .map((word) =>
      /(?:packages\/([\w-]+)\/src\/(?:([\w-]+)\/)?main\.ts|members\/current\/([\w-]+)\.js)$/.exec(word),
    )
    .find(Boolean);
  if (main === undefined || main === null) return { component: program, isOurs: false };
  return {
    component: program === 'node' ? (main[3] ?? main[2] ?? main[1] ?? program) : program,
    isOurs: true,
  };
}
