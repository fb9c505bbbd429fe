import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HPAScalingPolicy } from '@kubelab/api';
import { type LimitRules, limitReplicas, type ScalingHistory } from './behavior.ts';

const NOW = 10_000_000;
const MINUTE_MS = 60_000;
const none = (): ScalingHistory => ({ recommendations: [], changes: [] });
const rules = (behavior?: LimitRules['behavior']): LimitRules => ({
  behavior,
  downscaleStabilizationMs: 5 * MINUTE_MS,
});
const pods = (value: number, periodSeconds = 60): HPAScalingPolicy => ({
  type: 'Pods',
  value,
  periodSeconds,
});
const percent = (value: number, periodSeconds = 60): HPAScalingPolicy => ({
  type: 'Percent',
  value,
  periodSeconds,
});

test('without spec.behavior, one scale-up is limited to twice the current replicas or 4, whichever is greater', () => {
  const cases = [
    { current: 5, wanted: 7, min: 3, max: 8, want: [7, 'DesiredWithinRange'] },
    { current: 3, wanted: 1, min: 2, max: 8, want: [2, 'TooFewReplicas'] },
    { current: 1, wanted: 0, min: 0, max: 10, want: [0, 'DesiredWithinRange'] },
    { current: 1, wanted: 100, min: 1, max: 200, want: [4, 'ScaleUpLimit'] },
    { current: 10, wanted: 100, min: 1, max: 200, want: [20, 'ScaleUpLimit'] },
    { current: 20, wanted: 1000, min: 1, max: 10, want: [10, 'TooManyReplicas'] },
  ];
  for (const { wanted, want, ...bounds } of cases) {
    const { replicas, scalingLimited } = limitReplicas(wanted, bounds, rules(), none(), NOW);
    assert.deepEqual([replicas, scalingLimited.reason], want, JSON.stringify({ wanted, ...bounds }));
  }
});

test('without spec.behavior, scale-down uses the highest recommendation in the stabilization window', () => {
  const bounds = { min: 1, max: 100, current: 50 };
  const cases = [
    { minutesAgo: [2, 1], replicas: [4, 5], want: [5, 'ScaleDownStabilized'] },
    { minutesAgo: [2, 1], replicas: [1, 2], want: [3, 'ReadyForNewScale'] },
    { minutesAgo: [10, 9], replicas: [10, 9], want: [3, 'ReadyForNewScale'] },
  ];
  for (const { minutesAgo, replicas, want } of cases) {
    const recommendations = minutesAgo.map((ago, index) => ({
      atMs: NOW - ago * MINUTE_MS,
      replicas: replicas[index] ?? 0,
    }));
    const limited = limitReplicas(3, bounds, rules(), { recommendations, changes: [] }, NOW);
    assert.deepEqual([limited.replicas, limited.ableToScale.reason], want);
  }
});

test('a scaling policy counts both the scale-ups and the scale-downs within its period', () => {
  const changes = [
    { atMs: NOW - 30_000, count: 10 },
    { atMs: NOW - 50_000, count: -2 },
    { atMs: NOW - 90_000, count: 50 },
  ];
  const up = (policies: HPAScalingPolicy[], selectPolicy = 'Max') => ({
    scaleUp: { policies, selectPolicy },
  });
  const down = (policies: HPAScalingPolicy[], selectPolicy = 'Max') => ({
    scaleDown: { policies, selectPolicy, stabilizationWindowSeconds: 0 },
  });
  const cases: readonly (readonly [string, LimitRules['behavior'], number, number, string])[] = [
    [
      'a limit of 20 pods, of which 8 were added in the last minute',
      up([pods(20)]),
      500,
      112,
      'ScaleUpLimit',
    ],
    ['50 % more than 92', up([percent(50)]), 500, 138, 'ScaleUpLimit'],
    ['the policy with the larger increase', up([pods(20), percent(50)]), 500, 138, 'ScaleUpLimit'],
    ['the policy with the smaller increase', up([pods(20), percent(50)], 'Min'), 500, 112, 'ScaleUpLimit'],
    ["the policy's allowance is used up", up([pods(5)]), 500, 100, 'ScaleUpLimit'],
    ['never up', up([pods(20)], 'Disabled'), 500, 100, 'ScaleUpLimit'],
    ['20 pods fewer than 92', down([pods(20)]), 1, 72, 'ScaleDownLimit'],
    ['the larger change', down([pods(20), percent(50)]), 1, 46, 'ScaleDownLimit'],
    ['the smaller change', down([pods(20), percent(50)], 'Min'), 1, 72, 'ScaleDownLimit'],
    ['never down', down([pods(20)], 'Disabled'), 1, 100, 'ScaleDownLimit'],
    ['down to the minimum', down([percent(100)]), 1, 2, 'TooFewReplicas'],
  ];
  for (const [name, behavior, wanted, want, reason] of cases) {
    const bounds = { min: 2, max: 1000, current: 100 };
    const { replicas, scalingLimited } = limitReplicas(
      wanted,
      bounds,
      rules(behavior),
      { recommendations: [], changes },
      NOW,
    );
    assert.deepEqual([replicas, scalingLimited.reason], [want, reason], name);
  }
});

test('with spec.behavior, stabilizationWindowSeconds delays both scaling up and scaling down', () => {
  const recommendations = [
    { atMs: NOW - 2 * MINUTE_MS, replicas: 60 },
    { atMs: NOW - MINUTE_MS, replicas: 140 },
  ];
  const every = { policies: [percent(1000)], stabilizationWindowSeconds: 300 };
  const limit = (wanted: number) =>
    limitReplicas(
      wanted,
      { min: 1, max: 1000, current: 100 },
      rules({ scaleUp: every, scaleDown: every }),
      { recommendations: [...recommendations], changes: [] },
      NOW,
    );
  assert.deepEqual([limit(200).replicas, limit(200).ableToScale.reason], [100, 'ScaleUpStabilized']);
  assert.deepEqual([limit(10).replicas, limit(10).ableToScale.reason], [100, 'ScaleDownStabilized']);
});
