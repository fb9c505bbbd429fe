import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, readlink, realpath, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { type Payload, writeAtomically } from './atomic-writer.ts';

let folder: string;
before(async () => {
  folder = await realpath(await mkdtemp(join(tmpdir(), 'kubelet-volumes-')));
});
after(() => rm(folder, { recursive: true, force: true }));

const payload = (files: Record<string, string>): Payload =>
  new Map(Object.entries(files).map(([path, text]) => [path, { content: Buffer.from(text), mode: 0o640 }]));

test('volume files are updated atomically by swapping the ..data symlink', async () => {
  const volume = join(folder, 'atomic');
  assert.equal(writeAtomically(volume, payload({ a: '1', 'dir/b': '2', gone: 'x' })), true);
  assert.equal(await readFile(join(volume, 'dir/b'), 'utf8'), '2');
  assert.equal(await readlink(join(volume, 'a')), '..data/a');
  assert.equal((await stat(join(volume, 'a'))).mode & 0o777, 0o640);
  const first = await readlink(join(volume, '..data'));
  assert.equal(writeAtomically(volume, payload({ a: '1', 'dir/b': '2', gone: 'x' })), false);
  assert.equal(writeAtomically(volume, payload({ a: '3', 'dir/b': '2' })), true);
  assert.equal(await readFile(join(volume, 'a'), 'utf8'), '3');
  const names = await readdir(volume);
  assert.ok(!names.includes('gone') && !names.includes(first));
});

test('VOL-1 a path that escapes the volume is rejected', () => {
  for (const path of ['../x', '/etc/passwd', 'a/../../x', '', '..data']) {
    assert.throws(() => writeAtomically(join(folder, 'bad'), payload({ [path]: 'x' })), /invalid path/, path);
  }
});
