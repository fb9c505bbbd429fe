import assert from 'node:assert/strict';
import { tmpdir } from 'node:os';
import { test } from 'node:test';
import { Metrics } from '@kubelab/component-base';
import { FakeClock } from '@kubelab/component-base/testing';
import type { Runtime } from '../../core/runtime.ts';
import { DiskMetrics } from './disk-metrics.ts';
import { declaredSample } from './figures.ts';

test('disk usage is reported per container, and measured once a minute', async () => {
  const clock = new FakeClock();
  let reads = 0;
  const containerDiskBytes = async () => 4096 * ++reads;
  const runtime = { containerDiskBytes } as Partial<Runtime> as Runtime;
  const disk = new DiskMetrics({ runtime, clock, rootDir: tmpdir() });
  const metadata = { name: 'web', namespace: 'shop', uid: 'u', resourceVersion: '1', creationTimestamp: '' };
  const spec = { name: 'app' };
  const app = {
    name: 'app',
    id: 'c1',
    image: 'web:1',
    startedAtMs: 0,
    spec,
    sample: declaredSample(spec, 0, 1),
  };
  const metrics = new Metrics();
  metrics.onScrape((scrape) =>
    disk.collect(scrape, [{ pod: { metadata, spec: { containers: [] } }, containers: [app] }]),
  );
  const read = () => metrics.text();
  assert.match(
    await read(),
    /^container_fs_usage_bytes\{container="app",.*namespace="shop",pod="web"\} 4096$/m,
  );
  assert.match(await read(), /^container_fs_usage_bytes\{.*\} 4096$/m);
  await clock.advance(60_000);
  assert.match(await read(), /^container_fs_usage_bytes\{.*\} 8192$/m);
  assert.match(await read(), /^container_fs_limit_bytes\{.*\} \d+$/m);
});
