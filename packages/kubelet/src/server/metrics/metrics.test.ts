import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Metrics, silentLogger } from '@kubelab/component-base';
import { FakeClock } from '@kubelab/component-base/testing';
import type { ContainerStats, Runtime } from '../../core/runtime.ts';
import type { PodObject } from '../../core/types.ts';
import { interfaceStats } from '../../runtime/docker/cgroup-stats.ts';
import { declaredSample, podFigures } from './figures.ts';
import { collectCadvisor } from './prometheus.ts';
import { StatsSampler } from './sampler.ts';

const START_MS = Date.parse('2026-01-01T00:00:00Z');
const pod = {
  metadata: { name: 'web', namespace: 'default', uid: 'u' },
  spec: { containers: [{ name: 'app', resources: { limits: { cpu: '500m', memory: '1Mi' } } }] },
  status: {
    containerStatuses: [
      {
        name: 'app',
        image: 'i',
        containerID: 'docker://c1',
        state: { running: { startedAt: new Date(START_MS).toISOString() } },
      },
    ],
  },
} as unknown as PodObject;

/** Returns a runtime with one container, whose CPU time is given by `cpuSeconds`. */
function runtime(clock: FakeClock, cpuSeconds: () => number): Runtime {
  const stats = (): ContainerStats => {
    const sample = declaredSample({ name: 'app' }, 0, 0);
    const network = interfaceStats(
      ' eth0: 10 1 0 0 0 0 0 0 20 2 0 0 0 0 0 0\n    lo: 9 9 0 0 0 0 0 0 9 9 0 0 0 0 0 0',
    );
    const podThrottling = { periods: 7, throttledPeriods: 1, throttledNanoseconds: 0 };
    return {
      ...sample,
      atMs: clock.now(),
      cpuNanoseconds: cpuSeconds() * 1e9,
      network,
      oomKills: 2,
      podThrottling,
    };
  };
  return {
    listStates: async () => [{ id: 'c1', podUid: 'u', isRunning: true }],
    containerStats: async () => stats(),
    nodeStats: async () => stats(),
  } as unknown as Runtime;
}

test('CPU usage is the rate since the last measurement, or initially since the container started', async () => {
  const clock = new FakeClock(START_MS + 10_000);
  let used = 5;
  const sampler = new StatsSampler({ runtime: runtime(clock, () => used), clock, log: silentLogger });
  const usage = () => podFigures([pod], sampler, clock.now())[0]?.containers[0]?.sample;
  await sampler.refresh(['c1']);
  assert.equal(usage()?.usageNanoCores, 500_000_000);
  await clock.advance(10_000);
  used += 2;
  await sampler.refresh(['c1']);
  assert.equal(usage()?.usageNanoCores, 200_000_000);
  assert.equal(usage()?.windowMs, 10_000);
});

test('containers, pods and the node have upstream\u2019s metrics, names and labels', async () => {
  const clock = new FakeClock(START_MS + 10_000);
  const sampler = new StatsSampler({ runtime: runtime(clock, () => 5), clock, log: silentLogger });
  await sampler.refresh(['c1']);
  const pods = podFigures([pod], sampler, clock.now());
  const scrape = new Metrics();
  const sandboxes = [{ id: 's1', isReady: true, pod: { name: 'web', namespace: 'default', uid: 'u' } }];
  collectCadvisor(scrape, { node: sampler.node, pods, machine: { cpu: 2, memoryBytes: 1 }, sandboxes });
  const text = await scrape.text();
  const [cgroup, place] = ['/kubepods/podu', 'namespace="default",pod="web"'];
  const app = `container="app",id="${cgroup}/c1",image="i",name="c1",${place}`;
  const wanted = [
    `container_cpu_usage_seconds_total{${app},cpu="total"} 5`,
    `container_oom_events_total{${app}} 2`,
    `container_network_receive_bytes_total{container="",id="${cgroup}/s1",image="kubelab/pause:1",name="s1",${place},interface="eth0"} 10`,
    `container_cpu_cfs_periods_total{container="",id="${cgroup}",image="",name="",${place}} 7`,
    'container_memory_working_set_bytes{container="",id="/",image="",name="",namespace="",pod=""} 8388608',
    `container_spec_memory_limit_bytes{${app}} 1048576`,
    `container_spec_cpu_quota{${app}} 50000`,
  ];
  for (const line of wanted) assert.ok(text.includes(`\n${line}`), line);
  assert.ok(!text.includes('interface="lo"'));
});
