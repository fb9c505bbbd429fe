import assert from 'node:assert/strict';
import { test } from 'node:test';
import { extendPlan } from '@kubelab/lab/plan';
import { SMALL_LAB, testAllocator, testPlan } from '@kubelab/lab/testing';
import { chooseRuntime, requireCrio } from './choose-runtime.ts';
import { requestOf } from './request.ts';

const nothing = () => undefined;

test('the default runtime is containerd for netns nodes and Docker for docker nodes', async () => {
  const all = () => Promise.resolve([]);
  assert.equal(await chooseRuntime('netns', nothing, all), 'containerd');
  assert.equal(await chooseRuntime('docker', nothing, all), undefined);
});

test('without ctr, nodes fall back to Docker and the reason is reported', async () => {
  const lines: string[] = [];
  const chosen = await chooseRuntime(
    'netns',
    (line) => lines.push(line),
    () => Promise.resolve(['ctr']),
  );
  assert.equal(chosen, 'docker');
  assert.match(lines.join(), /^Runtime: docker \(containerd needs ctr /);
});

test('an existing lab keeps its container runtime', () => {
  const ask = (runtime: string | undefined, current = old) =>
    requestOf('old', { runtime }, { notices: [] }, current);
  const old = testPlan({ name: 'old' });
  assert.equal(old.runtime, 'docker');
  assert.equal(
    extendPlan(old, { ...SMALL_LAB, ...ask(undefined), driver: 'netns', nodes: 2 }, testAllocator()).runtime,
    'docker',
  );
  assert.throws(() => ask('containerd'), /the nodes of lab "old" run docker/);
  assert.equal(ask(undefined, testPlan({ name: 'old', runtime: 'containerd' })).runtime, 'containerd');
});

test('CRI-O requires the netns driver, and its programs must be installed', async () => {
  await requireCrio('netns', async () => []);
  await assert.rejects(
    requireCrio('netns', async () => ['pinns']),
    /not installed: pinns/,
  );
  for (const driver of ['docker', 'hollow'] as const)
    await assert.rejects(
      requireCrio(driver, async () => []),
      { hint: 'use "--driver netns"' },
    );
});
