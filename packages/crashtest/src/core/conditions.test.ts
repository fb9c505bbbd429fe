import assert from 'node:assert/strict';
import { test } from 'node:test';
import { baselineOf, RunBuilder, type Story } from '../testing/runs.ts';
import { compare } from './checks.ts';

/**
 * Builds a run from steps. A string sets the status of the Ready condition, and a number sets the object's
 * generation.
 */
function ready(...steps: (string | number)[]): Story {
  return (run) => {
    run.put('other', 'Database/db', { metadata: { generation: 1 } });
    for (const step of steps)
      if (typeof step === 'number') run.put('other', 'Database/db', { metadata: { generation: step } });
      else
        run.put('operator', 'Database/db', {
          status: { conditions: step ? [{ type: 'Ready', status: step }] : [] },
        });
    return run;
  };
}

function messages(usual: Story, trial: Story, ignore: string[] = []): string[] {
  return compare(baselineOf(usual, { ignore }), trial(new RunBuilder('z')).build()).map(
    ({ message }) => message,
  );
}

test('a condition is reported if it flaps more than in fault-free runs, even if its final status is the same', () => {
  const flapped = (text: string) => [`The Ready condition of Database db flapped: ${text}.`];
  const once = ready('True', 'False', 'True');
  assert.deepEqual(messages(ready('True'), once), flapped('True → False → True'));
  assert.deepEqual(messages(ready('True'), ready('True', '', 'True')), flapped('True → absent → True'));
  assert.deepEqual(
    messages(ready('True', 2, 'False'), ready('True', 2, 'False', 'True', 'False')),
    flapped('False → True → False'),
  );
  assert.deepEqual(messages(once, once), []);
  assert.equal(messages(once, ready('True', 'False', 'True', 'False', 'True')).length, 1);
  assert.deepEqual(messages(ready('True'), once, ['status.conditions[Ready]']), []);
});

test('a condition does not count as flapping if it only shows intermediate progress or reports a failed write', () => {
  assert.deepEqual(messages(ready('True'), ready('Unknown', 'False', 'True')), []);
  assert.deepEqual(messages(ready('True', 2), ready('True', 2, 'False', 'True')), []);
  const failing: Story = (run) => ready('True', 'False', 'True')(Object.assign(run, { hasFailed: true }));
  assert.deepEqual(messages(ready('True'), failing), []);
});

test('a condition that appears only in a run with a fault is reported only if it ends up True', () => {
  assert.deepEqual(messages(ready(''), ready('True')), [
    'The Ready condition of Database db is True, but undisturbed runs never set it.',
  ]);
  assert.deepEqual(messages(ready(''), ready('True', 'False')), []);
  assert.deepEqual(messages(ready(''), ready('True', '')), []);
});

test('a condition that reports a failed write may stay True once a newer condition has been appended', () => {
  const logged =
    (...types: string[]): Story =>
    (run) =>
      ready()(Object.assign(run, { hasFailed: true })).put('operator', 'Database/db', {
        status: { conditions: types.map((type) => ({ type, status: 'True' })) },
      });
  assert.deepEqual(messages(logged('ready'), logged('error', 'ready')), []);
  assert.equal(messages(logged('ready'), logged('ready', 'error')).length, 1);
});
