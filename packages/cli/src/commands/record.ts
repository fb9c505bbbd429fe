import { recordingTemplate } from '@kubelab/dashboard/recording-template';
import { packRecording } from '@kubelab/inspect/recording-file';
import { openLab } from '@kubelab/lab';
import { adminKubeconfig } from '../cluster/clients.ts';
import { gatherRecording } from '../record/gather.ts';
import { parseSize, requireOutputFile } from '../record/output-file.ts';
import { replaceFile } from '../replace-file.ts';
import { defineCommand } from './command.ts';

export const record = defineCommand({
  usage: 'record <file.html>',
  summary:
    "Writes the lab's history to one HTML file that opens in a browser without the lab or a network. " +
    'The data of Secrets is left out, and copies of it are removed from objects and logs. Removing other credentials is best effort.',
  flags: {
    'max-size': {
      type: 'string',
      default: '10M',
      description:
        'the maximum file size, such as 2MB; the oldest revisions and log lines are dropped to fit',
    },
    logs: { type: 'boolean', default: true, description: 'include the logs of pods and components' },
  },
  words: [1, 1],
  async run({ flags, words: [file = ''] }) {
    const bytesMax = parseSize(flags['max-size']);
    const lab = await openLab(flags.name);
    // A node that has joined another lab has nothing to record.
    adminKubeconfig(lab);
    await requireOutputFile(file);
    const whole = await gatherRecording(lab, { hasLogs: flags.logs });
    const { html, recording } = packRecording(await recordingTemplate(), whole, bytesMax);
    await replaceFile(file, html);
    for (const sentence of recording.missing) process.stderr.write(`${sentence}\n`);
    const { first, last } = recording.history;
    const kilobytes = Math.ceil(Buffer.byteLength(html) / 1000);
    process.stdout.write(
      `lab "${lab.plan.name}" is recorded in ${file} (revisions ${first} to ${last}, ${kilobytes} kB)\n`,
    );
    process.stdout.write(
      'The data of Secrets is left out. Copies of the values that are still in the history of etcd were removed from objects\n' +
        'and logs, unless they are shorter than 4 bytes or part of a name (see docs/recording.md for the exact rules).\n' +
        'Removing older values and other credentials is best effort, so review the recording before you share it.\n',
    );
    return 0;
  },
});
