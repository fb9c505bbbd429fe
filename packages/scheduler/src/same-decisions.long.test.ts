import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdir, mkdtemp, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { type current, decide } from './testing/decide.ts';

const ROOT = join(import.meta.dirname, '../../..');
/**
 * This commit recomputes the whole cluster's state for each victim, and matches all volumes for each node.
 */
const COMMIT = 'c4084168';
const FILES = [
  'core/cache',
  'core/pod-info',
  'core/preemption',
  'core/select-node',
  'decisions/explain',
  'profile',
];
const isMissing = spawnSync('git', ['-C', ROOT, 'cat-file', '-e', COMMIT]).status !== 0;

test('verdicts, scores, victims and explanations equal those of 0.4.0 in random clusters', {
  skip: isMissing && `this clone does not have the commit ${COMMIT}`,
}, async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-scheduler-'));
  t.after(() => rm(folder, { recursive: true }));

  // The release uses its own packages, and finds today's libraries in the folder above.
  const old = join(folder, 'released');
  await mkdir(join(old, 'node_modules'), { recursive: true });
  execFileSync('sh', ['-ec', 'git -C "$0" archive "$1" packages | tar -x', ROOT, COMMIT], { cwd: old });
  await symlink(join(old, 'packages'), join(old, 'node_modules/@kubelab'));
  await symlink(join(ROOT, 'node_modules'), join(folder, 'node_modules'));

  const modules: unknown[] = await Promise.all(
    FILES.map((file) => import(join(old, `packages/scheduler/src/${file}.ts`))),
  );
  const released = Object.assign({}, ...modules) as typeof current;
  let preemptions = 0;
  for (let seed = 0; seed < 5000; seed++) {
    const decision = decide(seed);
    assert.deepEqual(decision, decide(seed, released), `seed ${seed}`);
    if ('victims' in decision) preemptions++;
  }
  assert.ok(preemptions > 500, `only ${preemptions} clusters needed preemption`);
});
