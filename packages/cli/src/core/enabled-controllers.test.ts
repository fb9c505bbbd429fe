import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runsControllers } from './enabled-controllers.ts';

test('a controller is turned on or off by its short or its full name', () => {
  const runs = (flags: Record<string, string>) =>
    runsControllers({ extraArgs: { 'controller-manager': flags } }, 'nodeipam');
  for (const controllers of ['*,tokencleaner', 'nodeipam', 'namespace,node-ipam-controller'])
    assert.equal(runs({ controllers }), true);
  for (const controllers of ['namespace,garbagecollector', '*,-nodeipam', '*,-node-ipam-controller'])
    assert.equal(runs({ controllers }), false);
  assert.deepEqual([runs({}), runs({ 'allocate-node-cidrs': 'false' })], [true, false]);
});
