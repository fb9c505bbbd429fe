import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { realClock, silentLogger } from '@kubelab/component-base';
import { makeKey, visitSecret } from '@kubelab/ui-common/access-key';
import { UsedKeys } from './used-keys.ts';

const secret = visitSecret('a private key');
const open = (folder?: string) => UsedKeys.open(folder, realClock, silentLogger);

test('DASH-1 a key works once, also if the dashboard restarts', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'kubelab-test-'));
  const nowMs = realClock.now();
  const [first, second] = [makeKey(secret, nowMs), makeKey(secret, nowMs)];

  const before = await open(folder.path);
  assert.deepEqual([before.use(first), before.use(first), before.use(`${first}.x`)], [true, false, false]);

  const after = await open(folder.path);
  assert.deepEqual([after.use(first), after.use(second)], [false, true]);
});

test('DASH-1 a dashboard that has lost its list rejects the keys that were issued before', async () => {
  assert.equal((await open()).use(makeKey(secret, realClock.now() - 600_000)), false);
});
