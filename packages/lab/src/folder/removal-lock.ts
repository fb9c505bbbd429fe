import { randomInt, randomUUID } from 'node:crypto';
import { readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { startTimeOf } from '../processes/start-time.ts';
import { claimsPathOf } from './claims.ts';

/**
 * Runs `remove` while no other process is removing the lab in `folder`. Each process writes a file and then looks for others, so of two
 * at least one sees the other, withdraws and tries again. The file of a process that was killed is ignored.
 */
export async function withRemovalLock<T>(
  folder: string,
  onWait: (pid: number) => void,
  remove: () => Promise<T>,
): Promise<T> {
  const prefix = await claimsPathOf(folder).catch(() => undefined);
  if (prefix === undefined) return remove();
  const own = `${prefix}.${randomUUID()}.removing`;
  const identity = `${process.pid}\n${await startTimeOf(process.pid)}`;
  for (let attempt = 0; ; attempt++) {
    let holder: number | undefined;
    try {
      // Removing a lab is how users free a full disk, so it goes ahead even if the file cannot be written.
      await writeFile(`${own}.new`, identity)
        .then(() => rename(`${own}.new`, own))
        .catch(() => rm(`${own}.new`, { force: true }));
      holder = await otherHolder(prefix, own);
      if (holder === undefined) return await remove();
    } finally {
      await rm(own, { force: true });
    }
    if (attempt === 0) onWait(holder);
    await delay(randomInt(50, 300));
  }
}

async function otherHolder(prefix: string, own: string): Promise<number | undefined> {
  for (const name of await readdir(dirname(prefix))) {
    const path = join(dirname(prefix), name);
    if (path === own || !name.startsWith(basename(prefix)) || !name.endsWith('.removing')) continue;
    const [pid, start] = (await readFile(path, 'utf8').catch(() => '')).split('\n');
    if (start !== undefined && start === (await startTimeOf(Number(pid)))) return Number(pid);
    await rm(path, { force: true }).catch(() => undefined);
  }
  return undefined;
}
