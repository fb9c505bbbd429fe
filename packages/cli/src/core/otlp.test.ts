import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Span } from '@kubelab/inspect/trace';
import { otlpOf, otlpUrl } from './otlp.ts';

interface Body {
  resourceSpans: { resource: { attributes: object[] }; scopeSpans: { spans: Record<string, unknown>[] }[] }[];
}

test('the OTLP export has one service per actor, and spans have hex IDs, parent IDs, nanosecond times and errors', () => {
  const times = { startMs: 1_790_000_000_123.4, endMs: 1_790_000_000_125 };
  const root: Span = {
    id: '7',
    parent: undefined,
    type: 'write',
    actor: 'kubectl',
    text: 'creates pod/web',
    file: 'a.ts',
    ...times,
  };
  const child: Span = {
    ...root,
    id: 'image',
    parent: '7',
    type: 'work',
    actor: 'kubelet',
    error: 'no such image',
  };
  const body = () =>
    JSON.parse(
      JSON.stringify(otlpOf({ revision: 7, isKnown: true, spans: [root, child], notes: [] }, 'lab')),
    ) as Body;
  const { resourceSpans } = body();
  assert.deepEqual(resourceSpans[1]?.resource.attributes[0], {
    key: 'service.name',
    value: { stringValue: 'kubelet' },
  });
  const [first = {}, second = {}] = resourceSpans.flatMap(({ scopeSpans }) => scopeSpans[0]?.spans ?? []);
  assert.match(`${String(first['traceId'])} ${String(first['spanId'])}`, /^[0-9a-f]{32} [0-9a-f]{16}$/);
  assert.deepEqual(
    [first['parentSpanId'], second['parentSpanId'], second['traceId']],
    [undefined, first['spanId'], first['traceId']],
  );
  assert.deepEqual(
    [first['startTimeUnixNano'], first['endTimeUnixNano']],
    ['1790000000123400000', '1790000000125000000'],
  );
  assert.deepEqual(second['status'], { code: 2, message: 'no such image' });
  assert.deepEqual(body().resourceSpans, resourceSpans);
});

test('a URL without a path gets /v1/traces, and non-HTTP URLs are rejected', () => {
  assert.equal(otlpUrl('http://localhost:4318').href, 'http://localhost:4318/v1/traces');
  assert.equal(otlpUrl('https://tempo.example/otlp/v1/traces').pathname, '/otlp/v1/traces');
  for (const text of ['localhost:4318', '', 'file:///x']) assert.throws(() => otlpUrl(text), /--otlp/);
});
