import { randomInt, randomUUID } from 'node:crypto';
import { readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { expecting, harmless, ifMissing, naming } from '@kubelab/component-base/errors';
import { startTimeOf } from '../processes/start-time.ts';
import { claimsPathOf } from './claims.ts';

/** What the holder of a lock is doing to the lab, as the commands that wait for it report it. */
export type Work = 'starting' | 'stopping' | 'saving' | 'backing up' | 'resetting' | 'changing' | 'removing';

interface Holder {
  readonly pid: number;
  readonly work: string;
}

interface Lab {
  readonly name: string;
  readonly path: string;
}

type Tell = (line: string) => void;
type Activity = 'creating' | 'working' | 'removing' | BriefActivity;
type BriefActivity =
  'writing-state' | 'migrating' | 'starting-supervisor' | 'changing-containers' | 'forwarding';

/** Commands continue without a lock after these errors, so that a lab can be removed from a full disk. */
const ifUnwritable = expecting('ENOSPC', 'EDQUOT', 'EROFS', 'EACCES');

/**
 * Runs `remove` under a lock that excludes other removals of the lab. It does not wait for a process that is
 * creating the lab, because that process may be stuck.
 */
export async function withRemovalLock<T>(
  folder: string,
  onWait: (pid: number) => void,
  remove: () => Promise<T>,
): Promise<T> {
  await using _lock = await takeLock(folder, 'removing', ({ pid }) => onWait(pid));
  return await remove();
}

/**
 * LOCK-1: waits until no other process is creating, extending or removing this lab. Take this lock before you
 * check whether the lab exists.
 */
export async function takeCreationLock(
  lab: Lab,
  tell: Tell,
  work: Work = 'starting',
): Promise<AsyncDisposable> {
  const lock = await takeLock(lab.path, 'creating', reportWait(lab, tell), work);
  await using _removal = await takeLock(lab.path, 'removing', reportWait(lab, tell));
  return lock;
}

/**
 * LOCK-2: a save, backup, reset, stop or removal of a lab waits for the others. Take this lock after the
 * creation or removal lock.
 */
export function takeWorkLock(lab: Lab, tell: Tell, work: Work): Promise<AsyncDisposable> {
  return takeLock(lab.path, 'working', reportWait(lab, tell), work);
}

/** Waits until no process holds the lock of `takeWorkLock`. Returns true if one did. */
export async function awaitWork(lab: Lab, tell: Tell): Promise<boolean> {
  const prefix = await claimsPathOf(resolve(lab.path)).catch(ifUnwritable);
  const holder = prefix === undefined ? undefined : await otherHolder(prefix, '', 'working');
  if (holder === undefined) return false;

  await using _lock = await takeWorkLock(lab, tell, 'changing');
  return true;
}

function reportWait({ name }: Lab, tell: Tell): (holder: Holder) => void {
  return ({ pid, work }) => tell(`Waiting for process ${pid}, which is ${work} lab "${name}"`);
}

/** Takes the lab's lock for this activity, and waits silently while another command holds it. */
export function takeBriefLock(folder: string, activity: BriefActivity): Promise<AsyncDisposable> {
  return takeLock(folder, activity, () => undefined);
}

/**
 * Each process writes a lock file and then looks for other lock files. If two processes race, at least one
 * sees the other's file, removes its own and retries. The file of a process that was killed is ignored.
 */
async function takeLock(
  folder: string,
  activity: Activity,
  onWait: (holder: Holder) => void,
  work: string = activity,
): Promise<AsyncDisposable> {
  const prefix = await claimsPathOf(resolve(folder)).catch(ifUnwritable);
  if (prefix === undefined) return { [Symbol.asyncDispose]: () => Promise.resolve() };
  const own = `${prefix}.${randomUUID()}.${activity}`;
  const release = () => rm(own, { force: true });
  const identity = `${process.pid}\n${await startTimeOf(process.pid)}\n${work}`;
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

async function otherHolder(prefix: string, own: string, activity: Activity): Promise<Holder | undefined> {
  for (const name of await readdir(dirname(prefix))) {
    const path = join(dirname(prefix), name);
    if (path === own || !name.startsWith(basename(prefix)) || !name.endsWith(`.${activity}`)) continue;
    const text = await readFile(path, 'utf8').catch(naming(path)).catch(ifMissing);
    if (text === undefined) continue;
    const [pid, start, work = activity] = text.split('\n');
    if (start !== undefined && start === (await startTimeOf(Number(pid)))) return { pid: Number(pid), work };
    await rm(path, { force: true }).catch(harmless('a stale lock has no effect'));
  }
  return undefined;
}
