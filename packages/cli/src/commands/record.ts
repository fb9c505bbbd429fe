import { mkdir, open, rename, rm, stat, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { quantityValue } from '@kubelab/api/quantity';
import { UsageError } from '@kubelab/component-base';
import { packRecording, RECORDING_HEAD, recordingTemplate } from '@kubelab/dashboard/recording';
import { openLab } from '@kubelab/lab/open';
import { adminKubeconfig } from '../cluster/clients.ts';
import { gatherRecording } from '../record/gather.ts';
import { defineCommand } from './command.ts';

const BYTES_MIN = 500_000;
const BYTES_MAX = 200_000_000;

export const record = defineCommand({
  usage: 'record <file.html>',
  summary:
    'Writes what has happened in a lab into one file, which a browser shows without the lab and without a network. ' +
    'Values of Secrets, tokens and keys are left out. Logs are not cleaned.',
  flags: {
    'max-size': {
      type: 'string',
      default: '10M',
      description: 'the size past which the oldest revisions and log lines are dropped',
    },
    logs: { type: 'boolean', default: true, description: 'keep the logs of pods and members' },
  },
  words: [1, 1],
  async run({ flags, words: [file = ''] }) {
    const bytesMax = quantityValue(flags['max-size']) ?? 0;
    if (bytesMax < BYTES_MIN || bytesMax > BYTES_MAX)
      throw new UsageError(
        `invalid argument "${flags['max-size']}" for "--max-size" flag`,
        'a size from 500k to 200M',
      );
    const lab = await openLab(flags.name);
    // A node that has joined another lab has nothing to record.
    adminKubeconfig(lab);
    await requireNothingLost(file);
    const whole = await gatherRecording(lab, { hasLogs: flags.logs });
    const { html, recording } = packRecording(await recordingTemplate(), whole, bytesMax);
    await writeWhole(file, html);
    for (const sentence of recording.missing) process.stderr.write(`${sentence}\n`);
    const { first, last } = recording.history;
    const kilobytes = Math.ceil(Buffer.byteLength(html) / 1000);
    process.stdout.write(
      `lab "${lab.plan.name}" is recorded in ${file} (revisions ${first} to ${last}, ${kilobytes} kB)\n`,
    );
    if (recording.logs.length > 0)
      process.stdout.write(
        'Values of Secrets, tokens and keys are left out. Logs are not cleaned: read them before you pass the file on.\n',
      );
    return 0;
  },
});

/** An earlier recording and an empty file are written over, and nothing else is. */
async function requireNothingLost(file: string): Promise<void> {
  const found = await stat(file).catch(() => undefined);
  if (file !== '' && found === undefined) return;
  if (found?.isFile() === true) {
    await using handle = await open(file);
    const { buffer } = await handle.read(Buffer.alloc(RECORDING_HEAD.length));
    if (found.size === 0 || buffer.toString() === RECORDING_HEAD) return;
  }
  throw new UsageError(
    `"${file}" is there already, and is no recording`,
    'choose a new file, such as run.html',
  );
}

async function writeWhole(file: string, text: string): Promise<void> {
  const part = `${file}.${process.pid}.part`;
  await mkdir(dirname(file), { recursive: true });
  try {
    await writeFile(part, text, { mode: 0o600, flag: 'wx', flush: true });
    await rename(part, file);
  } finally {
    await rm(part, { force: true });
  }
}
