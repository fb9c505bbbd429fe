import { openLab } from '@kubelab/lab';
import { defineCommand } from '../command.ts';
import { requireLastingPath } from '../compose-commands.ts';
import { RECORDING_SIZE, recordLab } from '../operations/record.ts';
import { parseSize } from '../record/output-file.ts';

export const record = defineCommand({
  usage: 'record <file.html>',
  summary:
    "Writes the lab's history to one HTML file that opens in a browser without the lab or a network. " +
    'The data of Secrets is left out, and copies of it are removed from objects and logs. Removing other credentials is best effort.',
  flags: {
    'max-size': {
      type: 'string',
      default: RECORDING_SIZE,
      description:
        'the maximum file size, such as 2MB; the oldest revisions and log lines are dropped to fit',
    },
    logs: { type: 'boolean', default: true, description: 'include the logs of pods and components' },
  },
  words: [1, 1],
  async run({ flags, words: [file = ''] }) {
    requireLastingPath(file);
    const bytesMax = parseSize(flags['max-size']);
    const lab = await openLab(flags.name);
    const { recording, bytes } = await recordLab(lab, file, { bytesMax, hasLogs: flags.logs });
    for (const sentence of recording.missing) process.stderr.write(`${sentence}\n`);
    const { first, last } = recording.history;
    const kilobytes = Math.ceil(bytes / 1000);
    process.stdout.write(
      `lab "${lab.plan.name}" is recorded in ${file} (revisions ${first} to ${last}, ${kilobytes} kB)\n`,
    );
    process.stdout.write(
      'The data of Secrets is left out. Copies of the values that are still in the history of etcd were removed from objects\n' +
        'and logs, unless they are shorter than 4 bytes or part of a name (see docs/reference/recording.md for the exact rules).\n' +
        'Removing older values and other credentials is best effort, so review the recording before you share it.\n',
    );
  },
});
