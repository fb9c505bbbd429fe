import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Node, Pod } from '@kubelab/api';
import { createEventRecorder, createInformerFactory } from '@kubelab/client';
import { FakeKubeClient, startInformers } from '@kubelab/client/testing';
import { Metrics, seededRandom, silentLogger } from '@kubelab/component-base';
import { FakeClock, metricValue } from '@kubelab/component-base/testing';
import { buildProfile } from '../profile.ts';
import { Scheduler } from '../scheduler.ts';
import { newNode, newPod } from '../testing/fixtures.ts';
import { prometheusMetrics } from './prometheus-metrics.ts';

test("an attempt includes its binding, and a pod's latency includes all of its attempts", async (t) => {
  const [clock, metrics] = [new FakeClock(), new Metrics()];
  const client = new FakeKubeClient({ clock });
  const deps = { clock, random: seededRandom(7), log: silentLogger };
  const informers = createInformerFactory(client, deps);
  const events = createEventRecorder(client, { component: 'default-scheduler', ...deps });
  const binder = { name: 'Slow', bind: () => clock.sleep(500) };
  const scheduler = new Scheduler(
    { client, informers, events, ...deps },
    { profiles: [buildProfile()], binder, metrics: prometheusMetrics(metrics, clock) },
  );
  const stop = await startInformers(informers);
  t.after(() => stop.abort());
  void scheduler.run(stop.signal);
  const value = (name: string, labels = {}) => metricValue(metrics, `scheduler_${name}`, labels);
  const pass = async (ms: number) => {
    for (let turn = 0; turn < 20; turn++) await clock.advance(0);
    await clock.advance(ms);
  };

  client.seed(Pod, newPod('web', { cpu: '250m' }));
  await pass(4000);
  assert.equal(await value('pending_pods', { queue: 'unschedulable' }), 1);
  const request = { pod: 'web', resource: 'cpu', unit: 'cores' };
  assert.equal(await metricValue(metrics.page('resources'), 'kube_pod_resource_request', request), 0.25);

  client.seed(Node, newNode('node-1'));
  await pass(500);
  await pass(0);
  assert.equal(await value('scheduling_algorithm_duration_seconds_count'), 2);
  assert.equal(await value('scheduling_attempt_duration_seconds_sum', { result: 'scheduled' }), 0.5);
  assert.equal(await value('pod_scheduling_sli_duration_seconds_sum', { attempts: 2 }), 4.5);
});
