import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { silentLogger } from '@kubelab/component-base';
import { FakeClock } from '@kubelab/component-base/testing';
import { publishNodePorts } from './for-lab.ts';

test("Compose's publisher starts on a machine that has no inotify instances left", async (t) => {
  await using config = await fs.promises.mkdtempDisposable(join(tmpdir(), 'kubelab-publisher-'));
  const watch = t.mock.method(fs, 'watch', () => {
    throw Object.assign(new Error('too many open files'), { code: 'EMFILE' });
  });
  syncBuiltinESMExports();
  t.after(() => {
    watch.mock.restore();
    syncBuiltinESMExports();
  });

  // The folder has no certificates, so the publisher sends no request.
  const stop = publishNodePorts('https://unused.invalid', config.path, {
    clock: new FakeClock(),
    log: silentLogger,
  });
  stop();
  assert.equal(watch.mock.callCount(), 1);
});
