import { openLab, requireMembers } from '@kubelab/lab';
import { describeMember, listNames } from '@kubelab/lab/plan';
import { expiryProblem } from '../cluster/certificate-expiry.ts';
import { awaitFinisher } from '../cluster/finisher.ts';
import { defineCommand } from '../command.ts';
import { nameFlag } from '../core/text.ts';
import { startLab, startMembers } from '../operations/start.ts';
import { stopLab, stopMembers } from '../operations/stop.ts';
import { memberNames } from '../suggestions.ts';
import { tell, terminalReporter, warn } from '../terminal.ts';
import { printStarted } from './next-steps.ts';

export const start = defineCommand({
  usage: 'start [member]...',
  summary: 'Starts a member that is down, or the whole lab if no member is named.',
  flags: {},
  words: [0, Infinity],
  suggest: [memberNames],
  async run({ flags, words }) {
    const lab = await openLab(flags.name);
    if (words.length === 0) {
      await printStarted(await startLab(lab, terminalReporter()));
      return;
    }
    const members = requireMembers(lab.plan, words);
    const expiring = await expiryProblem(lab);
    if (expiring !== undefined) warn(`warning: ${expiring}`);
    const { down } = lab.state;
    await startMembers(lab, members, terminalReporter());
    // A static pod that was not stopped on request still has its manifest, so there was nothing to start.
    const left = members.filter(
      (member) => describeMember(lab.plan, member).runsAs === 'static-pod' && !down.includes(member.name),
    );
    const started = members.filter((member) => !left.includes(member));
    if (started.length > 0) tell(`${listNames(started.map(({ name }) => name))} started`);
    for (const { name, host } of left)
      tell(
        `${name} is a static pod, which the kubelet on ${host} starts. After repeated crashes, it waits up to five minutes. ` +
          `To see why the pod exits, run "kubelab logs ${name}${nameFlag(lab.plan)}".`,
      );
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
    const lab = await openLab(flags.name);
    await awaitFinisher(lab.folder, warn);
    if (words.length === 0) {
      await stopLab(lab);
      tell(`lab "${lab.plan.name}" stopped; run "kubelab start${nameFlag(lab.plan)}" to start it again`);
      return;
    }
    const members = requireMembers(lab.plan, words);
    await stopMembers(lab, members);
    tell(`${listNames(members.map(({ name }) => name))} stopped`);
  },
});
