import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { CLUSTER_BUGS, GUARDS } from './bugs.ts';

// A change in the order of writes can make a known seed miss its bug. The other seeds are then searched.
test('the cluster simulation finds each planted bug and each disabled guard that it has found before', () => {
  const bugs = [...CLUSTER_BUGS, ...GUARDS.filter(({ seed }) => seed !== undefined)];
  // No seed is known to find this one.
  const names = bugs.map(({ name }) => name).filter((name) => name !== 'kubelet-deletes-by-name');
  const args = [join(import.meta.dirname, 'main.ts'), '--count', '--bug', names.join(), '--seeds', '1-500'];
  const { status, stdout, stderr } = spawnSync(process.execPath, ['--min-semi-space-size=64', ...args], {
    encoding: 'utf8',
  });
  assert.equal(status, 0, stderr + (stdout.match(/^seed \d+ FAILED.*/gm)?.join('\n') ?? ''));
  assert.equal(/^found .*/m.exec(stdout)?.[0], `found ${names.length} of ${names.length}; missed: none`);
});
