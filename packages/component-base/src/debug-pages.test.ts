import assert from 'node:assert/strict';
import { test } from 'node:test';
import { debugPage } from './debug-pages.ts';
import { histogram, Metrics } from './metrics.ts';

const PROTOBUF = 'application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited';
const SIZES = histogram('sizes', 'Sizes.', ['kind'], [1, 10]);

function scrape(values: readonly number[], accept: string, flags = {}) {
  const metrics = new Metrics();
  for (const value of values) metrics.observe(SIZES, { kind: 'a' }, value);
  return debugPage({ name: 'test', flags, metrics, startedMs: 0, nowMs: 0, paths: [] }, '/metrics', accept);
}

/** Returns the values of one field of a protobuf message. */
function field(message: unknown, wanted: number): (number | Buffer)[] {
  const bytes = message as Buffer;
  let at = 0;
  const varint = (): number => {
    const byte = bytes[at++] ?? 0;
    return byte < 128 ? byte : byte - 128 + 128 * varint();
  };
  const take = (length: number) => bytes.subarray(at, (at += length));

  const found: (number | Buffer)[] = [];
  while (at < bytes.length) {
    const tag = varint();
    const value = tag % 8 === 0 ? varint() : tag % 8 === 1 ? take(8).readDoubleLE() : take(varint());
    if (tag >> 3 === wanted) found.push(value);
  }
  return found;
}

const signed = (value: unknown) => (Number(value) % 2 === 0 ? Number(value) / 2 : -(Number(value) + 1) / 2);

async function histogramOf(values: readonly number[]) {
  const page = await scrape(values, `${PROTOBUF};q=0.6,text/plain;q=0.3`);
  // With a tag in front, the delimited message is a field.
  const [family] = field(Buffer.concat([Buffer.of(0x0a), page?.body as Buffer]), 1);
  assert.deepEqual([String(field(family, 1)), field(family, 3)], ['sizes', [4]]);
  return field(field(family, 4)[0], 7)[0];
}

test('a histogram in protobuf has classic and native buckets', async () => {
  const found = await histogramOf([0, 0.5, 1, 1, 1.05, 16]);
  assert.deepEqual(
    [1, 2, 7].map((number) => field(found, number)[0]),
    [6, 19.55, 1],
  );
  assert.deepEqual(
    field(found, 3).map((bucket) => [...field(bucket, 2), ...field(bucket, 1)]),
    [
      [1, 4],
      [10, 5],
    ],
  );

  // The buckets -8, 0, 1 and 32 have 1, 2, 1 and 1 observations.
  assert.equal(signed(field(found, 5)[0]), 3);
  assert.deepEqual(
    field(found, 12).map((span) => [signed(field(span, 1)[0]), ...field(span, 2)]),
    [
      [-8, 1],
      [7, 2],
      [30, 1],
    ],
  );
  assert.deepEqual(field(found, 13).map(signed), [1, 1, -1, 0]);
});

test('a native histogram with too many buckets has a lower resolution', async () => {
  const found = await histogramOf(Array.from({ length: 200 }, (_, i) => 2 ** ((i + 0.5) / 8)));
  assert.deepEqual([signed(field(found, 5)[0]), field(found, 13).length], [2, 100]);
});

test('metrics are text unless the client prefers protobuf and the feature gate is on', async () => {
  const off = { 'feature-gates': ['NativeHistograms=false'] };
  for (const page of await Promise.all([
    scrape([1], ''),
    scrape([1], `text/plain,${PROTOBUF}`),
    scrape([1], PROTOBUF, off),
  ]))
    assert.match(String(page?.body), /^sizes_count{kind="a"} 1$/m);
});
