import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Allocator, extendPlan, type LabRequest, planLab } from '@kubelab/lab/core/plan';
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
  assert.match(lines.join(), /^Runtime: docker \(for containerd ctr /);
});

test('a lab keeps the runtime that it was made with, and one without a record of it runs Docker', () => {
  let port = 40_000;
  const allocator: Allocator = {
    ...{ port: () => port++, apiPort: () => 6443, pagePort: () => 6480, subnet: () => 7 },
    webPorts: () => ({ web: 6080, webTls: 6043 }),
  };
  const request: LabRequest = {
    ...{ name: 'old', driver: 'netns', timings: 'lab', nodes: 1, etcd: 1, apiservers: 1 },
    ...{ nodeCpu: '4', nodeMemory: '4Gi' },
  };
  const ask = (runtime: string | undefined, current = old) =>
    requestOf('old', { runtime }, { notices: [] }, current);
  const old = planLab(request, allocator);
  assert.equal(old.runtime, undefined);
  assert.equal(
    extendPlan(old, { ...request, ...ask(undefined), driver: 'netns', nodes: 2 }, allocator).runtime,
    undefined,
  );
  assert.throws(() => ask('containerd'), /the nodes of lab "old" run docker/);
  assert.equal(
    ask(undefined, planLab({ ...request, runtime: 'containerd' }, allocator)).runtime,
    'containerd',
  );
});
