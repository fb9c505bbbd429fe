import assert from 'node:assert/strict';
import { test } from 'node:test';
import { attemptOf, containerHash, containerName } from './names.ts';

test('container names encode the pod and attempt; the container hash changes with the image but not with args', () => {
  const identity = { name: 'web-0', namespace: 'default', uid: 'u-1' };
  const name = containerName(identity, 'web', 3);
  assert.equal(name, 'k8s_web_web-0_default_u-1_3');
  assert.equal(attemptOf(`/${name}`), 3);
  assert.equal(attemptOf('/foreign'), 0);
  assert.notEqual(containerHash({ name: 'a', image: 'x' }), containerHash({ name: 'a', image: 'y' }));
  assert.equal(
    containerHash({ name: 'a', image: 'x', args: ['1'] }),
    containerHash({ name: 'a', image: 'x' }),
  );
});
