import { type OpenLab, openLab, requireMembers } from '@kubelab/lab';
import { listNames, MEMBER_KINDS, type MemberKind, type MemberPlan, membersOf } from '@kubelab/lab/plan';
import { mountedProject } from '@kubelab/lab/self';
import { openIdleLab } from '../cluster/hold-lab.ts';
import { defineCommand, toggle } from '../command.ts';
import { restartMembers } from '../operations/restart.ts';
import { memberNames } from '../suggestions.ts';
import { tell, terminalReporter, warn } from '../terminal.ts';

/** The names of programs, with the kind of member that runs them. */
const PROGRAMS: Readonly<Record<string, MemberKind>> = {
  'etcd-lite': 'etcd',
  'kube-apiserver': 'apiserver',
  'kube-scheduler': 'scheduler',
  'kube-controller-manager': 'controller-manager',
  kubelet: 'node',
  'kube-proxy': 'node',
  dns: 'node',
  ingress: 'node',
};

export const restart = defineCommand({
  usage: 'restart <member|kind>...',
  summary:
    'Restarts a member, or all members of a kind such as "scheduler", and waits until they work. ' +
    'In a checkout, they then run your edited code. On a node, only the components restart, and its pods keep running.',
  flags: {},
  words: [1, Infinity],
  suggest: [memberNames, ...MEMBER_KINDS],
  async run({ flags, words }) {
    const lab = await openIdleLab(flags.name, warn);
    const members = [...new Set(words.flatMap((word) => membersNamed(lab, word)))];
    await restartMembers(lab, members, terminalReporter());
    tell(`${listNames(members.map(({ name }) => name))} restarted`);
    if (mountedProject() !== undefined)
      tell('Compose runs the code of its image. To run edited code, use "docker compose up -d --build".');
  },
});

export const debug = defineCommand({
  usage: 'debug <member|kind>',
  summary:
    'Restarts a component from the sources of a checkout, and opens a port for a Node.js debugger until you press Ctrl+C. ' +
    'For a node, it debugs the kubelet.',
  flags: {
    port: { type: 'number', default: 9229, description: 'the port on 127.0.0.1' },
    wait: toggle('wait for the debugger before the component starts'),
  },
  words: [1, 1],
  suggest: [memberNames, ...MEMBER_KINDS],
  async run({ flags, words: [word = ''] }) {
    const lab = await openLab(flags.name);
    const [member] = membersNamed(lab, word);
    const { debugMember } = await import('../operations/debug.ts');
    if (member !== undefined) await debugMember(lab, member, flags, terminalReporter());
  },
});

/** A kind selects its replicas. Those that the user has stopped are left out, unless all of them are. */
function membersNamed({ plan, state }: OpenLab, word: string): MemberPlan[] {
  const all = membersOf(plan, PROGRAMS[word] ?? (word as MemberKind));
  if (all.length === 0 || plan.members.some(({ name }) => name === word)) return requireMembers(plan, [word]);
  const wanted = all.filter(({ name }) => !state.down.includes(name));
  return wanted.length > 0 ? wanted : all;
}
