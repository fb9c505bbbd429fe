/**
 * Lock files that work across containers, which cannot see each other's processes. The holder keeps changing
 * the file's modification time, and each waiter measures the expiry with its own clock.
 */
import { mkdir, open, readFile, readlink, rm, stat, utimes } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { harmless, hasCode, ifMissing } from '@kubelab/component-base/errors';
import { isRunning, startTimeOf } from './processes/start-time.ts';

const TOUCH_MS = 1000;
const TURN_EXPIRES_MS = 15_000;
const POLL_MS = 50;

/** The text that this process has written to each lock file that it holds. */
const held = new Map<string, string>();

interface LockOptions {
  /** A lock that is not touched for this long belongs to a process that was killed. */
  readonly expiresMs: number;
  /** If true, the holder's process decides instead of the expiry, provided that the waiter can see it. */
  readonly checksHolder?: boolean;
  /** Called once if the lock is already held. */
  readonly onWait?: (() => void) | undefined;
}

export async function takeLock(
  path: string,
  { expiresMs, checksHolder = false, onWait }: LockOptions,
): Promise<AsyncDisposable> {
  let last: { readonly stamp: string; readonly atMs: number } | undefined;
  let own: string | undefined;
  while ((own = await create(path)) === undefined) {
    const stamp = await stampOf(path);
    const holder = checksHolder ? await holderOf(path) : 'unknown';
    if (holder === 'dead') {
      if (stamp === (await stampOf(path))) await rm(path, { force: true });
      continue;
    }
    if (last === undefined) onWait?.();
    if (last?.stamp !== stamp || holder === 'alive') last = { stamp, atMs: performance.now() };
    else if (performance.now() - last.atMs > expiresMs) await rm(path, { force: true });
    await delay(POLL_MS);
  }

  held.set(path, own);
  const touch = () => utimes(path, new Date(), new Date()).catch(harmless('it is repeated every second'));
  const timer = setInterval(() => void touch(), TOUCH_MS);
  return {
    async [Symbol.asyncDispose]() {
      clearInterval(timer);
      held.delete(path);
      if ((await textOf(path)) === own) await rm(path, { force: true });
    },
  };
}

/**
 * Locks a folder of saves or images, so that other commands and the control service cannot change it. If the
 * lock is already held, calls `onWait` once and waits.
 *
 * RESET-3: only one save or reset runs at a time. If its process is killed, the next save or reset is not
 * blocked. If it is suspended, it keeps the lock, or else fails in `requireTurnKept`.
 */
export async function takeTurn(folder: string, onWait?: () => void): Promise<AsyncDisposable> {
  await mkdir(folder, { recursive: true, mode: 0o700 });
  return takeLock(join(folder, '.lock'), { expiresMs: TURN_EXPIRES_MS, checksHolder: true, onWait });
}

/** Throws if this process has lost the folder's lock to a process in another container. */
export async function requireTurnKept(folder: string): Promise<void> {
  const path = join(folder, '.lock');
  if (!held.has(path) || held.get(path) === (await textOf(path))) return;
  throw new Error(
    'this command was suspended for too long, and another save or reset has run in the meantime. Run it again',
  );
}

/** Reports whether a save or a reset is running. */
export async function isTurnTaken(folder: string): Promise<boolean> {
  const path = join(folder, '.lock');
  const file = await stat(path).catch(ifMissing);
  return (
    file !== undefined && (Date.now() - file.mtimeMs < TURN_EXPIRES_MS || (await holderOf(path)) === 'alive')
  );
}

/** Returns the new file's text, or undefined if the file exists. */
async function create(path: string): Promise<string | undefined> {
  const start = encodeURIComponent((await startTimeOf(process.pid)) ?? '');
  const text = [process.pid, hostname(), await pidNamespace(), start].join(' ');
  try {
    await using file = await open(path, 'wx');
    // The lock must work on a full disk, so that the user can still delete a save.
    return (await file.writeFile(text).then(() => text, harmless('an empty file is a lock too'))) ?? '';
  } catch (error) {
    if (hasCode(error, 'EEXIST')) return undefined;
    throw error;
  }
}

const textOf = (path: string) => readFile(path, 'utf8').catch(ifMissing);

async function stampOf(path: string): Promise<string> {
  const file = await stat(path).catch(ifMissing);
  return `${file?.ino} ${file?.mtimeMs}`;
}

async function holderOf(path: string): Promise<'alive' | 'dead' | 'unknown'> {
  const own = await pidNamespace();
  const [pid, host, namespace = own, start] = ((await textOf(path)) ?? '').split(' ');
  if (host !== hostname() || namespace !== own) return 'unknown';

  const actual = await startTimeOf(Number(pid));
  if (actual === undefined) return isRunning(Number(pid)) ? 'unknown' : 'dead';
  // Until 0.8.0, a lock had no start time, so its pid may now be another process's.
  if (start === undefined) return 'unknown';
  return start === encodeURIComponent(actual) ? 'alive' : 'dead';
}

/** A container on the host's network has the host's name, but its own process IDs. */
async function pidNamespace(): Promise<string> {
  return (await readlink('/proc/self/ns/pid').catch(harmless('only Linux has namespaces'))) ?? '';
}
