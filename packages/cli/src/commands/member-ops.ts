import { UsageError } from '@kubelab/component-base';
import { openLab, operate, type Operation, requireMembers } from '@kubelab/lab';
import { listNames } from '@kubelab/lab/plan';
import { memberNames } from '../completion/suggestions.ts';
import { type Command, defineCommand, toggle } from './command.ts';

const MANY = 'A range such as node-1..100 selects several members.';

export const kill = faultCommand(
  'kill',
  'Kills a node or component to simulate a crash. It stays down until "kubelab start".',
  'killed',
);
export const pause = faultCommand(
  'pause',
  'Freezes a node or component: its connections stay open, but it does not respond.',
  'paused',
);
export const cut = faultCommand(
  'cut',
  'Disconnects a node or component from the network: it keeps running, but cannot be reached.',
  'cut off',
);
export const resume = memberCommand('resume', 'Unfreezes a paused node or component.', 'resumed');
export const reconnect = memberCommand(
  'reconnect',
  'Restores the network connection of a node or component after "kubelab cut".',
  'reconnected',
);

function memberCommand(verb: Operation, summary: string, done: string): Command {
  return defineCommand({
    usage: `${verb} <member>...`,
    summary: `${summary} ${MANY}`,
    flags: {},
    words: [1, Infinity],
    suggest: [memberNames],
    run: ({ flags, words }) => operateAndPrint(flags.name, words, verb, done),
  });
}

/** Defines a command that injects a fault. With `--watch`, the command also shows how the cluster reacts. */
function faultCommand(verb: Operation, summary: string, done: string): Command {
  return defineCommand({
    usage: `${verb} <member>... [--watch]`,
    summary: `${summary} ${MANY}`,
    flags: {
      watch: toggle('print how the cluster reacts, with the time of each stage (-w)'),
    },
    words: [1, Infinity],
    suggest: [memberNames],
    async run({ flags, words }) {
      if (!flags.watch) return operateAndPrint(flags.name, words, verb, done);
      const lab = await openLab(flags.name);
      const [member, ...others] = requireMembers(lab.plan, words);
      if (member === undefined || others.length > 0)
        throw new UsageError(
          '--watch can follow only one node or component',
          'use "kubelab status --watch" to follow all of them',
        );
      const { watchFault } = await import('./watch-fault.ts');
      return watchFault(lab, member, done, () => operate(lab, [member], verb));
    },
  });
}

async function operateAndPrint(
  name: string,
  words: readonly string[],
  verb: Operation,
  done: string,
): Promise<void> {
  const lab = await openLab(name);
  const members = requireMembers(lab.plan, words);
  await operate(lab, members, verb);
  process.stdout.write(`${listNames(members.map((member) => member.name))} ${done}\n`);
}
