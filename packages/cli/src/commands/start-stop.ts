import { inTurns, logFault, openLab, operate, requireMembers, setDown } from '@kubelab/lab';
import { requireOwnContainers } from '@kubelab/lab/docker';
import { listNames, type MemberPlan } from '@kubelab/lab/plan';
import { asCalled } from '../as-called.ts';
import { endPodsOf, setStopping } from '../cluster/end-pods.ts';
import { memberNames } from '../completion/suggestions.ts';
import { nameFlag } from '../core/name-flag.ts';
import { bringUp } from '../up/bring-up.ts';
import { renewCertificates } from '../up/renew-certificates.ts';
import { defineCommand } from './command.ts';

export const start = defineCommand({
  usage: 'start [member]...',
  summary: 'Starts a member that is down, or the whole lab if no member is named.',
  flags: {},
  words: [0, Infinity],
  suggest: [memberNames],
  async run({ flags, words }) {
    const lab = await openLab(flags.name);
    if (words.length === 0) {
      const down = lab.plan.members.filter(({ name }) => lab.state.down.includes(name));
      await logFault(lab.folder.images, 'start', down, () => setDown(lab, () => []));
      return bringUp(lab);
    }
    const members = requireMembers(lab.plan, words);
    // A lab made by an earlier version lacks certificates that this version's processes read.
    if (await renewCertificates(lab)) {
      const flag = nameFlag(lab.plan);
      const hint = `Running members keep their old certificates until you run "kubelab stop${flag}" and "kubelab start${flag}".\n`;
      process.stderr.write(asCalled(hint));
    }
    await operate(lab, members, 'start');
    const nodes = members.filter(({ kind }) => kind === 'node');
    await inTurns(nodes, (node) => setStopping(lab, node, false));
    process.stdout.write(`${listNames(members.map(({ name }) => name))} started\n`);
    return 0;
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
    if (words.length === 0) {
      await logFault(lab.folder.images, 'stop', lab.plan.members, () => lab.driver.stopAll(lab));
      await setDown(lab, () => lab.plan.members.map((member) => member.name));
      process.stdout.write(
        asCalled(
          `lab "${lab.plan.name}" stopped; run "kubelab start${nameFlag(lab.plan)}" to start it again\n`,
        ),
      );
      return 0;
    }
    const members = requireMembers(lab.plan, words);
    requireOwnContainers(lab.plan, members);
    const names = members.map(({ name }) => name);
    await setDown(lab, (down) => [...down, ...names]);
    const stopOne = async (member: MemberPlan) => {
      // The node's pods end first, as on a machine that is shut down.
      if (member.kind === 'node') await endPodsOf(lab, member);
      await lab.driver.stop(lab, member);
    };
    await logFault(lab.folder.images, 'stop', members, () => inTurns(members, stopOne));
    process.stdout.write(`${listNames(names)} stopped\n`);
    return 0;
  },
});
