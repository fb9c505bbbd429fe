import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../../testing/problems.ts';

const TAINTS: Place = ['resource.k8s.io', 'devicetaintrules', 'v1beta2'];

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
