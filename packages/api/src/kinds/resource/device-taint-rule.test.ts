import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../../testing/problems.ts';
import type { DeviceTaintRule } from '../../generated/types.ts';
import { deviceTaintRuleRules } from './device-taint-rule.ts';

const TAINTS: Place = ['resource.k8s.io', 'devicetaintrules'];

test('device taints need a key and a known effect', () => {
  const taint = { key: 'example.com/broken', value: 'yes', effect: 'NoExecute' };
  const rule = (deviceSelector: object, changed: object = {}) =>
    problems(TAINTS, { spec: { deviceSelector, taint: { ...taint, ...changed } } });
  assert.equal(rule({ driver: 'gpu.example.com', pool: 'rack/node-1', device: 'gpu-0' }), '');
  assert.match(rule({ device: 'GPU' }), /^spec\.deviceSelector\.device: Invalid value: "GPU"/);
  assert.match(rule({ pool: '' }), /^spec\.deviceSelector\.pool: Required/);
  assert.match(rule({}, { effect: 'Never' }), /^spec\.taint\.effect: Unsupported value: "Never"/);
  assert.match(rule({}, { key: '' }), /^spec\.taint\.key: Invalid value: ""/);
});

test('`all: true` excludes the other selector fields, and avoids the warning about an empty selector', () => {
  const rule = (deviceSelector: object) => ({
    spec: { deviceSelector, taint: { key: 'k', effect: 'None' } },
  });
  assert.equal(problems(TAINTS, rule({ all: true })), '');
  assert.match(
    problems(TAINTS, rule({ all: true, pool: 'p' })),
    /pool: Forbidden: may not be set when all is set$/,
  );
  assert.match(
    problems(TAINTS, rule({ all: false })),
    /all: Invalid value: false: must not be equal to false$/,
  );
  const warnings = (selector: object) => [
    ...(deviceTaintRuleRules.warnings?.(rule(selector) as DeviceTaintRule, undefined) ?? []),
  ];
  assert.match(warnings({}).join(), /an empty selector matches every device/);
  assert.deepEqual(warnings({ all: true }), []);
});
