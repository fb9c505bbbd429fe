import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../../testing/problems.ts';

const CLASSES: Place = ['networking.k8s.io', 'ingressclasses'];

test('a valid IngressClass is accepted', () => {
  assert.equal(
    problems(CLASSES, { spec: { controller: 'example.com/web', parameters: { kind: 'Config', name: 'c' } } }),
    '',
  );
});

test('an invalid IngressClass is rejected with the reason', () => {
  assert.match(problems(CLASSES, { spec: { controller: 'web' } }), /must be a domain-prefixed path/);
  assert.match(
    problems(CLASSES, { spec: { controller: 'a.b/c', parameters: { name: 'c' } } }),
    /kind: Required value/,
  );
});
