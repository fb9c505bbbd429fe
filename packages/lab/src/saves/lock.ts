import { mkdir, open, readFile, rm, stat, utimes } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { harmless, ifMissing } from '@kubelab/component-base/errors';
import { hasCode } from '../files.ts';
import { isRunning } from '../processes/start-time.ts';

const TOUCH_MS = 1000;
/**
 * A lock is stale if its holder has not touched the lock file for this long. Checking the holder's pid would not work for a holder in a
 * container.
 */
const SILENCE_MS = 15_000;
const POLL_MS = 50;

/**
 * Locks a folder of saves or images, so that other commands and the control service cannot change it. If the lock is already held, calls
 * `onWait` once and waits.
 *
 * RESET-3: only one save or reset runs at a time. If its process is killed, the next save or reset is not blocked.
 */
export async function takeTurn(folder: string, onWait?: () => void): Promise<AsyncDisposable> {
  const path = join(folder, '.lock');
  await mkdir(folder, { recursive: true, mode: 0o700 });
  let last: { readonly stamp: string; readonly atMs: number } | undefined;
  while (!(await create(path))) {
    const stamp = await stampOf(path);
    if (await isHolderDead(path)) {
      if (stamp === (await stampOf(path))) await rm(path, { force: true });
      continue;
    }
    if (last === undefined) onWait?.();
    if (last?.stamp !== stamp) last = { stamp, atMs: performance.now() };
    else if (performance.now() - last.atMs > SILENCE_MS) await rm(path, { force: true });
    await delay(POLL_MS);
  }
  const touch = () => utimes(path, new Date(), new Date()).catch(harmless('it is repeated every second'));
  const timer = setInterval(() => void touch(), TOUCH_MS);
  return {
    [Symbol.asyncDispose]() {
      clearInterval(timer);
      return rm(path, { force: true });
    },
  };
}

/** Reports whether a save or a reset is running. */
export async function isTurnTaken(folder: string): Promise<boolean> {
  const file = await stat(join(folder, '.lock')).catch(ifMissing);
  return file !== undefined && Date.now() - file.mtimeMs < SILENCE_MS;
}

async function create(path: string): Promise<boolean> {
  try {
    await using file = await open(path, 'wx');
    // The lock must work on a full disk, so that the user can still delete a save.
    await file.writeFile(`${process.pid} ${hostname()}`).catch(harmless('an empty file is a lock too'));
    return true;
  } catch (error) {
    if (hasCode(error, 'EEXIST')) return false;
    throw error;
  }
}

async function stampOf(path: string): Promise<string> {
  const file = await stat(path).catch(ifMissing);
  return `${file?.ino} ${file?.mtimeMs}`;
}

async function isHolderDead(path: string): Promise<boolean> {
  const [pid, host] = ((await readFile(path, 'utf8').catch(ifMissing)) ?? '').split(' ');
  return host === hostname() && !isRunning(Number(pid));
}
