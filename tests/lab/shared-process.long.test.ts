import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { HollowLab } from '../support/hollow-lab.ts';

const lab = new HollowLab('shared');
after(() => lab.remove());

test('killing, pausing and cutting off three of six nodes in one process leaves the other three running', async () => {
  await lab.up(6);
  await lab.ok(['kill', 'node-1']);
  await Promise.all([lab.ok(['pause', 'node-2']), lab.ok(['cut', 'node-3'])]);
  await eventually('node-3 is cut off', async () => (await lab.log('node-3')).includes('network partition'));
  const nodes = (await lab.status()).members.filter(({ kind }) => kind === 'node');
  assert.deepEqual(
    nodes.map(({ state, isCut }) => (isCut ? 'cut' : state)),
    ['down', 'paused', 'cut', 'running', 'running', 'running'],
  );
  assert.equal(new Set(nodes.slice(1).map(({ pid }) => pid)).size, 1);

  // Wait for a healthy node to renew its Lease. By then, any in-flight renewals from the other nodes have
  // arrived.
  await lab.renews('node-4');
  const silent = ['node-1', 'node-2', 'node-3'];
  const renewTimes = () => Promise.all(silent.map((name) => lab.renewTime(name)));
  const before = await renewTimes();
  await lab.renews('node-4');
  assert.deepEqual(await renewTimes(), before);
  assert.doesNotMatch(await lab.log('node-4'), /network partition|node-3/);

  await Promise.all([lab.ok(['start', 'node-1..2']), lab.ok(['reconnect', 'node-3'])]);
  await Promise.all(silent.map((name) => lab.renews(name)));
});
