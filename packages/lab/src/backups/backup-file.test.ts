import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readdir, readFile, rm, stat, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { gunzipSync, gzipSync } from 'node:zlib';
import { pack } from 'tar-stream';
import type { LabPlan } from '../core/plan.ts';
import { type BackupHeader, readHeader, SNAPSHOT, unpackBackup, writeBackup } from './backup-file.ts';

const PLAN = {
  name: 'shop',
  driver: 'hollow',
  runtime: 'docker',
  isForLessons: false,
  members: [{ kind: 'etcd', index: 1 }],
} as unknown as LabPlan;
const HEADER: BackupHeader = { format: 'kubelab-backup', version: 1, madeAt: '', plan: PLAN };

suite('backup files', () => {
  let folder = '';
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'kubelab-test-'));
  });
  after(() => rm(folder, { recursive: true, force: true }));

  async function written(file: string, header: object = HEADER): Promise<string> {
    const [scratch, labFolder] = [join(folder, 'scratch'), join(folder, 'lab')];
    await mkdir(join(labFolder, 'pki'), { recursive: true });
    await mkdir(scratch, { recursive: true });
    await writeFile(join(scratch, SNAPSHOT), 'keys and values');
    await writeFile(join(labFolder, 'pki/ca.key'), 'a key', { mode: 0o600 });
    const path = join(folder, file);
    const folders = ['pki', 'images'];
    await writeBackup(path, { header: header as BackupHeader, scratch, labFolder, folders });
    return path;
  }

  test('a backup file has mode 0600, and unpacking it restores its contents', async () => {
    const path = await written('whole');
    assert.equal((await stat(path)).mode & 0o777, 0o600);
    assert.deepEqual(await readHeader(path), HEADER);
    const target = await mkdtemp(join(folder, 'target-'));
    await unpackBackup(path, target);
    assert.equal(await readFile(join(target, 'pki/ca.key'), 'utf8'), 'a key');
    assert.equal(await readFile(join(target, SNAPSHOT), 'utf8'), 'keys and values');
  });

  test("a backup has none of the user's credentials for other systems", async () => {
    await mkdir(join(folder, 'lab/pki'), { recursive: true });
    for (const copy of ['checked', 'damaged-1'])
      await writeFile(join(folder, `lab/pki/kubeconfig.${copy}`), 'planted');
    const plan = { ...PLAN, registries: { httpsProxy: 'http://ada:planted@proxy.example:3128' } };

    const text = gunzipSync(await readFile(await written('own', { ...HEADER, plan }))).toString();
    assert.match(text, /http:\/\/proxy\.example:3128[^]*a key/);
    assert.doesNotMatch(text, /planted/);
  });

  test('a sparse file is still sparse after it is backed up and restored', {
    skip: process.platform !== 'linux' && 'needs Linux',
  }, async () => {
    const disk = join(folder, 'lab/images/disk.img');
    await mkdir(join(folder, 'lab/images'), { recursive: true });
    await writeFile(disk, 'start');
    await truncate(disk, 500e6);
    const target = await mkdtemp(join(folder, 'target-'));
    await unpackBackup(await written('sparse'), target);
    await rm(disk);
    const { size, blocks } = await stat(join(target, 'images/disk.img'));
    assert.deepEqual([size, blocks * 512 < 1e6], [500e6, true]);
  });

  test('a failed backup leaves no partial file behind', async () => {
    const scratch = await mkdtemp(join(folder, 'empty-'));
    const path = join(folder, 'half');
    // This backup fails because `scratch` contains no snapshot file.
    await assert.rejects(writeBackup(path, { header: HEADER, scratch, labFolder: folder, folders: [] }));
    assert.deepEqual(
      (await readdir(folder)).filter((name) => name.startsWith('half')),
      [],
    );
  });

  test('a backup that is corrupt, in another format, or from a newer kubelab is rejected with a reason', async () => {
    const bytes = await readFile(await written('good'));
    const path = join(folder, 'bad');
    const stranger = pack();
    stranger.entry({ name: 'letter.txt' }, 'dear');
    stranger.finalize();
    const parts: Buffer[] = [];
    for await (const part of stranger) parts.push(part as Buffer);
    const tar = Buffer.concat(parts);
    for (const content of [Buffer.alloc(0), Buffer.from('text'), tar, gzipSync(tar), gzipSync('text')]) {
      await writeFile(path, content);
      await assert.rejects(readHeader(path), /is not a lab backup, or is damaged/);
    }
    await assert.rejects(readHeader(await written('later', { ...HEADER, version: 4 })), /a newer kubelab/);
    const members = [{ kind: '../..', index: 1 }];
    const strange = await written('strange', { ...HEADER, plan: { ...PLAN, members } });
    await assert.rejects(readHeader(strange), /the lab's configuration is missing/);
    await assert.rejects(readHeader(join(folder, 'missing')), /ENOENT/);

    const flipped = Buffer.from(bytes);
    // Flips the first byte of the checksum.
    flipped[flipped.length - 8] = 255 - (flipped[flipped.length - 8] ?? 0);
    for (const content of [flipped, bytes.subarray(0, -20)]) {
      await writeFile(path, content);
      const target = await mkdtemp(join(folder, 'target-'));
      await assert.rejects(
        unpackBackup(path, target),
        /is damaged: (unexpected end of file|incorrect data check)/,
      );
    }
  });
});
