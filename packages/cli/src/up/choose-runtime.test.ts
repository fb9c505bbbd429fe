import assert from 'node:assert/strict';
import { test } from 'node:test';
import { extendPlan } from '@kubelab/lab/plan';
import { SMALL_LAB, testAllocator, testPlan } from '@kubelab/lab/testing';
import { chooseRuntime } from './choose-runtime.ts';
import { requestOf } from './request.ts';

const nothing = () => undefined;

test('new nodes in namespaces run containerd, those in containers Docker', async () => {
  const all = () => Promise.resolve([]);
  assert.equal(await chooseRuntime('netns', nothing, all), 'containerd');
  assert.equal(await chooseRuntime('docker', nothing, all), undefined);
});

test('without containerd’s client the nodes run Docker, and the reason is told', async () => {
  const lines: string[] = [];
  const chosen = await chooseRuntime(
    'netns',
    (line) => lines.push(line),
    () => Promise.resolve(['ctr']),
  );
  assert.equal(chosen, 'docker');
  assert.match(lines.join(), /^Runtime: docker \(containerd needs ctr /);
});

test('a lab keeps the runtime that it was made with, and one without a record of it runs Docker', () => {
  const ask = (runtime: string | undefined, current = old) =>
    requestOf('old', { runtime }, { notices: [] }, current);
  const old = testPlan({ name: 'old' });
  assert.equal(old.runtime, undefined);
  assert.equal(
    extendPlan(old, { ...SMALL_LAB, ...ask(undefined), driver: 'netns', nodes: 2 }, testAllocator()).runtime,
    undefined,
  );
  assert.throws(() => ask('containerd'), /the nodes of lab "old" run docker/);
  assert.equal(ask(undefined, testPlan({ name: 'old', runtime: 'containerd' })).runtime, 'containerd');
});
