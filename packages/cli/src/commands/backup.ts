import { mkdtempDisposable, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { UsageError } from '@kubelab/component-base';
import { type OpenLab, openLab } from '@kubelab/lab';
import { describeLab, requireCapability } from '@kubelab/lab/plan';
import { SaveFolder, takeTurn } from '@kubelab/lab/saves';
import { SNAPSHOT, volumeFolders, VOLUMES, writeBackup } from '../backup/backup-file.ts';
import { leftOutOfBackup } from '../backup/left-out.ts';
import { saveSnapshot } from '../backup/store-snapshot.ts';
import { adminClient } from '../cluster/clients.ts';
import { defineCommand } from '../command.ts';
import { isTaken } from '../write-user-file.ts';

const ANSWER_MS = 5000;

export const backup = defineCommand({
  usage: 'backup <file>',
  summary:
    'Writes a lab\'s objects, certificates, loaded images, saves and volume data into one file for "kubelab restore".',
  flags: {},
  words: [1, 1],
  async run({ flags, words: [file = ''] }) {
    const lab = await openLab(flags.name);
    requireCapability(lab.plan, 'canBeBackedUp');
    if (isTaken(file)) throw new UsageError(`${file} already exists`, 'choose another file name');
    // Lock the lab's saves and images, because they are included in the backup and must not change while it is written.
    await using _turn = await takeTurn(new SaveFolder(lab.folder.images).path);
    await using _images = await takeTurn(lab.folder.images);
    await using scratch = await mkdtempDisposable(join(tmpdir(), 'kubelab-backup-'));
    await saveSnapshot(lab, join(scratch.path, SNAPSHOT));
    const isInVolumes = describeLab(lab.plan).keepsDataInVolumes;
    if (isInVolumes) {
      const { saveClaims } = await import('../backup/volume-files.ts');
      await saveClaims(lab, join(scratch.path, VOLUMES));
    }
    const notices = await writeBackup(file, {
      header: {
        format: 'kubelab-backup',
        version: 1,
        madeAt: new Date().toISOString(),
        plan: lab.plan,
      },
      scratch: scratch.path,
      scratchFolders: isInVolumes ? [VOLUMES] : [],
      labFolder: lab.folder.path,
      folders: ['pki', 'images', ...(isInVolumes ? [] : volumeFolders(lab.plan))],
    });
    for (const notice of notices) process.stderr.write(`${notice}\n`);
    for (const line of await leftOut(lab)) process.stderr.write(`left out: ${line}\n`);
    const kilobytes = Math.ceil((await stat(file)).size / 1000);
    process.stdout.write(
      `lab "${lab.plan.name}" backed up to ${file} (${kilobytes} kB). The file contains keys and Secrets, so keep it private.\n`,
    );
  },
});

/** Lists what the backup does not include. A backup only needs etcd, so this must not fail or hang while the API server is down. */
async function leftOut(lab: OpenLab): Promise<string[]> {
  using client = await adminClient(lab);
  const unknown = [
    'static pods and the data of your own volumes, if there are any, because the API is not responding',
  ];
  const asked = leftOutOfBackup(client).catch(() => {
    // The backup is complete, and the user is told that this list is unknown.
    return unknown;
  });
  return await Promise.race([asked, delay(ANSWER_MS, unknown, { ref: false })]);
}
