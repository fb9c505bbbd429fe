import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PodMetric } from './metrics-client.ts';
import { type PodView, replicasByAverage, replicasByRatio, replicasByUtilization } from './replicas.ts';

const NOW = Date.parse('2026-01-01T00:00:00Z');
const MINUTE_MS = 60_000;

interface PodCase {
  /** CPU usage in millicores (the pod requests 1000); undefined if the metric is missing. */
  readonly cpu?: number;
  readonly phase?: string;
  readonly isReady?: boolean;
  readonly startedMinutesAgo?: number;
  readonly isTerminating?: boolean;
}

function viewOf(cases: readonly PodCase[], limits: Partial<PodView> = {}): PodView {
  const metrics = new Map<string, PodMetric>();
  const pods = cases.map((one, index) => {
    const name = `web-${index}`;
    const startMs = NOW - (one.startedMinutesAgo ?? 60) * MINUTE_MS;
    const time = new Date(startMs).toISOString();
    if (one.cpu !== undefined) metrics.set(name, { value: one.cpu, atMs: NOW, windowMs: MINUTE_MS });
    return {
      metadata: {
        name,
        uid: name,
        resourceVersion: '1',
        creationTimestamp: time,
        ...(one.isTerminating === true && { deletionTimestamp: time }),
      },
      spec: { containers: [{ name: 'web', resources: { requests: { cpu: '1' } } }] },
      status: {
        phase: one.phase ?? 'Running',
        startTime: time,
        conditions: [
          { type: 'Ready', status: (one.isReady ?? true) ? 'True' : 'False', lastTransitionTime: time },
        ],
      },
    };
  });
  return {
    currentReplicas: cases.filter(({ phase }) => phase !== 'Failed').length,
    pods,
    metrics,
    nowMs: NOW,
    toleranceUp: 0.1,
    toleranceDown: 0.1,
    start: { cpuInitializationMs: 2 * MINUTE_MS, initialReadinessDelayMs: 10_000 },
    ...limits,
  };
}

const of = (...cpu: readonly (number | undefined)[]): PodCase[] =>
  cpu.map((value) => (value === undefined ? {} : { cpu: value }));

test('replicas for a CPU utilization target are computed conservatively if pods are unready or lack metrics', () => {
  const cases: readonly (readonly [string, readonly PodCase[], number, number])[] = [
    ['above the target', of(300, 500, 700), 30, 5],
    ['below the target', of(100, 300, 500, 250, 250), 50, 3],
    ['within the tolerance', of(1010, 1030, 1020), 100, 3],
    ['an unready pod counts as idle when scaling up', [...of(500, 700), { cpu: 300, isReady: false }], 30, 4],
    ['a failed pod does not count', [...of(500, 700), { phase: 'Failed' }], 30, 4],
    ['a pending pod counts as idle when scaling up', [...of(500, 700), { phase: 'Pending' }], 30, 4],
    ['a terminating pod does not count', [...of(500, 700), { cpu: 900, isTerminating: true }], 30, 4],
    [
      'a pod that has just started',
      [...of(500, 700), { cpu: 900, startedMinutesAgo: 1, isReady: false }],
      30,
      4,
    ],
    ['a missing metric counts as full use when scaling down', of(100, undefined, 100), 50, 3],
    ['a missing metric may prevent scaling down', of(400, undefined), 50, 2],
    ['a missing metric counts as idle when scaling up', of(1000, undefined), 50, 2],
    ['a missing metric counts as the target if that is above the requests', of(1000, undefined), 200, 2],
  ];
  for (const [name, pods, percent, want] of cases)
    assert.equal(replicasByUtilization(viewOf(pods), 'cpu', percent).replicas, want, name);
});

test('reports why a replica count cannot be calculated', () => {
  const unready = viewOf([{ cpu: 300, isReady: false, startedMinutesAgo: 1 }]);
  const stranger = {
    ...viewOf(of(undefined)),
    metrics: new Map([['old', { value: 1, atMs: NOW, windowMs: 1 }]]),
  };
  const cases: readonly (readonly [PodView, string | undefined, RegExp])[] = [
    [viewOf([]), undefined, /^no pods returned by selector while calculating replica count$/],
    [unready, undefined, /^did not receive metrics for targeted pods \(pods might be unready\)$/],
    [stranger, undefined, /^no metrics returned matched known pods$/],
    [viewOf(of(300)), 'log', /^container log not found in Pod web-0$/],
  ];
  for (const [view, container, message] of cases)
    assert.throws(() => replicasByUtilization(view, 'cpu', 50, container), { message });
  assert.throws(() => replicasByUtilization(viewOf(of(300)), 'memory', 50), {
    message: 'missing request for memory in container web of Pod web-0',
  });
});

test('pod-level requests take precedence over container requests', () => {
  const view = viewOf(of(500));
  const pods = view.pods.map((pod) => ({
    ...pod,
    spec: { ...pod.spec, resources: { requests: { cpu: '2' } } },
  }));
  assert.equal(replicasByUtilization({ ...view, pods }, 'cpu', 50).utilization, 25);
  assert.equal(replicasByUtilization({ ...view, pods }, 'cpu', 50, 'web').utilization, 50, 'of a container');
});

test('scaling up and scaling down have separate tolerances', () => {
  const up = viewOf(of(120, 120), { toleranceUp: 0.3 });
  assert.equal(replicasByAverage(up, 100).replicas, 2);
  assert.equal(replicasByAverage({ ...up, toleranceUp: 0 }, 100).replicas, 3);
  const down = viewOf(of(40, 40), { toleranceDown: 0.7 });
  assert.equal(replicasByAverage(down, 100).replicas, 2);
  assert.equal(replicasByAverage({ ...down, toleranceDown: 0.5 }, 100).replicas, 1);
});

test("an Object or External metric's usage ratio is multiplied by the ready pod count, and can scale up from zero", () => {
  const some = viewOf([...of(1, 1), { isReady: false }, { phase: 'Pending' }]);
  assert.equal(replicasByRatio(some, 2), 4);
  assert.equal(replicasByRatio(some, 1.05), 4, 'within the tolerance');
  assert.equal(replicasByRatio(viewOf([]), 2.5), 3, 'from zero');
  assert.equal(replicasByRatio(some, 1e12), 2 ** 31 - 1);
});
