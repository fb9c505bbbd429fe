import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseInitialCluster } from './initial-cluster.ts';

const three = ['a=https://10.0.0.1:2380', 'b=https://10.0.0.2:2380', 'c=https://10.0.0.3:2380'];

test('every member computes the same ids from the same flags', () => {
  const a = parseInitialCluster(three, 'a', 'lab');
  const c = parseInitialCluster(three.toReversed(), 'c', 'lab');
  assert.equal(a.id, c.id);
  assert.deepEqual(
    new Set(a.members.map(({ raftId }) => raftId)),
    new Set(c.members.map(({ raftId }) => raftId)),
  );
  assert.equal(a.self.name, 'a');
});

test('different cluster tokens give different cluster ids', () => {
  assert.notEqual(parseInitialCluster(three, 'a', 'lab').id, parseInitialCluster(three, 'a', 'other').id);
});

test('invalid --initial-cluster values are rejected', () => {
  assert.throws(() => parseInitialCluster(three, 'd', 'lab'), /no member named "d"/);
  assert.throws(() => parseInitialCluster(['a'], 'a', 'lab'), /not of the form name=url/);
  assert.throws(() => parseInitialCluster(['a=http://x', 'b=http://x'], 'a', 'lab'), /same URLs/);
});
