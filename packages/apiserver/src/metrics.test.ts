import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RequestInfo } from './core/request-info.ts';
import { RequestMetrics } from './metrics.ts';

const info = (resource: string, subresource = ''): RequestInfo => ({
  isResource: true,
  path: '',
  verb: 'get',
  group: '',
  version: 'v1',
  namespace: 'default',
  name: 'a',
  resource,
  subresource,
  rest: [],
});

test('requests for unknown resources create no new metric series', () => {
  const metrics = new RequestMetrics(
    ({ resource, subresource }) => resource === 'pods' && subresource === '',
  );
  metrics.observe(info('pods'), 200, 30);
  const before = metrics.text().split('\n').length;
  for (let i = 0; i < 3000; i++) {
    metrics.observe(info(`thing-${i}`), 404, 1);
    metrics.observe(info('pods', `part-${i}`), 404, 1);
  }
  metrics.observe(info('pods'), 200, 30);
  const text = metrics.text();
  assert.ok(text.split('\n').length < 2 * before);
  assert.match(
    text,
    /^apiserver_request_total\{verb="GET",group="",version="",resource="".*code="404"\} 6000$/m,
  );
  assert.match(text, /^apiserver_request_duration_seconds_count\{.*resource="pods".*\} 2$/m);
  assert.match(text, /^apiserver_request_duration_seconds_bucket\{.*resource="pods".*le="0.025"\} 0$/m);
});

test('a create has the scope of one resource, although its path has no name', () => {
  const metrics = new RequestMetrics(() => true);
  metrics.observe({ ...info('pods'), verb: 'create', name: '' }, 201, 1);
  assert.match(metrics.text(), /verb="POST".*scope="resource",component="apiserver",code="201"/);
});
