import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MetricsClient } from './metrics-client.ts';

test("a pod without the container's metrics is left out", async () => {
  const pod = (name: string, ...containers: string[]) => ({
    metadata: { name },
    timestamp: '2026-01-01T00:00:00Z',
    window: '30s',
    containers: containers.map((container) => ({ name: container, usage: { cpu: '100m' } })),
  });
  const client = { raw: async () => ({ items: [pod('a', 'app', 'sidecar'), pod('b', 'sidecar')] }) };
  const metrics = await new MetricsClient(client as never, {} as never).resource('default', '', 'cpu', 'app');
  assert.deepEqual(
    [...metrics].map(([name, { value }]) => [name, value]),
    [['a', 100]],
  );
});
