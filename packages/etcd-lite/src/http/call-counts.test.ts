import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { Metrics } from '@kubelab/component-base';
import { FakeClock, metricValue } from '@kubelab/component-base/testing';
import { EtcdError } from '../core/errors.ts';
import { CallCounts, counted } from './call-counts.ts';

suite('call metrics', () => {
  test('gRPC call metrics count calls by status code, without changing their results', async () => {
    const clock = new FakeClock();
    const metrics = new Metrics();
    const counts = new CallCounts('/etcdserverpb.KV/Put', 'unary', metrics);
    const answers = [() => 1, () => Promise.resolve(2), () => Promise.reject(new EtcdError('noLeader'))];
    const call = counted((at: number) => answers[at]?.(), counts, clock);
    assert.equal(call(0), 1);
    const pending = call(1);
    assert.equal(counts.running, 1);
    await clock.advance(30);
    assert.equal(await pending, 2);
    await assert.rejects(Promise.resolve(call(2)), /no leader/);
    assert.equal(counts.started, 3);
    assert.deepEqual({ ok: counts.handled[0], unavailable: counts.handled[14] }, { ok: 2, unavailable: 1 });
    assert.equal(await metricValue(metrics, 'grpc_server_handling_seconds_count', { grpc_method: 'Put' }), 3);
  });
});
