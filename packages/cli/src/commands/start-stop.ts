import { ensurePki } from '@kubelab/lab/folder/pki';
import { openLab, requireMember, setDown } from '@kubelab/lab/open';
import { asCalled } from '../as-called.ts';
import { endPodsOf, setStopping } from '../cluster/end-pods.ts';
import { nameFlag } from '../core/name-flag.ts';
import { bringUp } from '../up/bring-up.ts';
import { defineCommand } from './command.ts';

export const start = defineCommand({
  usage: 'start [member]',
  summary: 'Starts a member that is down, or the whole lab if no member is named.',
  flags: {},
  words: [0, 1],
  async run({ flags, words }) {
    const lab = await openLab(flags.name);
    const [name] = words;
    if (name === undefined) {
      await setDown(lab, () => []);
      return bringUp(lab, { quiet: false });
    }
    const member = requireMember(lab.plan, name);
    await setDown(lab, (down) => down.filter((each) => each !== member.name));
    // A lab made by an earlier version lacks certificates that this version's processes read.
    await ensurePki(lab);
    await lab.driver.start(lab, [member]);
    if (member.kind === 'node') await setStopping(lab, member, false);
    process.stdout.write(`${member.name} started\n`);
    return 0;
  },
});

export const stop = defineCommand({
  usage: 'stop [member]',
  summary:
    'Stops a member gracefully, or the whole lab if no member is named. "kubelab start" brings the same cluster back.',
  flags: {},
  words: [0, 1],
  async run({ flags, words }) {
    const lab = await openLab(flags.name);
    const [name] = words;
    if (name === undefined) {
      await lab.driver.stopAll(lab);
      await setDown(lab, () => lab.plan.members.map((member) => member.name));
      process.stdout.write(
        asCalled(`lab "${lab.plan.name}" stopped; "kubelab start${nameFlag(lab.plan)}" brings it back\n`),
      );
      return 0;
    }
    const member = requireMember(lab.plan, name);
    await setDown(lab, (down) => [...down, member.name]);
    // The node's pods end first, as on a machine that is shut down.
    if (member.kind === 'node') await endPodsOf(lab, member);
    await lab.driver.stop(lab, member);
    process.stdout.write(`${member.name} stopped\n`);
    return 0;
  },
});
