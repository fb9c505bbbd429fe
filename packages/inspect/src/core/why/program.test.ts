import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ContainerStatus } from '@kubelab/api';
import { DECLARED_USAGE } from '@kubelab/api/pods';
import { whyThrottled } from './program.ts';

async function causeWith(annotations: object) {
  const containers = [{ name: 'db', resources: { limits: { cpu: '500m' } } }];
  const pod = { metadata: { name: 'db-0' }, spec: { restartPolicy: 'Always', containers } };
  const status = { name: 'db', state: { running: { startedAt: '2026-01-01T00:00:00Z' } } } as ContainerStatus;
  const metrics = { metadata: { annotations }, containers: [{ name: 'db', usage: { cpu: '500m' } }] };
  const look = { isLive: true, nowMs: 2e12, get: async () => metrics, optional: (read: unknown) => read };
  return (await whyThrottled(pod as never, status, look as never))?.cause;
}

test('a container at its CPU limit is throttled, unless a hollow node only declares that usage', async () => {
  assert.equal(await causeWith({}), 'cpu');
  assert.equal(await causeWith({ [DECLARED_USAGE]: 'declared' }), undefined);
});
