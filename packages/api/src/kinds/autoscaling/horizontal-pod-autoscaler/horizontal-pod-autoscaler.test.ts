import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../../../testing/problems.ts';

const AUTOSCALERS: Place = ['autoscaling', 'horizontalpodautoscalers', 'v2'];

const autoscaler = (more: object) => ({
  spec: {
    maxReplicas: 2,
    scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
    ...more,
  },
});
const metric = (own: object) => autoscaler({ metrics: [own] });
const byCpu = { type: 'Utilization', averageUtilization: 50 };

test('a valid HorizontalPodAutoscaler is accepted', () => {
  assert.equal(
    problems(AUTOSCALERS, metric({ type: 'Resource', resource: { name: 'cpu', target: byCpu } })),
    '',
  );
});

test('an invalid HorizontalPodAutoscaler is rejected with the reason', () => {
  assert.match(problems(AUTOSCALERS, metric({ type: 'Resource' })), /metrics\[0\]\.resource: Required value/);
  assert.match(
    problems(AUTOSCALERS, metric({ type: 'Resource', resource: { name: 'cpu', target: { type: 'Value' } } })),
    /target utilization/,
  );
  assert.match(
    problems(AUTOSCALERS, autoscaler({ behavior: { scaleUp: { stabilizationWindowSeconds: 3601 } } })),
    /less than or equal to 3600/,
  );
});
