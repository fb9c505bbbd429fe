/**
 * Lock files that work across containers, which cannot see each other's processes. The holder keeps changing the
 * file's modification time, and each waiter measures the expiry with its own clock.
 */
import { mkdir, open, readFile, readlink, rm, stat, utimes } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { harmless, hasCode, ifMissing } from '@kubelab/component-base/errors';
import { isRunning } from '@kubelab/component-base/processes';

const TOUCH_MS = 1000;
const TURN_EXPIRES_MS = 15_000;
const POLL_MS = 50;

interface LockOptions {
  /** A lock that is not touched for this long belongs to a process that was killed. */
  readonly expiresMs: number;
  /** Lets a waiter take the lock before it has expired. */
  readonly isAbandoned?: (path: string) => Promise<boolean>;
  /** Called once if the lock is already held. */
  readonly onWait?: (() => void) | undefined;
}

export async function takeLock(
  path: string,
  { expiresMs, isAbandoned, onWait }: LockOptions,
): Promise<AsyncDisposable> {
  let last: { readonly stamp: string; readonly atMs: number } | undefined;
  while (!(await create(path))) {
    const stamp = await stampOf(path);
    if (await isAbandoned?.(path)) {
      if (stamp === (await stampOf(path))) await rm(path, { force: true });
      continue;
    }
    if (last === undefined) onWait?.();
    if (last?.stamp !== stamp) last = { stamp, atMs: performance.now() };
    else if (performance.now() - last.atMs > expiresMs) await rm(path, { force: true });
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

/**
 * Locks a folder of saves or images, so that other commands and the control service cannot change it. If the lock is already held, calls
 * `onWait` once and waits.
 *
 * RESET-3: only one save or reset runs at a time. If its process is killed, the next save or reset is not blocked.
 */
export async function takeTurn(folder: string, onWait?: () => void): Promise<AsyncDisposable> {
  await mkdir(folder, { recursive: true, mode: 0o700 });
  return takeLock(join(folder, '.lock'), { expiresMs: TURN_EXPIRES_MS, isAbandoned: isHolderDead, onWait });
}

/** Reports whether a save or a reset is running. */
export async function isTurnTaken(folder: string): Promise<boolean> {
  const file = await stat(join(folder, '.lock')).catch(ifMissing);
  return file !== undefined && Date.now() - file.mtimeMs < TURN_EXPIRES_MS;
}

async function create(path: string): Promise<boolean> {
  try {
    await using file = await open(path, 'wx');
    // The lock must work on a full disk, so that the user can still delete a save.
    const holder = `${process.pid} ${hostname()} ${await pidNamespace()}`;
    await file.writeFile(holder).catch(harmless('an empty file is a lock too'));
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
  const own = await pidNamespace();
  const [pid, host, namespace = own] = ((await readFile(path, 'utf8').catch(ifMissing)) ?? '').split(' ');
  return host === hostname() && namespace === own && !isRunning(Number(pid));
}

/** A container on the host's network has the host's name, but its own process IDs. */
async function pidNamespace(): Promise<string> {
  return (await readlink('/proc/self/ns/pid').catch(harmless('only Linux has namespaces'))) ?? '';
}
