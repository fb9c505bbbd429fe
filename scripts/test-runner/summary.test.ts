import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Summary } from './summary.ts';

function afterSkip(env: NodeJS.ProcessEnv, reason: string | boolean) {
  const summary = new Summary(env);
  summary.pass();
  summary.skip('tests/lab/docker.e2e.test.ts', 'a lab of containers', reason);
  return summary;
}

test('a skipped test is listed with its reason', () => {
  const summary = afterSkip({}, 'docker is not installed');
  assert.deepEqual(summary.lines(), [
    'skipped  tests/lab/docker.e2e.test.ts: a lab of containers: docker is not installed',
    '1 passed, 0 failed, 1 skipped',
  ]);
  assert.ok(summary.hasPassed);
});

test('with CI=true, an unexpected skip fails the run', () => {
  assert.ok(!afterSkip({ CI: 'true' }, 'docker is not installed').hasPassed);
  for (const reason of [
    'needs etcd 3.6 or later, but 3.5.16 is installed',
    'this kernel has IPVS',
    'needs cgroup v1',
  ])
    assert.ok(afterSkip({ CI: 'true' }, reason).hasPassed, reason);
  assert.ok(afterSkip({ CI: 'true', KUBELAB_TEST_MAY_SKIP: '1' }, 'docker is not installed').hasPassed);
});

test('a run fails if no test passed', () => {
  assert.ok(!new Summary({}).hasPassed);
});

test('a skip without a reason fails the run', () => {
  assert.match(afterSkip({}, true).lines().join('\n'), /^failed .* must say what is missing/);
});
