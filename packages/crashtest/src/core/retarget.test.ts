import assert from 'node:assert/strict';
import { test } from 'node:test';
import { baselineOf } from '../testing/runs.ts';
import { faultText } from './faults/index.ts';
import { retargeted } from './retarget.ts';
import type { Moment } from './run.ts';

const baseline = baselineOf((run) =>
  run
    .put('other', 'Pipeline/ci')
    .put('operator', 'Task/unowned')
    .put('operator', 'Task/ci-build', run.ownedBy('Pipeline/ci'))
    .put('operator', 'Task/ci-test', run.ownedBy('Pipeline/ci'))
    .put('operator', 'Pipeline/ci', { status: { phase: 'Done', tasks: 2 } }),
);
const textOf = (at: Partial<Moment>) =>
  faultText(
    retargeted(
      { type: 'crash', at: { action: 'create', resource: 'tasks', object: '', fields: '', nth: 1, ...at } },
      baseline,
    ),
  );

test('a recorded fault follows an object whose generated name was replaced by a fixed one', () => {
  assert.equal(textOf({ object: 'Task * of Pipeline ci' }), 'Killed after creating Task ci-build.');
  assert.equal(textOf({ object: 'Task * of Pipeline ci', nth: 2 }), 'Killed after creating Task ci-test.');
  assert.equal(textOf({ object: 'Task ci-*' }), 'Killed after creating Task ci-build.');
});

test('a recorded fault follows an update that now changes more fields', () => {
  assert.equal(
    textOf({ action: 'update', resource: 'pipelines', object: 'Pipeline ci', fields: 'status.phase' }),
    'Killed after updating status.phase and status.tasks of Pipeline ci.',
  );
});

test('a recorded fault stays as it is if its change still occurs, or if nothing corresponds to it', () => {
  for (const object of ['Task ci-test', 'Task gone', 'Task * of Pipeline other'])
    assert.equal(textOf({ object }), `Killed after creating ${object}.`);
});
