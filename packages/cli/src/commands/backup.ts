import { stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { naming, UsageError } from '@kubelab/component-base';
import { openLab } from '@kubelab/lab';
import {
  backUpData,
  DATA,
  removeLeftovers,
  saveSnapshot,
  scratchPrefix,
  SNAPSHOT,
  writeBackup,
} from '@kubelab/lab/backups';
import { requireCapability } from '@kubelab/lab/plan';
import { DATA_VERSION, SaveFolder, takeTurn } from '@kubelab/lab/saves';
import { holdLab } from '../cluster/hold-lab.ts';
import { defineCommand } from '../command.ts';
import { temporaryFolder } from '../removed-at-end.ts';
import { warn } from '../terminal.ts';
import { isTaken } from '../write-user-file.ts';
import { PARTIAL } from './save.ts';

export const backup = defineCommand({
  usage: 'backup <file>',
  summary:
    'Writes a lab\'s objects, certificates, loaded images, saves and volume data into one file for "kubelab restore".',
  flags: { partial: PARTIAL },
  words: [1, 1],
  async run({ flags, words: [file = ''] }) {
    await using held = await holdLab(await openLab(flags.name), 'backing up', warn);
    const { lab } = held;
    requireCapability(lab.plan, 'canBeBackedUp');
    if (isTaken(file)) throw new UsageError(`${file} already exists`, 'choose another file name');

    // Lock the lab's saves and images, because they are included in the backup and must not change while it
    // is written.
    await using _turn = await takeTurn(new SaveFolder(lab.folder.images).path);
    await using _images = await takeTurn(lab.folder.images);

    // The parts are collected beside the file, because /tmp may be in memory and the lab's disk may be full.
    await removeLeftovers(file);
    using scratch = await temporaryFolder(scratchPrefix(file)).catch(naming(dirname(file)));
    await saveSnapshot(lab, join(scratch.path, SNAPSHOT));
    await backUpData(lab, join(scratch.path, DATA), flags.partial);
    await writeBackup(file, {
      header: {
        format: 'kubelab-backup',
        version: DATA_VERSION,
        madeAt: new Date().toISOString(),
        plan: lab.plan,
      },
      scratch: scratch.path,
      labFolder: lab.folder.path,
      folders: ['pki', 'images'],
    });

    const kilobytes = Math.ceil((await stat(file)).size / 1000);
    process.stdout.write(
      `lab "${lab.plan.name}" backed up to ${file} (${kilobytes} kB). The file contains keys and Secrets, so keep it private.\n`,
    );
  },
});
