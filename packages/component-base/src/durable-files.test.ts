import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import {
  makeFolder,
  renameDurably,
  replaceFile,
  replaceFileSync,
  syncFiles,
  targetOfDraft,
} from './durable-files.ts';
import { injectDiskFault } from './testing/disk-faults.ts';

const scratch = () => mkdtempDisposableSync(join(tmpdir(), 'kubelab-durable-'));

/** Returns the syncs and renames of `action`, in order. */
async function syncsOf(root: string, action: () => unknown): Promise<string[]> {
  const calls: string[] = [];
  using _fault = injectDiskFault({ root }, (call) => calls.push(call.replace(/ #\d+$/, '')));
  await action();
  return calls.filter((call) => /^(fsync|rename) /.test(call));
}

for (const replace of [replaceFile, replaceFileSync]) {
  test(`${replace.name} syncs the content before the rename, and the folder after it`, async () => {
    using folder = scratch();
    const path = join(folder.path, 'a');

    const calls = await syncsOf(folder.path, () => replace(path, 'new', { mode: 0o600 }));

    assert.deepEqual(calls, ['fsync a.*.new', 'rename a.*.new', 'fsync .']);
    assert.deepEqual([readFileSync(path, 'utf8'), statSync(path).mode & 0o777], ['new', 0o600]);
  });

  test(`${replace.name} keeps the old content and names the file if it fails`, async () => {
    using folder = scratch();
    const path = join(folder.path, 'a');
    writeFileSync(path, 'old');

    for (const call of ['write', 'fsync', 'rename']) {
      using _fault = injectDiskFault({ root: folder.path, call: `${call} a.*.new #1` }, () => {});
      await assert.rejects(
        async () => replace(path, 'new'),
        (error: Error) => error.message.includes(path),
      );
    }

    assert.deepEqual([readdirSync(folder.path), readFileSync(path, 'utf8')], [['a'], 'old']);
  });
}

test('new folders, moved files and batches are synced with their names', async () => {
  using folder = scratch();
  const at = (name: string) => join(folder.path, name);
  const synced = async (action: () => unknown) => (await syncsOf(folder.path, action)).toSorted();

  assert.deepEqual(await synced(() => makeFolder(at('x/y'))), ['fsync .', 'fsync x']);
  assert.deepEqual(await synced(() => makeFolder(at('x/y'))), []);

  const files = [at('x/a'), at('x/b')];
  for (const file of files) writeFileSync(file, '');
  assert.deepEqual(await synced(() => syncFiles(files)), ['fsync x', 'fsync x/a', 'fsync x/b']);
  assert.deepEqual(await synced(() => renameDurably(at('x/a'), at('a'))), [
    'fsync .',
    'fsync x',
    'rename x/a',
  ]);
});

test('targetOfDraft recognizes only the names of drafts', () => {
  const id = crypto.randomUUID();
  const names = [`lab.json.${id}.new`, `kubeconfig.${id}.new`, 'lab.json.new', 'notes.new'];
  assert.deepEqual(names.map(targetOfDraft), ['lab.json', 'kubeconfig', 'lab.json', 'notes.new']);
});
