import { UsageError } from '@kubelab/component-base';
import { openLab, operate, type Operation, requireMembers } from '@kubelab/lab';
import { listNames } from '@kubelab/lab/plan';
import { awaitFinisher } from '../cluster/finisher.ts';
import { type Command, defineCommand, toggle } from '../command.ts';
import { memberNames } from '../suggestions.ts';
import { warn } from '../terminal.ts';

const MANY = 'A range such as node-1..100 selects several members.';
/** The operations that inject a fault. With `--watch`, their commands also show how the cluster reacts. */
const FAULTS: readonly Operation[] = ['kill', 'pause', 'cut'];

export const kill = memberCommand(
  'kill',
  'Kills a node or component to simulate a crash. It stays down until "kubelab start".',
  'killed',
);
export const pause = memberCommand(
  'pause',
  'Freezes a node or component: its connections stay open, but it does not respond.',
  'paused',
);
export const cut = memberCommand(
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
  const isFault = FAULTS.includes(verb);
  return defineCommand({
    usage: `${verb} <member>...${isFault ? ' [--watch]' : ''}`,
    summary: `${summary} ${MANY}`,
    flags: isFault ? { watch: toggle('print how the cluster reacts, with the time of each stage (-w)') } : {},
    words: [1, Infinity],
    suggest: [memberNames],
    async run({ flags, words }) {
      const lab = await openLab(flags.name);
      const members = requireMembers(lab.plan, words);
      await awaitFinisher(lab.folder, warn);
      if (!flags.watch) {
        await operate(lab, members, verb);
        process.stdout.write(`${listNames(members.map(({ name }) => name))} ${done}\n`);
        return;
      }
      const [member, ...others] = members;
      if (member === undefined || others.length > 0)
        throw new UsageError(
          '--watch can follow only one node or component',
          'use "kubelab status --watch" to follow all of them',
        );
      const { watchFault } = await import('./watch-fault.ts');
      await watchFault(lab, member, done, () => operate(lab, members, verb));
    },
  });
}
