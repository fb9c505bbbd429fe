/**
 * If a command is interrupted after it has temporarily stopped some members, the "finisher" starts them
 * again. SIGKILL cannot be caught, so the finisher is a separate shell process instead of a signal handler.
 * It reads from a pipe, which the kernel closes when the command exits, and then runs `kubelab start`.
 * Invariants
 *   FINISH-1  members that a command stops temporarily are started again, even if it is interrupted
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

/** Spawns a finisher that starts `members` when this process exits. Dispose the result to cancel it. */
export async function startIfInterrupted(
  folder: LabFolder,
  members: readonly MemberPlan[],
  command: 'start' | 'restart' = 'start',
): Promise<Disposable | undefined> {
  if (members.length === 0 || (await activeFinisher(folder)) === process.pid) return undefined;

  const start = [...THIS_COMMAND, command, '--name', folder.name, ...members.map(({ name }) => name)];
  const shell = spawn('/bin/sh', ['-c', 'read -r done || exec "$@"', 'kubelab-finisher', ...start], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
    // Compose's tool container finds the finisher by the second variable, and waits for it.
    env: { ...process.env, KUBELAB_HOME: dirname(folder.path), KUBELAB_FINISHER: '1' },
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

/** Waits for the finisher of an interrupted command, if there is one. Call it before changing a lab. */
export async function awaitFinisher(folder: LabFolder, tell?: (line: string) => void): Promise<void> {
  const pid = await activeFinisher(folder);
  if (pid === undefined || pid === process.pid) return;

  tell?.(`Waiting for the lab to recover from an interrupted command (process ${pid})`);
  while ((await activeFinisher(folder)) === pid) await delay(POLL_MS);
}

/** Stops an active finisher, so that it does not start the members of a lab that is being removed. */
export async function endFinisher(folder: LabFolder): Promise<void> {
  if ((await activeFinisher(folder)) !== undefined) await endLeftovers(folder.path, undefined, RECORD);
}

/** Returns the pid of a finisher whose command has exited. */
async function activeFinisher({ path }: LabFolder): Promise<number | undefined> {
  const running = await recordedProcesses(path, RECORD);
  return running.has('command') ? undefined : running.get('finisher');
}
