import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { readInVolume } from './read-in-volume.ts';

test('VOL-3 only a small, regular file in the volume is read', {
  skip: process.platform !== 'linux' && 'needs Linux',
}, (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'volume-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const volume = join(folder, 'volume');
  mkdirSync(volume);
  writeFileSync(join(folder, 'outside'), 'other');
  writeFileSync(join(volume, 'env'), 'own');
  writeFileSync(join(volume, 'large'), Buffer.alloc(2 ** 20 + 1));
  symlinkSync('env', join(volume, 'link'));
  symlinkSync('..', join(volume, 'up'));
  execFileSync('mkfifo', [join(volume, 'pipe')]);
  assert.equal(readInVolume(volume, 'link'), 'own');
  assert.throws(() => readInVolume(volume, 'up/outside'), /outside the volume/);
  assert.throws(() => readInVolume(volume, 'pipe'), /not a regular file/);
  assert.throws(() => readInVolume(volume, 'large'), /larger than 1 MiB/);
});
