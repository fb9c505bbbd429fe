import assert from 'node:assert/strict';
import { test } from 'node:test';
import { marksPatch } from './node-marks.ts';

test("a Node's role, labels and taints are applied only once, and existing taints are preserved", () => {
  const annotations = { 'kubelab.dev/settings-applied': 'true' };
  const [own, given] = [
    { key: 'a', effect: 'NoExecute' },
    { key: 'b', value: 'c', effect: 'NoSchedule' },
  ];
  const marks = { labels: { zone: 'a' }, taints: ['a:NoExecute', 'b=c:NoSchedule'] };
  assert.deepEqual(marksPatch({ metadata: { name: 'n' }, spec: { taints: [own] } }, marks), {
    metadata: { labels: { 'node-role.kubernetes.io/worker': '', zone: 'a' }, annotations },
    spec: { taints: [own, given] },
  });
  assert.equal(marksPatch({ metadata: { name: 'n', annotations }, spec: {} }, marks), undefined);
});
