import { randomInt, randomUUID } from 'node:crypto';
import { readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { expecting, harmless, ifMissing, naming } from '@kubelab/component-base/errors';
import { startTimeOf } from '../processes/start-time.ts';
import { claimsPathOf } from './claims.ts';

type Activity = 'creating' | 'removing' | BriefActivity;
type BriefActivity = 'writing-state' | 'migrating' | 'starting-supervisor' | 'changing-containers';

/** Commands continue without a lock after these errors, so that a lab can be removed from a full disk. */
const ifUnwritable = expecting('ENOSPC', 'EDQUOT', 'EROFS', 'EACCES');

/**
 * Runs `remove` under a lock that excludes other removals of the lab. It does not wait for a process that is creating the lab, because that
 * process may be stuck.
 */
export async function withRemovalLock<T>(
  folder: string,
  onWait: (pid: number) => void,
  remove: () => Promise<T>,
): Promise<T> {
  await using _lock = await takeLock(folder, 'removing', onWait);
  return await remove();
}

/**
 * LOCK-1: waits until no other process is creating, extending or removing this lab. Take this lock before you check whether the lab exists.
 */
export async function takeCreationLock(
  { name, path }: { readonly name: string; readonly path: string },
  tell: (line: string) => void,
): Promise<AsyncDisposable> {
  const waiting = (what: string) => (pid: number) =>
    tell(`Waiting for process ${pid}, which is ${what} lab "${name}"`);
  const lock = await takeLock(path, 'creating', waiting('starting'));
  await withRemovalLock(path, waiting('removing'), () => Promise.resolve());
  return lock;
}

/** Takes the lab's lock for this activity, and waits silently while another command holds it. */
export function takeBriefLock(folder: string, activity: BriefActivity): Promise<AsyncDisposable> {
  return takeLock(folder, activity, () => undefined);
}

/**
 * Each process writes a lock file and then looks for other lock files. If two processes race, at least one sees the other's file, removes
 * its own and retries. The file of a process that was killed is ignored.
 */
async function takeLock(
  folder: string,
  activity: Activity,
  onWait: (pid: number) => void,
): Promise<AsyncDisposable> {
  const prefix = await claimsPathOf(resolve(folder)).catch(ifUnwritable);
  if (prefix === undefined) return { [Symbol.asyncDispose]: () => Promise.resolve() };
  const own = `${prefix}.${randomUUID()}.${activity}`;
  const release = () => rm(own, { force: true });
  const identity = `${process.pid}\n${await startTimeOf(process.pid)}`;
  for (let attempt = 0; ; attempt++) {
    await writeFile(`${own}.new`, identity)
      .catch(naming(own))
      .then(() => rename(`${own}.new`, own))
      .catch(async (error: unknown) => {
        await rm(`${own}.new`, { force: true });
        ifUnwritable(error);
      });
    const holder = await otherHolder(prefix, own, activity);
    if (holder === undefined) return { [Symbol.asyncDispose]: release };
    await release();
    if (attempt === 0) onWait(holder);
    await delay(randomInt(50, 300));
  }
}

async function otherHolder(prefix: string, own: string, activity: Activity): Promise<number | undefined> {
  for (const name of await readdir(dirname(prefix))) {
    const path = join(dirname(prefix), name);
    if (path === own || !name.startsWith(basename(prefix)) || !name.endsWith(`.${activity}`)) continue;
    const text = await readFile(path, 'utf8').catch(naming(path)).catch(ifMissing);
    if (text === undefined) continue;
    const [pid, start] = text.split('\n');
    if (start !== undefined && start === (await startTimeOf(Number(pid)))) return Number(pid);
    await rm(path, { force: true }).catch(harmless('a stale lock has no effect'));
  }
  return undefined;
}
