/**
 * Each lab has one tutor process. The tutor keeps touching its PID file to show that it is alive, because a
 * PID may be reused after a reboot.
 */
import { spawn } from 'node:child_process';
import { mkdirSync, openSync, readFileSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { hasCode, realClock } from '@kubelab/component-base';
import { type LabFolder, labHome } from '@kubelab/lab';
import { isRunning, playerFolder } from '../records.ts';

/**
 * This environment variable is set for the tutor and the commands that it runs. It makes hints show commands
 * in the form that the user types inside the lab.
 */
export const WITHIN_LESSON = 'KUBELAB_WITHIN_LESSON';

const SILENT_MS_MAX = 30_000;

/** Starts the tutor with this command line, unless it is already running. */
export function ensureTutor(folder: LabFolder, [command = '', ...args]: readonly string[]): void {
  const file = pidFile(folder);
  const touchedMs = statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  if (
    realClock.now() - touchedMs < SILENT_MS_MAX &&
    isRunning(Number(readFileSync(file, 'utf8')) || Number.NaN)
  )
    return;
  mkdirSync(playerFolder(folder), { recursive: true });
  const log = openSync(folder.log('tutor'), 'a', 0o600);
  const env = { ...process.env };
  if (env.KUBELAB_HOME !== undefined) env.KUBELAB_HOME = labHome();
  const child = spawn(command, args, {
    detached: true,
    stdio: ['ignore', log, log],
    cwd: playerFolder(folder),
    env,
  });
  child.unref();
  writeFileSync(file, String(child.pid));
}

/** Touches the tutor's PID file. Returns false if the lab was removed or has another tutor. */
export function renewPidFile(folder: LabFolder): boolean {
  try {
    if (readFileSync(pidFile(folder), 'utf8') !== String(process.pid)) return false;
    utimesSync(pidFile(folder), new Date(), new Date());
    return true;
  } catch (error) {
    // After any other error, the next call tries again.
    return !hasCode(error, 'ENOENT');
  }
}

function pidFile(folder: LabFolder): string {
  return join(playerFolder(folder), 'tutor.pid');
}
