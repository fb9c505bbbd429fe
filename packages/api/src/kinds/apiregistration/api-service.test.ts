import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../../testing/problems.ts';

const SERVICES: Place = ['apiregistration.k8s.io', 'apiservices'];

const apiService = (spec: object) => ({
  metadata: { name: 'v1.example.com' },
  spec: { group: 'example.com', version: 'v1', groupPriorityMinimum: 1, versionPriority: 1, ...spec },
});

test('an APIService keeps the version in its name', () => {
  assert.match(problems(SERVICES, apiService({ version: 'v2' }), apiService({})), /^metadata\.name: /);
});

test('an APIService has a valid port', () => {
  assert.match(
    problems(SERVICES, apiService({ service: { namespace: 'n', name: 's', port: 70_000 } })),
    /^spec\.service\.port: /,
  );
});
