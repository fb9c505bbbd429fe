import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HealthMetrics, runHealthChecks } from './health.ts';

test("/readyz supports ?exclude and single-check paths, and lists each check's result when it fails", () => {
  const ask = (path: string) =>
    runHealthChecks({ sync: () => false }, new URL(path, 'https://x'), new HealthMetrics());
  assert.deepEqual(ask('/readyz?exclude=sync'), { code: 200, text: 'ok' });
  assert.deepEqual(ask('/readyz/ping'), { code: 200, text: 'ok' });
  const failed = '[+]ping ok\n[-]sync failed: reason withheld\nreadyz check failed\n';
  assert.deepEqual(ask('/readyz'), { code: 500, text: failed });
  assert.equal(ask('/readyz/none').code, 404);
});

test('the metrics report the latest result and the totals of the checks that have run', async () => {
  const metrics = new HealthMetrics();
  const samples = async () => (await metrics.page.text()).match(/^kubernetes_.*/gm);
  assert.equal(await samples(), null);
  for (const isOk of [true, true, false])
    runHealthChecks({ sync: () => isOk }, new URL('https://x/readyz/sync'), metrics);
  assert.deepEqual(await samples(), [
    'kubernetes_healthcheck{name="sync",type="readyz"} 0',
    'kubernetes_healthchecks_total{name="sync",status="success",type="readyz"} 2',
    'kubernetes_healthchecks_total{name="sync",status="error",type="readyz"} 1',
  ]);
});
