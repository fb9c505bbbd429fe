import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BUILT_IN_CONTAINER } from '@kubelab/api';
import { withPlaceholder } from './built-in-container.ts';
import type { PodObject } from './types.ts';

const readinessProbe = { httpGet: { port: 9153 } };
const sidecar = { name: 'sidecar', image: 'own', args: ['a'] };
const podIn = (namespace: string): PodObject => ({
  metadata: {
    name: 'p',
    namespace,
    uid: 'u',
    resourceVersion: '1',
    creationTimestamp: '',
    annotations: { [BUILT_IN_CONTAINER]: 'coredns' },
  },
  spec: {
    containers: [
      sidecar,
      { name: 'coredns', image: 'x', imagePullPolicy: 'Always', command: ['c'], args: ['a'], readinessProbe },
    ],
  },
});

test("withPlaceholder swaps the built-in CoreDNS container's image for pause, and keeps its probe and sidecar", () => {
  assert.deepEqual(withPlaceholder(podIn('kube-system'), 'pause').spec.containers, [
    sidecar,
    {
      name: 'coredns',
      image: 'pause',
      imagePullPolicy: 'Never',
      command: undefined,
      args: undefined,
      readinessProbe,
    },
  ]);
});

test('the built-in container annotation is ignored outside kube-system', () => {
  const pod = podIn('default');
  assert.equal(withPlaceholder(pod, 'pause'), pod);
});
