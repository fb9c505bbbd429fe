import { openLab } from '@kubelab/lab';
import { defineCommand } from '../command.ts';
import { requireLastingPath } from '../compose-commands.ts';
import { exportLogs } from '../operations/export-logs.ts';

const command = defineCommand({
  usage: 'export-logs <folder>',
  summary:
    "Writes the logs of all members and pods, the lab's state, and its nodes, pods and events into a folder, " +
    'for example for a bug report. Secrets are redacted as in a recording.',
  flags: {},
  words: [1, 1],
  async run({ flags, words: [folder = ''] }) {
    requireLastingPath(folder);
    const lab = await openLab(flags.name);
    const problems = await exportLogs(lab, folder);
    for (const problem of problems) process.stderr.write(`not exported: ${problem}\n`);
    process.stdout.write(`logs of lab "${lab.plan.name}" exported to ${folder}\n`);
  },
});

export { command as 'export-logs' };
