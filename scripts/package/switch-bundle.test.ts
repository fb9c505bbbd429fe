import assert from 'node:assert/strict';
import { mkdir, mkdtempDisposable, readdir, readlink, utimes } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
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
