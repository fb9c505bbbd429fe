import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sampleFields } from '../testing/sample-objects.ts';
import { fieldValue, resourceFieldValue } from './field-ref.ts';

test('environment variables can refer to pod fields and container resources', () => {
  const cases: [string, string | undefined][] = [
    ['metadata.name', 'web-0'],
    ['metadata.namespace', 'shop'],
    ["metadata.labels['app']", 'web'],
    ["metadata.annotations['none']", ''],
    ['metadata.labels', 'app="web"\ntier="a \\"b\\""'],
    ['status.podIP', '10.0.0.2'],
    ['status.podIPs', '10.0.0.2,fd00::2'],
    ['status.hostIP', '192.0.2.1'],
    ['spec.nothing', undefined],
  ];
  for (const [path, want] of cases) assert.equal(fieldValue(path, sampleFields), want, path);
  const container = { name: 'web', resources: { limits: { memory: '64Mi' }, requests: { cpu: '250m' } } };
  const resource = (resourceName: string, divisor?: string) =>
    resourceFieldValue({ resource: resourceName, divisor }, container, sampleFields);
  assert.equal(resource('limits.memory', '1Mi'), '64');
  assert.equal(resource('requests.cpu'), '1'); // rounded up
  assert.equal(resource('requests.cpu', '1m'), '250');
  assert.equal(resource('limits.cpu'), '4'); // defaults to the node's CPU count
});
