import assert from 'node:assert/strict';
import { chown, mkdir, mkdtempDisposable, readdir, readlink, utimes } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { CodeCache } from './code-cache.ts';
import { switchBundle } from './switch-bundle.ts';

test('an update keeps the bundle that running labs use, however old it is, and deletes earlier ones', async () => {
  await using temporary = await mkdtempDisposable(join(tmpdir(), 'bundles-'));
  const folder = temporary.path;
  const update = async (name: string) => {
    await mkdir(join(folder, name));
    await switchBundle(folder, name);
  };
  await update('first');
  await update('second');

  const longAgo = new Date(Date.now() - 40 * 24 * 3_600_000);
  for (const name of ['first', 'second']) await utimes(join(folder, name), longAgo, longAgo);
  await update('third');

  assert.deepEqual(await readdir(folder), ['current', 'second', 'third']);
  assert.equal(await readlink(join(folder, 'current')), 'third');
});

test("a user's update succeeds although root owns an old bundle, and deletes root's code cache", {
  skip: process.getuid?.() !== 0 && 'needs root',
}, async () => {
  await using temporary = await mkdtempDisposable(join(tmpdir(), 'bundles-'));
  const folder = temporary.path;
  const USER = 65_534;
  const longAgo = new Date(Date.now() - 40 * 24 * 3_600_000);
  for (const name of ['by-root', 'by-user', 'new']) await mkdir(join(folder, name));
  for (const name of ['.', 'by-user', 'new']) await chown(join(folder, name), USER, USER);
  await switchBundle(folder, 'by-root');
  for (const name of ['by-root', 'by-user']) {
    const cache = new CodeCache(join(folder, name));
    assert.ok(cache.prepare());
    cache.write('a.js', 1, { data: Buffer.from('code'), runs: 1 });
    await utimes(join(folder, name), longAgo, longAgo);
  }

  process.seteuid?.(USER);
  await switchBundle(folder, 'new').finally(() => process.seteuid?.(0));
  assert.deepEqual(await readdir(folder), ['by-root', 'current', 'new']);
});
