import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm, symlink as makeLink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { after, before, suite, test } from 'node:test';
import { gunzipSync, gzipSync } from 'node:zlib';
import { type Header, pack } from 'tar-stream';
import { readArchive } from '../images/archive.ts';
import { type BackupHeader, unpackBackup, writeBackup } from './backup-file.ts';

type Entry = Partial<Header> & { readonly name: string; readonly content?: Buffer | string };

function tarOf(entries: readonly Entry[]): Promise<Buffer> {
  const tar = pack();
  for (const { content = '', ...header } of entries) tar.entry(header, content);
  tar.finalize();
  return buffer(tar);
}

/** Returns the tar header for a file of the given size, without the file's content. */
const huge = async (size: number) =>
  (await tarOf([{ name: 'big', pax: { size: String(size) } }])).subarray(0, 1536);
const symlink = (name: string, linkname: string): Entry => ({ name, linkname, type: 'symlink' });
const hardLink = (name: string, linkname: string): Entry => ({ name, linkname, type: 'link' });
const CLAIM = 'data/shared-volumes/pvc-1';

suite('untrusted archives', () => {
  let [folder, path] = ['', ''];
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'kubelab-test-'));
    path = join(folder, 'archive');
  });
  after(() => rm(folder, { recursive: true }));

  const restore = async (tar: Buffer) => {
    await writeFile(path, gzipSync(tar));
    const target = await mkdtemp(join(folder, 'target-'));
    await unpackBackup(path, target).catch(async (error: unknown) => {
      assert.deepEqual(await readdir(target), []);
      throw error;
    });
    return target;
  };
  const load = async (tar: Buffer) => {
    await writeFile(path, tar);
    return readArchive(path, folder);
  };
  const manifest = (layer: string): Entry => ({
    name: 'manifest.json',
    content: JSON.stringify([{ Config: 'c.json', RepoTags: ['web:1'], Layers: [layer] }]),
  });

  test('a backup with paths or links that escape the folder is rejected before anything is written', async () => {
    for (const entries of [
      [{ name: '../out' }],
      [{ name: join(folder, 'out') }],
      [{ name: 'pki/a', pax: { 'GNU.sparse.name': '../out' } }],
      [symlink('pki', folder)],
      [symlink('data', '..')],
      [symlink(CLAIM, folder)],
      [symlink(`${CLAIM}/a`, folder), { name: `./${CLAIM}//a/out` }],
      [symlink(`${CLAIM}/a`, folder), hardLink('pki/a', `${CLAIM}/a`)],
      [symlink(`${CLAIM}/a`, folder), hardLink(`${CLAIM}/b`, `${CLAIM}/a`), { name: `${CLAIM}/b/out` }],
      [hardLink(`${CLAIM}/a`, '../archive')],
      [{ name: 'volumes/shared.tar', content: await tarOf([{ name: '../out' }]) }],
    ])
      await assert.rejects(
        restore(await tarOf([{ name: 'store.db' }, ...entries])),
        /was rejected: .* points outside the archive/,
      );
  });

  test('the refusal of an inner archive names it, even if much of that archive is still to be read', async () => {
    const content = await tarOf([{ name: '../out' }, { name: 'rest', content: Buffer.alloc(4 << 20) }]);
    await assert.rejects(
      restore(await tarOf([{ name: 'store.db' }, { name: 'volume-data/node-1.tar', content }])),
      /\(volume-data\/node-1\.tar\) was rejected: "\.\.\/out" points outside/,
    );
  });

  test('a link is recognized by the bytes of its name', async () => {
    const entries = [symlink(`${CLAIM}/é`, folder), { name: `${CLAIM}/é/${'x'.repeat(200)}` }];
    await assert.rejects(restore(await tarOf([{ name: 'store.db' }, ...entries])), /é.* through a link/);
  });

  test('a name that is too long to unpack is rejected in the data, but not in a save', async () => {
    const content = await tarOf([{ name: `pvc-1/${'long/'.repeat(900)}a` }]);
    const backupOf = (name: string) => tarOf([{ name: 'store.db' }, { name, content }]);
    await restore(await backupOf('images/saves/1/node-1.tar'));
    await assert.rejects(restore(await backupOf('volume-data/node-1.tar')), /"pvc-1\/long.* is longer than/);
  });

  test('a backup that could not be restored is not written', async () => {
    const scratch = await restore(await tarOf([{ name: 'store.db' }, { name: 'pki/a' }]));
    await makeLink('/etc/passwd', join(scratch, 'pki/link'));
    const contents = { header: { plan: {} } as BackupHeader, scratch, labFolder: scratch, folders: ['pki'] };
    await assert.rejects(writeBackup(join(folder, 'new'), contents), /was not written.*"pki\/link"/);
    assert.ok(!(await readdir(folder)).includes('new'));
  });

  test('symbolic links in volume data are restored, whatever their target', async () => {
    const inner = await tarOf([symlink('kubelet/volumes/pvc-1/a', '/etc')]);
    const entries = [
      symlink(`${CLAIM}/a`, '/etc'),
      { name: `${CLAIM}/b` },
      hardLink(`${CLAIM}/c`, `${CLAIM}/b`),
    ];
    const target = await restore(
      await tarOf([{ name: 'store.db' }, ...entries, { name: 'volumes/node-1.tar', content: inner }]),
    );
    assert.deepEqual(await readdir(join(target, CLAIM)), ['a', 'b', 'c']);
  });

  test('extended attributes are restored, and are included in the next backup', {
    skip: process.platform !== 'linux' && 'needs Linux',
  }, async () => {
    const file = { name: `${CLAIM}/a`, pax: { 'SCHILY.xattr.user.colour': 'green' } };
    const scratch = await restore(await tarOf([{ name: 'store.db' }, file]));
    await writeBackup(path, {
      header: { plan: {} } as BackupHeader,
      scratch,
      labFolder: scratch,
      folders: [CLAIM],
    });
    assert.ok(gunzipSync(await readFile(path)).includes('user.colour=green'));
  });

  test('an image archive may contain internal links, but no external ones', async () => {
    const good = [{ name: 'a/layer.tar' }, symlink('b/layer.tar', '../a/layer.tar'), manifest('b/layer.tar')];
    assert.deepEqual((await load(await tarOf(good))).images[0]?.tags, ['web:1']);
    for (const entry of [
      { name: '../out' },
      symlink('c', '/etc'),
      symlink('a/c', '../../x'),
      symlink('c', 'b/..'),
      manifest('../x'),
    ]) {
      const tar = await tarOf([...good, entry]);
      for (const bytes of [tar, gzipSync(tar)])
        await assert.rejects(load(bytes), /was rejected: .* points outside the archive/);
    }
  });

  test('oversized entries and excessive padding are rejected early', async () => {
    await assert.rejects(restore(await huge(2 ** 50)), /unpacked size exceeds/);
    await assert.rejects(load(gzipSync(await huge(65 * 2 ** 30))), /unpacked size exceeds/);
    await assert.rejects(load(gzipSync(Buffer.alloc(16 << 20))), /data outside its tar entries/);
  });
});
