import { requireMembers } from '@kubelab/lab';
import { listNames } from '@kubelab/lab/plan';
import { expiryProblem } from '../cluster/certificate-expiry.ts';
import { awaitFinisher } from '../cluster/finisher.ts';
import { openIdleLab } from '../cluster/hold-lab.ts';
import { defineCommand } from '../command.ts';
import { nameFlag } from '../core/text.ts';
import { startAndAwait } from '../operations/restart.ts';
import { startLab } from '../operations/start.ts';
import { stopLab, stopMembers } from '../operations/stop.ts';
import { memberNames } from '../suggestions.ts';
import { tell, terminalReporter, warn } from '../terminal.ts';
import { printStarted } from './next-steps.ts';

export const start = defineCommand({
  usage: 'start [member]...',
  summary: 'Starts a member that is down, or the whole lab if no member is named, and waits until it works.',
  flags: {},
  words: [0, Infinity],
  suggest: [memberNames],
  async run({ flags, words }) {
    const lab = await openIdleLab(flags.name, warn);
    if (words.length === 0) {
      const started = await startLab(lab, terminalReporter());
      if (started.lab.plan.isForLessons) (await import('../learn/lesson-lab.ts')).resumeTutor(started.lab);
      await printStarted(started);
      return;
    }
    const members = requireMembers(lab.plan, words);
    const expiring = await expiryProblem(lab);
    if (expiring !== undefined) warn(`warning: ${expiring}`);
    await startAndAwait(lab, members, terminalReporter());
    tell(`${listNames(members.map(({ name }) => name))} started`);
  },
});

export const stop = defineCommand({
  usage: 'stop [member]...',
  summary:
    'Stops a member gracefully, or the whole lab if no member is named. "kubelab start" starts it again with its data.',
  flags: {},
  words: [0, Infinity],
  suggest: [memberNames],
  async run({ flags, words }) {
    const lab = await openIdleLab(flags.name, warn);
    if (words.length === 0) {
      await stopLab(lab, warn);
      tell(`lab "${lab.plan.name}" stopped; run "kubelab start${nameFlag(lab.plan)}" to start it again`);
      return;
    }
    const members = requireMembers(lab.plan, words);
    await awaitFinisher(lab.folder, warn);
    await stopMembers(lab, members);
    tell(`${listNames(members.map(({ name }) => name))} stopped`);
  },
});
