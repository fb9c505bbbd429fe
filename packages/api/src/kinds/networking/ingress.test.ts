import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../../testing/problems.ts';

const INGRESSES: Place = ['networking.k8s.io', 'ingresses'];

const backend = { service: { name: 'web', port: { number: 80 } } };
const route = (path: object) => ({ spec: { rules: [{ http: { paths: [{ backend, ...path }] } }] } });

test('a valid Ingress is accepted', () => {
  assert.equal(problems(INGRESSES, route({ path: '/a', pathType: 'Prefix' })), '');
});

test('an invalid Ingress is rejected with the reason', () => {
  assert.match(problems(INGRESSES, route({ path: '/a' })), /pathType must be specified/);
  assert.match(problems(INGRESSES, route({ path: '/a/..', pathType: 'Exact' })), /cannot end with '\/\.\.'/);
  assert.match(
    problems(INGRESSES, { spec: { defaultBackend: {} } }),
    /resource or service backend is required/,
  );
  assert.match(
    problems(INGRESSES, { spec: { defaultBackend: backend, rules: [{ host: 'a.*.com' }] } }),
    /a wildcard DNS-1123 subdomain/,
  );
});
