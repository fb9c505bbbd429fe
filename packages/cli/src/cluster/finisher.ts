/**
 * Starts the members that a command has stopped for a while, if that command is interrupted. A signal handler
 * could not do that after SIGKILL, so a shell waits on a pipe that closes when the command exits.
 * Invariants
 *   FINISH-1  an interrupted command leaves no member down that it meant to start again
 */
import { spawn } from 'node:child_process';
import { dirname } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { harmless } from '@kubelab/component-base/errors';
import type { LabFolder } from '@kubelab/lab';
import type { MemberPlan } from '@kubelab/lab/plan';
import { endLeftovers, recordedProcesses, recordPids } from '@kubelab/lab/processes';
import { THIS_COMMAND } from '../this-command.ts';

const RECORD = 'members/finisher.json';
const POLL_MS = 50;

/** If this process exits before the result is disposed, `kubelab start` runs for these members. */
export async function startIfInterrupted(
  folder: LabFolder,
  members: readonly MemberPlan[],
): Promise<Disposable | undefined> {
  if (members.length === 0 || (await activeFinisher(folder)) === process.pid) return undefined;

  const start = [...THIS_COMMAND, 'start', '--name', folder.name, ...members.map(({ name }) => name)];
  const shell = spawn('/bin/sh', ['-c', 'read -r done || exec "$@"', 'kubelab-finisher', ...start], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
    env: { ...process.env, KUBELAB_HOME: dirname(folder.path) },
  });
  for (const each of [shell, shell.stdin]) each.on('error', harmless('the next "up" starts the members too'));
  shell.unref();

  const processes = [
    { name: 'finisher', pid: shell.pid },
    { name: 'command', pid: process.pid },
  ];
  await recordPids(folder.path, processes, RECORD).catch(harmless('a reset has to work on a full disk'));
  return { [Symbol.dispose]: () => void shell.kill('SIGKILL') };
}

/** Waits until the members of an interrupted command are started. Call it before changing a lab. */
export async function awaitFinisher(folder: LabFolder, tell?: (line: string) => void): Promise<void> {
  const pid = await activeFinisher(folder);
  if (pid === undefined || pid === process.pid) return;

  tell?.(`Waiting for process ${pid}, which is starting the members that an interrupted command had stopped`);
  while ((await activeFinisher(folder)) === pid) await delay(POLL_MS);
}

/** Keeps an interrupted command's members from being started, because the lab is being removed. */
export async function endFinisher(folder: LabFolder): Promise<void> {
  if ((await activeFinisher(folder)) !== undefined) await endLeftovers(folder.path, undefined, RECORD);
}

/** Returns the pid of a finisher whose command has exited. */
async function activeFinisher({ path }: LabFolder): Promise<number | undefined> {
  const running = await recordedProcesses(path, RECORD);
  return running.has('command') ? undefined : running.get('finisher');
}
