import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../../testing/problems.ts';

const CLASSES: Place = ['node.k8s.io', 'runtimeclasses'];

const badSelector = { handler: 'h', scheduling: { nodeSelector: { 'a b': 'c' } } };

test('an invalid RuntimeClass is rejected with the reason', () => {
  assert.match(
    problems(CLASSES, {
      handler: 'h',
      scheduling: { tolerations: [{ key: 'a', value: 'b', operator: 'Exists' }] },
    }),
    /tolerations\[0\]\.operator/,
  );
});

test('a RuntimeClass needs a valid overhead and unique tolerations', () => {
  const overhead = (podFixed: object) => problems(CLASSES, { handler: 'runc', overhead: { podFixed } });
  assert.equal(overhead({ cpu: '10m', memory: '1Mi' }), '');
  assert.match(overhead({ cpu: '-1' }), /^overhead\.limits\[cpu\]: .*greater than or equal to 0$/);
  assert.match(overhead({ disk: '1' }), /must be a standard resource/);
  const toleration = { key: 'a', operator: 'Exists' };
  const tolerations = [toleration, { ...toleration, effect: 'NoExecute' }, toleration];
  assert.match(
    problems(CLASSES, { handler: 'runc', scheduling: { tolerations } }),
    /^scheduling\.tolerations\[2\]: Duplicate value/,
  );
});

test('a RuntimeClass is validated on update', () => {
  assert.match(problems(CLASSES, badSelector, { handler: 'h' }), /^scheduling\.nodeSelector: /);
});

test('a stored RuntimeClass keeps its mistakes', () => {
  assert.equal(problems(CLASSES, badSelector, badSelector), '');
});
