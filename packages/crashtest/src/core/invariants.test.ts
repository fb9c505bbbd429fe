import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RunBuilder } from '../testing/runs.ts';
import { compileInvariant, violations } from './invariants.ts';
import { NO_NAMING } from './names.ts';

const run = new RunBuilder('a')
  .put('operator', 'Secret/key')
  .put('operator', 'Pod/old', { spec: { size: 2 } })
  .put('operator', 'Pod/new', { spec: { size: 2 } })
  .put('operator', 'Pod/new', { spec: { size: 1 } })
  .delete('operator', 'Pod/old')
  .build();
const messages = (source: string, own = run) =>
  violations([source], own, NO_NAMING).map(({ message }) => message);

test('an invariant is checked after every change, and its first violation is reported', () => {
  assert.deepEqual(messages('size(objects.Pod) <= 2'), []);
  assert.deepEqual(messages('size(objects.Pod) <= 1'), [
    'The invariant "size(objects.Pod) <= 1" was false after the creation of Pod new.',
  ]);
  const neverShrinks = 'object == null || oldObject == null || object.spec.size >= oldObject.spec.size';
  assert.match(messages(neverShrinks).join(), /was false after the update of spec\.size of Pod new/);
  assert.match(messages('object != null || size(objects.Pod) == 2').join(), /after the deletion of Pod old/);
});

test('an invariant sees the initial objects, and the changes in the order in which they were committed', () => {
  const needsKey = 'size(objects.Pod) == 0 || size(objects.Secret) == 1';
  const [first, ...later] = run.changes;
  assert.ok(first);
  assert.deepEqual(messages(needsKey, { ...run, changes: [...later, first] }), []);
  assert.deepEqual(messages(needsKey, { ...run, changes: later, initial: [first.object] }), []);
  assert.equal(messages(needsKey, { ...run, changes: later }).length, 1);
});

test('an invariant that cannot be evaluated is reported as an error', () => {
  assert.match(messages('size(objects.Podd) == 0').join(), /failed \(no such key: Podd\)/);
  assert.match(messages('object.kind').join(), /was not a bool/);
  assert.throws(() => compileInvariant('size(objects.Pod)'), /must evaluate to a bool/);
  assert.throws(() => compileInvariant('size(pods) == 0'), /undeclared reference/);
});
