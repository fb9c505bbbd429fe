import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { CommandError } from '../../run.ts';
import { abandonedTrials, isRestriction } from './probe.ts';

test('isRestriction is true for "Operation not permitted", but not for a timeout or a full disk', () => {
  assert.equal(isRestriction(new CommandError(['ip'], 2, 'Operation not permitted')), true);
  assert.equal(isRestriction(new CommandError(['ip'], null, '', true)), false);
  assert.equal(isRestriction(new CommandError(['sh'], 1, 'mkdir: No space left on device')), false);
  assert.equal(isRestriction(undefined), false);
});

test('a temporary netns probe node counts as abandoned only after the process that created it has exited', () => {
  const nameOf = (pid: number) => `kubelab.probe-${pid}-0123abcd`;
  const ended = nameOf(spawnSync('true').pid);
  assert.deepEqual([...abandonedTrials([ended, `.${ended}`, nameOf(process.pid), 'kubelab-lab'])], [ended]);
});
