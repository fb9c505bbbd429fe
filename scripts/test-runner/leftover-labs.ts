/** Removes the labs of test processes that were killed. A lab outlives its test, and would slow down later ones. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './lanes.ts';
import { RESULTS } from './saved-results.ts';

/** `TestLab` lists its labs here, in a file that is named after the pid of the test process. */
export const LAB_LISTS = join(RESULTS, 'labs');

export function removeLeftoverLabs(): void {
  mkdirSync(LAB_LISTS, { recursive: true });
  for (const pid of readdirSync(LAB_LISTS)) {
    if (isRunning(Number(pid))) continue;

    // Take the list first, because another run in this checkout may be doing the same.
    const list = join(RESULTS, `labs-being-removed-by-${process.pid}`);
    try {
      renameSync(join(LAB_LISTS, pid), list);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') continue;
      throw error;
    }

    for (const line of readFileSync(list, 'utf8').match(/.+/g) ?? [])
      removeLab(JSON.parse(line) as { home: string; name: string });
    rmSync(list);
  }
}

function removeLab({ home, name }: { home: string; name: string }): void {
  if (!existsSync(join(home, name))) return;

  console.log(`Removing the lab ${name}, which a test has left in ${home}`);
  const env = { ...process.env, KUBELAB_HOME: home };
  const down = spawnSync(join(ROOT, 'kubelab'), ['down', '--name', name], { env, timeout: 120_000 });
  if (down.status !== 0) console.log(`Could not remove it: ${String(down.error ?? down.stderr).trim()}`);
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'ESRCH';
  }
}
