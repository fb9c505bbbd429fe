import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { CLUSTER_BUGS } from './bugs.ts';

const SEEDS_MAX = 500;

function simulate(...args: string[]) {
  return spawnSync(process.execPath, [join(import.meta.dirname, 'main.ts'), ...args], { encoding: 'utf8' });
}

for (const { name, seed: known = 1 } of CLUSTER_BUGS.filter(({ isMissed }) => isMissed !== true))
  test(`the cluster simulation finds the planted bug ${name}`, (t) => {
    const { stdout, stderr } = simulate('--bug', name, '--bail', '--seeds', `${known},1-${SEEDS_MAX}`);
    const [line = '', seed] = /^seed (\d+) FAILED: .*/m.exec(stdout) ?? [];
    assert.ok(seed !== undefined, `no seed up to ${SEEDS_MAX} finds the bug ${stderr}`);
    t.diagnostic(line.slice(0, 160));
    assert.equal(simulate('--seeds', seed).status, 0, `seed ${seed} also fails without the bug`);
  });
