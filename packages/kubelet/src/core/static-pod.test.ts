import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isCritical } from './eviction.ts';
import { CONFIG_SOURCE, isStaticPod, staticPod } from './static-pod.ts';

test('an annotation does not make a pod from the API static or critical', () => {
  const uid = '5e691cb6-28e4-4ef1-ad9a-8ef67ba8a545';
  const annotations = { [CONFIG_SOURCE]: 'file' };
  const pod = {
    metadata: { name: 'web', uid, resourceVersion: '1', creationTimestamp: '', annotations },
    spec: { containers: [] },
  };
  assert.deepEqual([isStaticPod(pod), isCritical(pod)], [false, false]);
  const fromFile = staticPod(pod, { source: 'file', nodeName: 'node-1', hash: 'a'.repeat(32) });
  assert.deepEqual([isStaticPod(fromFile), isCritical(fromFile)], [true, true]);
});
