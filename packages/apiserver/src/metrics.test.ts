import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Metrics } from '@kubelab/component-base';
import { FakeClock, metricValue } from '@kubelab/component-base/testing';
import { AdmissionMetrics } from './admission/metrics.ts';
import type { Attributes } from './contracts/admission.ts';
import { requestInfo } from './core/request-info.ts';
import { RequestMetrics, type RequestTimes } from './metrics.ts';
import type { ApiRequest, ClientCertificate } from './request/messages.ts';
import { Harness } from './testing/harness.ts';

const PODS = '/api/v1/namespaces/default/pods';

function setUp() {
  const [registry, clock] = [new Metrics(), new FakeClock()];
  const admission = new AdmissionMetrics(registry, clock);
  const requests = new RequestMetrics({
    metrics: registry,
    find: ({ resource, subresource }) => (resource === 'pods' && subresource === '' ? {} : undefined),
    webhookMs: (query) => admission.webhookMs(query),
  });
  const observe = (
    line: string,
    code: number,
    times: Partial<RequestTimes> = {},
    more: Partial<ApiRequest> = {},
  ) => {
    const [method = '', path = ''] = line.split(' ');
    const peer = { address: '', certificate: 'none' } as const;
    const request = { peer, query: new URLSearchParams(), headers: {}, ...more };
    const all = { receivedMs: 0, tookMs: 30, queuedMs: 0, isDropped: false, ...times };
    requests.observe(request, requestInfo(method, path, request.query), code, all);
  };
  const value = (name: string, labels = {}) => metricValue(registry, `apiserver_${name}`, labels);
  return { registry, clock, admission, observe, value };
}

test('requests for unknown resources create no new metric series', async () => {
  const { registry, observe, value } = setUp();
  observe(`GET ${PODS}/a`, 200);
  const before = (await registry.text()).split('\n').length;
  for (let i = 0; i < 3000; i++) {
    observe(`GET /api/v1/namespaces/default/thing-${i}/a`, 404);
    observe(`GET ${PODS}/a/part-${i}`, 404);
  }
  observe(`GET ${PODS}/a`, 200);
  assert.ok((await registry.text()).split('\n').length < 2 * before);
  assert.equal(await value('request_total', { verb: 'GET', resource: '', code: 404 }), 6000);
  assert.equal(await value('request_duration_seconds_count', { resource: 'pods' }), 2);
  assert.equal(await value('request_duration_seconds_bucket', { resource: 'pods', le: 0.025 }), 0);
});

test("verbs and scopes are upstream's, and a create has the scope of one resource", async () => {
  const { observe, value } = setUp();
  observe(`POST ${PODS}`, 201, {}, { query: new URLSearchParams('dryRun=All') });
  observe(`DELETE ${PODS}`, 200);
  observe(`PATCH ${PODS}/a`, 200, {}, { headers: { 'content-type': 'application/apply-patch+yaml' } });
  for (const labels of [
    { verb: 'POST', scope: 'resource', component: 'apiserver', dry_run: 'All', code: 201 },
    { verb: 'DELETE', scope: 'namespace', dry_run: '' },
    { verb: 'APPLY', scope: 'resource' },
  ])
    assert.equal(await value('request_total', labels), 1, labels.verb);
});

test('the SLI latency leaves out queues and webhooks, and counts concurrent webhooks once', async () => {
  const { clock, admission, observe, value } = setUp();
  const query = new URLSearchParams();
  const called = (type: 'admit' | 'validating', seconds: number) =>
    admission.observe({ name: 'a', type }, { operation: 'CREATE', query } as Attributes, {
      seconds,
      code: 200,
      rejected: false,
    });
  for (const [type, stepMs, seconds] of [
    ['admit', 1000, 1],
    ['validating', 2000, 2],
    ['validating', 1000, 3],
  ] as const) {
    await clock.advance(stepMs);
    called(type, seconds);
  }
  observe(`POST ${PODS}`, 201, { tookMs: 6500, queuedMs: 2000 }, { query });
  assert.equal(await value('request_duration_seconds_sum'), 6.5);
  assert.equal(await value('request_sli_duration_seconds_sum'), 0.5);
});

test('a request that gets no seat is a termination, but a rejected eviction is not', async () => {
  const { observe, value } = setUp();
  observe(`GET ${PODS}`, 429, { isDropped: true });
  observe(`POST ${PODS}`, 429);
  assert.equal(await value('request_total', { code: 429 }), 2);
  assert.equal(await value('request_terminations_total'), 1);
  assert.equal(await value('request_sli_duration_seconds_count'), 1);
});

test("the remaining lifetime of a client's certificate is observed", async () => {
  const { observe, value } = setUp();
  const certificate = { notAfterMs: 3_601_000 } as ClientCertificate;
  observe(`GET ${PODS}`, 200, { receivedMs: 1000 }, { peer: { address: '', certificate } });
  observe(`GET ${PODS}`, 200);
  assert.equal(await value('client_certificate_expiration_seconds_count'), 1);
  assert.equal(await value('client_certificate_expiration_seconds_sum'), 3600);
});

test('a server publishes its version, its APIServices and its work queue', async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  const { text } = await api.ask('GET /metrics');
  assert.equal(await metricValue(text, 'kubernetes_build_info'), 1);
  assert.equal(await metricValue(text, 'aggregator_unavailable_apiservice', { name: 'v1.apps' }), 0);
  assert.equal(await metricValue(text, 'workqueue_depth', { name: 'crd_conditions' }), 0);
});
