import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { installedKubectls, TestLab } from '../support/lab.ts';
import type { Node } from '../support/objects.ts';

const kubectl = [...installedKubectls(['1.33']).values()].at(-1);
const NODES = ['node-1', 'node-2', 'node-3'];

suite('commands that overlap, or that cannot reach the API', {
  skip: !kubectl && 'no kubectl is installed',
  timeout: 600_000,
}, () => {
  const lab = new TestLab('overlap');
  lab.kubectlPath = kubectl ?? '';
  const state = () =>
    JSON.parse(readFileSync(join(lab.folder, 'lab.json'), 'utf8')) as {
      readonly down: string[];
      readonly plan: { readonly members: { readonly name: string }[] };
    };
  const together = (verb: string, names: readonly string[]) =>
    Promise.all(names.map((name) => lab.ok([verb, name])));

  before(() => lab.ok(['up', '--light', '--nodes', '3'], { timeoutMs: 240_000 }));
  after(() => lab.remove());

  test('members that are killed or started at the same time are all recorded', async () => {
    await together('kill', NODES);
    assert.deepEqual(state().down.toSorted(), NODES);
    await together('start', NODES);
    assert.deepEqual(state().down, []);
  });

  test('a node that starts while the API is down loses the taint that "kubelab stop" added', async () => {
    const isTainted = async () =>
      JSON.stringify(await lab.json<Node>(['get', 'node', 'node-2'])).includes('kubelab.dev/stopping');
    await lab.ok(['stop', 'node-2']);
    assert.ok(await isTainted());
    await lab.ok(['pause', 'apiserver-1']);
    await lab.ok(['start', 'node-2']);
    await lab.ok(['resume', 'apiserver-1']);
    await eventually('the taint is gone', async () => !(await isTainted()), 90_000, 500);
  });

  test('members of a stopped lab that are started at the same time share one supervisor', async () => {
    await lab.ok(['stop']);
    await together('start', ['etcd-1', 'apiserver-1', 'lb-1']);
    const running = (await lab.status()).members.filter((member) => member.state === 'running');
    assert.deepEqual([running.length, new Set(running.map(({ pid }) => pid)).size], [3, 1]);
    await lab.ok(['start'], { timeoutMs: 240_000 });
  });

  test('nodes that are removed at the same time are both gone from the plan', async () => {
    await together('remove', ['node-2', 'node-3']);
    assert.deepEqual(
      state()
        .plan.members.map(({ name }) => name)
        .filter((name) => NODES.includes(name)),
      ['node-1'],
    );
  });
});
