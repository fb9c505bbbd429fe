/**
 * Removes what test processes leave behind when they are interrupted: labs, engines, browsers and other
 * processes. These would outlive their test, and slow down later ones.
 *
 * Each test process has a list, in which it notes what it creates (tests/support/if-killed.ts). The list's
 * path is in its environment, which also marks every process that it starts.
 */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import type { Socket } from 'node:net';
import { basename, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { errorMessage, expecting } from '@kubelab/component-base/errors';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { RESULTS } from './saved-results.ts';

export const LIST_VARIABLE = 'KUBELAB_TEST_LEFTOVERS';

/** One line of a list. If the folder still exists, the command runs, and then the folder is deleted. */
export interface Leftover {
  readonly folder: string;
  readonly command?: readonly [string, ...string[]];
  /** Set this for something that the other commands need, such as the engine. */
  readonly isLast?: true;
}

/**
 * A run's own list is named `WATCHDOG-GROUP-`, after two process IDs. The list of each test process adds a
 * number.
 */
const LISTS = join(RESULTS, 'leftovers');
const COMMAND_MS = 120_000;
/**
 * How long detached processes get to exit by themselves. The library's labs, for example, remove themselves.
 */
const EXIT_MS = 15_000;

/** Returns the path of this run's list. */
export function listOfRun(watchdog: number, group: number): string {
  return join(LISTS, `${watchdog}-${group}-`);
}

/**
 * Starts a process that removes this run's leftovers as soon as the runner has exited. Returns the run's
 * list.
 */
export function startWatchdog(): string {
  const group = processes().find(({ pid }) => pid === process.pid)?.group;
  const watchdog = spawn(process.execPath, [join(import.meta.dirname, 'watchdog.ts'), String(group)], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  if (watchdog.pid === undefined || group === undefined) throw new Error('cannot start the watchdog');
  watchdog.unref();
  (watchdog.stdin as Socket).unref();

  mkdirSync(LISTS, { recursive: true });
  return listOfRun(watchdog.pid, group);
}

/** Removes the leftovers of earlier runs whose watchdog was killed too. */
export async function removeAbandoned(): Promise<void> {
  const running = new Set(processes().map(({ pid }) => pid));
  for (const name of readdirSync(LISTS).toSorted().toReversed())
    if (!running.has(Number.parseInt(name))) await removeLeftovers(join(LISTS, name));
}

/** Removes the leftovers of one test process, or of a whole run. Returns a message for each that remains. */
export async function removeLeftovers(list: string): Promise<string[]> {
  const marked = () =>
    processes().filter(({ environment }) => environment.includes(`${LIST_VARIABLE}=${list}`));

  // Stop the tests and their commands first, so that they create nothing more. Labs and engines are detached
  // from the runner's process group, and are left for their own commands.
  const runnerGroup = Number(basename(list).split('-')[1]);
  await killAll(() => marked().filter(({ group }) => group === runnerGroup));

  // A run's own list comes last, because it has the folders that the tests share.
  const names = readdirSync(LISTS).filter((name) => name.startsWith(basename(list)));
  const failures: string[] = [];
  for (const name of names.toSorted().toReversed()) failures.push(...(await workOff(join(LISTS, name))));

  for (let waitedMs = 0; waitedMs < EXIT_MS && marked().length > 0; waitedMs += 250) await delay(250);
  await killAll(marked);
  return failures;
}

async function workOff(list: string): Promise<string[]> {
  const lines = readFileSync(list, { encoding: 'utf8', flag: 'a+' }).match(/.+/g) ?? [];
  const leftovers = lines.map((line) => JSON.parse(line) as Leftover);
  const failures: string[] = [];
  for (const leftover of leftovers.toSorted((a, b) => Number(a.isLast ?? 0) - Number(b.isLast ?? 0)))
    await remove(leftover).catch((error: unknown) =>
      failures.push(`could not remove ${leftover.folder}: ${errorMessage(error)}`),
    );

  rmSync(list, { force: true });
  return failures;
}

async function remove({ folder, command }: Leftover): Promise<void> {
  if (!existsSync(folder)) return;

  if (command !== undefined) {
    const [program, ...args] = command;
    const env = { ...process.env, [LIST_VARIABLE]: undefined };
    const { status, error, stderr } = spawnSync(program, args, { env, timeout: COMMAND_MS });
    if (status !== 0) throw error ?? new Error(String(stderr).trim());
  }
  await removeTree(folder);
}

/** Searches again after each round, because a process may have started another in the meantime. */
async function killAll(find: () => readonly { readonly pid: number }[]): Promise<void> {
  for (let round = 0, found = find(); round < 100 && found.length > 0; round++, found = find()) {
    for (const { pid } of found)
      await Promise.try(() => process.kill(pid, 'SIGKILL')).catch(expecting('ESRCH', 'EPERM'));
    await delay(50);
  }
}

/** Lists the processes whose environment this user can read. */
function processes(): { readonly pid: number; readonly group: number; readonly environment: string }[] {
  if (process.platform !== 'linux') {
    const table = execFileSync('ps', ['-AwwE', '-o', 'pid=,pgid=,command='], { maxBuffer: Infinity });
    return [...String(table).matchAll(/^ *(\d+) +(\d+) (.*)$/gm)].map(([, pid, group, environment = '']) => ({
      pid: Number(pid),
      group: Number(group),
      environment,
    }));
  }

  return readdirSync('/proc').flatMap((pid) => {
    if (!/^\d+$/.test(pid)) return [];
    try {
      const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
      const group = Number(stat.slice(stat.lastIndexOf(')')).split(' ')[3]);
      return { pid: Number(pid), group, environment: readFileSync(`/proc/${pid}/environ`, 'utf8') };
    } catch {
      // The process has exited, or belongs to another user.
      return [];
    }
  });
}
