import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CHANGES, FAILURES, generate, OBSTACLES } from './scenario.ts';

test("a scenario depends only on the seed and the pod's number", () => {
  const first = generate(1, 5);
  assert.notDeepEqual(generate(2, 5).spec, first.spec);
  assert.notDeepEqual(generate(1, 6).spec, first.spec);
  assert.deepEqual(generate(1, 5), first);
});

test('300 pods cover every incident, ending and local volume type, and each is deleted in the end', () => {
  const scenarios = Array.from({ length: 300 }, (_, index) => generate(1, index));
  const endings = ['completion', 'deadline', 'deletion', 'ignored signal'];
  assert.deepEqual(
    new Set(scenarios.flatMap(({ title }) => title.split(', '))),
    new Set([...Object.keys({ ...OBSTACLES, ...CHANGES, ...FAILURES }), ...endings]),
  );
  const sources = scenarios.flatMap(({ spec, claims }) => [...spec.volumes, ...Object.values(claims)]);
  for (const type of ['emptyDir', 'configMap', 'secret', 'downwardAPI', 'projected', 'hostPath', 'local'])
    assert.ok(
      sources.some((source) => type in source),
      type,
    );
  assert.ok(scenarios.every(({ steps }) => steps.at(-1)?.do === 'delete'));
});
