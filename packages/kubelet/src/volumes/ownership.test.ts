import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { silentLogger } from '@kubelab/component-base';
import { takeOwnership } from './ownership.ts';

test('if a volume refuses a change of group, that is logged once and the modes are still set', async (t) => {
  using folder = fs.mkdtempDisposableSync(join(tmpdir(), 'ownership-'));
  const file = join(folder.path, 'data');
  fs.writeFileSync(file, '', { mode: 0o600 });
  t.mock.method(fs.promises, 'lchown', () => Promise.reject(new Error('EPERM')));
  syncBuiltinESMExports();
  t.after(() => {
    t.mock.restoreAll();
    syncBuiltinESMExports();
  });
  const warn = t.mock.fn();
  await takeOwnership(folder.path, 2000, undefined, { ...silentLogger, warn });
  assert.deepEqual([warn.mock.callCount(), fs.statSync(file).mode & 0o777], [1, 0o660]);
});
