/**
 * Encodes metrics in Prometheus' protobuf format (`io.prometheus.client.MetricFamily`), which is the only one
 * that can carry native histograms. Their buckets grow by a constant factor, so quantiles are accurate at any
 * scale. Each histogram has its classic buckets too.
 */
import { type Metric, type Metrics, NATIVE_SCHEMA, type Series, ZERO_THRESHOLD } from './metrics.ts';
import { varintSize, writeVarint } from './protobuf.ts';

export const PROTOBUF_CONTENT_TYPE =
  'application/vnd.google.protobuf; proto=io.prometheus.client.MetricFamily; encoding=delimited';

const TYPES = { counter: 0, gauge: 1, histogram: 4 };
/** The field of the message `Metric` that holds the value. */
const VALUE_FIELDS = { gauge: 2, counter: 3, histogram: 7 };
const NATIVE_BUCKETS_MAX = 160;

export function metricsProtobuf(scrape: Metrics): Buffer {
  const families = scrape
    .stored()
    .filter(({ samples }) => samples.length > 0)
    .map(({ metric, samples }) =>
      delimited([
        text(1, metric.name),
        text(2, metric.help),
        integer(3, TYPES[metric.type]),
        ...samples.map(([labels, series]) => message(4, sample(metric, labels, series))),
      ]),
    );
  return Buffer.concat(families.toArray());
}

function sample(metric: Metric, labels: Readonly<Record<string, string>>, series: Series): Buffer[] {
  const value = metric.type === 'histogram' ? histogram(metric, series) : [double(1, series.value)];
  return [
    ...Object.entries(labels).map(([name, label]) => message(1, [text(1, name), text(2, label)])),
    message(VALUE_FIELDS[metric.type], value),
    ...(series.atMs === undefined ? [] : [integer(6, Math.round(series.atMs))]),
  ];
}

function histogram({ buckets }: Metric, series: Series): Buffer[] {
  const counts = series.counts ?? [];
  let cumulative = 0;
  const classic = buckets.map((bound, at) =>
    message(3, [integer(1, (cumulative += counts[at] ?? 0)), double(2, bound)]),
  );
  const total = cumulative + (counts.at(-1) ?? 0);

  const { schema, native } = nativeBuckets(series);
  const zeros = total - native.values().reduce((sum, count) => sum + count, 0);
  return [
    integer(1, total),
    double(2, series.value),
    ...classic,
    signed(5, schema),
    double(6, ZERO_THRESHOLD),
    integer(7, zeros),
    ...spansAndDeltas(native),
  ];
}

/** Returns the buckets in ascending order. If there are too many, neighbours are merged. */
function nativeBuckets(series: Series): { schema: number; native: Map<number, number> } {
  const all = [...(series.native ?? [])].toSorted(([a], [b]) => a - b);
  for (let schema = NATIVE_SCHEMA; ; schema--) {
    const native = new Map<number, number>();
    for (const [index, count] of all) {
      const merged = Math.ceil(index / 2 ** (NATIVE_SCHEMA - schema));
      native.set(merged, (native.get(merged) ?? 0) + count);
    }
    if (native.size <= NATIVE_BUCKETS_MAX) return { schema, native };
  }
}

/** A span is a run of buckets that have observations. Counts are sent as differences. */
function spansAndDeltas(native: ReadonlyMap<number, number>): Buffer[] {
  const spans: { readonly offset: number; length: number }[] = [];
  const deltas: Buffer[] = [];
  let [nextIndex, previous] = [0, 0];
  for (const [index, count] of native) {
    const last = spans.at(-1);
    if (last !== undefined && index === nextIndex) last.length++;
    else spans.push({ offset: index - nextIndex, length: 1 });
    deltas.push(signed(13, count - previous));
    [nextIndex, previous] = [index + 1, count];
  }
  return [
    ...spans.map(({ offset, length }) => message(12, [signed(1, offset), integer(2, length)])),
    ...deltas,
  ];
}

function varint(value: number): Buffer {
  const bytes = Buffer.alloc(varintSize(value));
  writeVarint(bytes, 0, value);
  return bytes;
}

function delimited(parts: readonly Buffer[]): Buffer {
  const bytes = Buffer.concat(parts);
  return Buffer.concat([varint(bytes.length), bytes]);
}

function double(field: number, value: number): Buffer {
  const bytes = Buffer.alloc(9, (field << 3) | 1);
  bytes.writeDoubleLE(value, 1);
  return bytes;
}

const integer = (field: number, value: number) => Buffer.concat([varint(field << 3), varint(value)]);
const signed = (field: number, value: number) => integer(field, value < 0 ? -2 * value - 1 : 2 * value);
const message = (field: number, parts: readonly Buffer[]) =>
  Buffer.concat([varint((field << 3) | 2), delimited(parts)]);
const text = (field: number, value: string) => message(field, [Buffer.from(value)]);
