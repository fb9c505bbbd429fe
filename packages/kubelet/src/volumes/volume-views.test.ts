import assert from 'node:assert/strict';
import { mkdirSync, mkdtempDisposableSync, realpathSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { hostPathGuard } from './host-path.ts';
import { fakePrograms } from './testing/fake-programs.ts';
import { VolumeViews } from './volume-views.ts';

test("HOSTPATH-1 a local volume appears in its pod's folder only if that reveals no protected path or covered mount", {
  skip: process.platform !== 'linux' && 'needs Linux',
}, async (t) => {
  const commands = fakePrograms(t, { mount: '' });
  using scratch = mkdtempDisposableSync(join(tmpdir(), 'views-'));
  const root = realpathSync(scratch.path);
  for (const path of ['plain', 'guarded/keys']) mkdirSync(join(root, path), { recursive: true });
  const views = new VolumeViews(root, hostPathGuard([join(root, 'guarded/keys')]));

  // There are always mounts below /dev.
  for (const [index, folder] of [join(root, 'plain'), join(root, 'guarded'), '/dev'].entries())
    await views.showLocalVolume('u', `v${index}`, folder, ['ro', 'noexec']);
  assert.deepEqual(
    commands().map((line) => line.split(' ').slice(-3, -1)),
    [['ro,noexec', join(root, 'plain')]],
  );
});
