import { UsageError } from '@kubelab/component-base';
import { openLab, requireMember } from '@kubelab/lab';
import { runHere } from '@kubelab/lab/processes';
import { defineCommand, toggle } from '../command.ts';
import { endWithReader } from '../output.ts';
import { memberNames } from '../suggestions.ts';

export const logs = defineCommand({
  usage: 'logs <member> [-f] | logs --all [-l app=web] [--since 10m] [-f]',
  summary:
    "Prints a member's log, one JSON object per line. With --all it prints the logs of pods on all nodes, sorted by time.",
  flags: {
    follow: toggle('keep printing new lines (-f)'),
    all: toggle('print the logs of all pods, including deleted ones'),
    selector: { type: 'string', default: '', description: 'with --all: only pods with these labels (-l)' },
    namespace: { type: 'string', description: 'with --all: only pods in this namespace (-n)' },
    since: { type: 'duration', description: 'with --all: only lines newer than this, such as 10m' },
  },
  words: [0, 1],
  suggest: [memberNames],
  async run({ flags, words: [name] }) {
    const lab = await openLab(flags.name);
    if (flags.all) {
      if (name !== undefined) throw new UsageError('specify a node or component, or --all, but not both');
      const { printAllLogs } = await import('./all-logs.ts');
      const { selector, namespace, since, follow } = flags;
      const sinceMs = since === undefined ? undefined : Date.now() - since;
      endWithReader();
      return (await printAllLogs(lab, { selector, namespace, sinceMs, follow })) ? 0 : 1;
    }
    if (name === undefined)
      throw new UsageError('an argument is missing', 'specify a node or component, or --all for all pods');
    const member = requireMember(lab.plan, name);
    return runHere(await lab.driver.logCommand(lab, member, flags.follow));
  },
});
