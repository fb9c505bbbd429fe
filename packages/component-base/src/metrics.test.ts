import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from './log.ts';
import { startMember } from './member.ts';
import { counter, exponentialBuckets, gauge, histogram, Metrics, SERIES_MAX } from './metrics.ts';
import { metricValue } from './testing/metrics.ts';

const REQUESTS = counter('requests_total', 'Requests.', ['code', 'path']);
const DEPTH = gauge('depth', 'Depth.');

test('writes counters, gauges and cumulative histograms in the text format', async () => {
  const metrics = new Metrics();
  const seconds = histogram('seconds', 'Time.', ['verb'], [1e-5, 1, 2 ** 20]);
  metrics.add(REQUESTS, { path: 'a"\\\n', code: 200 });
  metrics.add(REQUESTS, { code: '200', path: 'a"\\\n' }, 2);
  metrics.set(DEPTH, {}, Number.POSITIVE_INFINITY, 1234.4);
  for (const value of [0.5, 1, 1e7]) metrics.observe(seconds, { verb: 'GET' }, value);
  assert.deepEqual((await metrics.text()).split('\n'), [
    '# HELP requests_total Requests.',
    '# TYPE requests_total counter',
    String.raw`requests_total{code="200",path="a\"\\\n"} 3`,
    '# HELP depth Depth.',
    '# TYPE depth gauge',
    'depth +Inf 1234',
    '# HELP seconds Time.',
    '# TYPE seconds histogram',
    'seconds_bucket{verb="GET",le="1e-05"} 0',
    'seconds_bucket{verb="GET",le="1"} 2',
    'seconds_bucket{verb="GET",le="1.048576e+06"} 2',
    'seconds_bucket{verb="GET",le="+Inf"} 3',
    'seconds_sum{verb="GET"} 10000001.5',
    'seconds_count{verb="GET"} 3',
    '',
  ]);
});

test("exponential buckets are rounded like those of Go's client", () => {
  assert.deepEqual(
    exponentialBuckets(1e-8, 10, 5),
    [1e-8, 1e-7, 1e-6, 9.999999999999999e-6, 9.999999999999999e-5],
  );
});

test('values that are set during a scrape last only for that scrape, and a failure fails the scrape', async () => {
  const metrics = new Metrics();
  const paths = ['a', 'b'];
  metrics.add(REQUESTS, { code: 500, path: 'stored' });
  metrics.onScrape((scrape) => {
    const path = paths.shift();
    if (path === undefined) throw new Error('cannot read');
    scrape.set(REQUESTS, { code: 200, path }, 5);
  });
  assert.equal(await metricValue(metrics, 'requests_total'), 6);
  const second = await metrics.text();
  assert.equal(await metricValue(second, 'requests_total', { path: 'a' }), undefined);
  assert.equal(second.match(/^# TYPE/gm)?.length, 1);
  await assert.rejects(metrics.text(), /cannot read/);
});

test('a metric has a limited number of series, and removing series makes room', async () => {
  const metrics = new Metrics();
  for (let path = 0; path < SERIES_MAX + 3; path++) metrics.add(REQUESTS, { code: path % 2, path });
  assert.equal(await metricValue(metrics, 'requests_total'), SERIES_MAX);
  assert.equal(await metricValue(metrics, 'kubelab_metric_updates_dropped_total'), 3);
  metrics.remove(REQUESTS, { code: 1 });
  metrics.add(REQUESTS, { code: 2, path: 'a\0b' });
  assert.equal(await metricValue(metrics, 'requests_total'), SERIES_MAX / 2 + 1);
  assert.equal(await metricValue(metrics, 'requests_total', { path: 'a\uFFFDb' }), 1);
});

test('members of one process have separate registries, and pages are separate too', async () => {
  const registries: unknown[] = [];
  const start = ({ metrics }: { metrics?: Metrics }) => Promise.resolve(void registries.push(metrics));
  for (const name of ['a', 'b'])
    await startMember({ name, summary: '', flags: {}, start }, [], { log: silentLogger });
  const [a, b] = registries as [Metrics, Metrics];
  a.set(DEPTH, {}, 1);
  a.page('probes').set(DEPTH, {}, 2);
  const depths = await Promise.all([a, b, a.page('probes')].map((one) => metricValue(one, 'depth')));
  assert.deepEqual(depths, [1, undefined, 2]);
  assert.ok(((await metricValue(b, 'process_resident_memory_bytes')) ?? 0) > 1e6);
});
