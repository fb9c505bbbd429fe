import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Pod } from '@kubelab/api';
import { Metrics } from '@kubelab/component-base';
import { eventually, FakeClock, metricValue } from '@kubelab/component-base/testing';
import { HollowRuntime } from './runtime/hollow/hollow-runtime.ts';
import { measuringCalls } from './runtime/measured-runtime.ts';
import { startTestKubelet, testPod } from './testing/test-kubelet.ts';

test("a pod's start, volumes and probes are measured, and its series are removed with it", async (t) => {
  const { client, kubelet, stop } = await startTestKubelet();
  t.after(stop);
  const { metrics } = kubelet;
  const becomes = (wanted: number | undefined, name: string, labels = {}, source = metrics) =>
    eventually(`${name} is ${wanted}`, async () => (await metricValue(source, name, labels)) === wanted);
  const container = {
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
    readinessProbe: { exec: { command: ['true'] }, periodSeconds: 3600 },
  };
  await client.create(Pod, testPod('good', { volumes: [{ name: 'data', emptyDir: {} }] }, container));
  await client.create(
    Pod,
    testPod('stuck', { volumes: [{ name: 'data', secret: { secretName: 'none' } }] }, container),
  );

  await becomes(1, 'kubelet_pod_start_duration_seconds_count');
  await becomes(2, 'kubelet_pod_worker_duration_seconds_count', { operation_type: 'create' });
  await becomes(1, 'kubelet_runtime_operations_total', { operation_type: 'start_container' });
  await becomes(2, 'volume_manager_total_volumes', { state: 'desired_state_of_world' });
  await becomes(1, 'volume_manager_total_volumes', { state: 'actual_state_of_world' });
  const mounts = (status: string, plugin: string) =>
    metricValue(metrics, 'storage_operation_duration_seconds_count', {
      status,
      volume_plugin: `kubernetes.io/${plugin}`,
    });
  assert.equal(await mounts('success', 'empty-dir'), 1);
  assert.notEqual(await mounts('fail-unknown', 'secret'), undefined);
  await eventually('a probe', () =>
    metricValue(metrics.page('probes'), 'prober_probe_total', { pod: 'good' }),
  );

  for (const name of ['good', 'stuck']) await client.delete(Pod, { name, namespace: 'default' });
  await becomes(undefined, 'prober_probe_total', {}, metrics.page('probes'));
  await becomes(undefined, 'volume_manager_total_volumes');
  assert.notEqual(await metricValue(metrics, 'kubelet_terminated_containers_total'), undefined);
});

test('a failed call to the runtime is timed and counted, and its caller gets the error', async () => {
  const [metrics, clock] = [new Metrics(), new FakeClock()];
  const hollow = new HollowRuntime({ clock, podCidr: () => undefined });
  hollow.pullImage = () => clock.sleep(2000).then(() => Promise.reject(new Error('no such image')));
  const runtime = measuringCalls(hollow, metrics, clock);
  const rejected = assert.rejects(runtime.pullImage('a', undefined), /no such image/);
  await clock.advance(2000);
  await rejected;
  assert.deepEqual(await runtime.listStates(), []);
  assert.equal(await metricValue(metrics, 'kubelet_runtime_operations_total'), 2);
  assert.equal(await metricValue(metrics, 'kubelet_runtime_operations_errors_total'), 1);
  assert.equal(await metricValue(metrics, 'kubelet_runtime_operations_duration_seconds_sum'), 2);
  runtime.close();
});
