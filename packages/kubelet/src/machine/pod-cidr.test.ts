import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { PodCidrFile } from './pod-cidr.ts';

test('the pod CIDR is stored atomically, and only valid CIDRs are accepted', async (context) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelet-cidr-'));
  context.after(() => rm(folder, { recursive: true, force: true }));
  const path = join(folder, 'deep', 'pod-cidr');
  const file = new PodCidrFile(path);
  assert.equal(file.cidr, undefined);
  assert.equal(await file.set('10.244.1.0/24'), true);
  assert.equal(await file.set('10.244.1.0/24'), false);
  assert.equal(await file.set('nonsense'), false);
  assert.equal(await readFile(path, 'utf8'), '10.244.1.0/24\n');
  assert.deepEqual(await readdir(join(folder, 'deep')), ['pod-cidr']);
  assert.equal(new PodCidrFile(path).cidr, '10.244.1.0/24');
});
