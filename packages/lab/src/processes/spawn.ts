import { type ChildProcess, spawn as spawnChild } from 'node:child_process';
import { closeSync, openSync, readdirSync, readFileSync } from 'node:fs';
import { attempt, expecting, harmless } from '@kubelab/component-base';
import { hasCode } from '../files.ts';
import { inEnglish } from '../run.ts';
import { setFrozen, thawAll } from './cgroups.ts';
import { recordPids } from './leftovers.ts';
import type { ProcessSpec, RunningProcess } from './process-manager.ts';

/**
 * Starts a process, by default in its own process group so that signals also reach its children. If the
 * command cannot be started, `ended` resolves with the reason. `onMessage` opens an IPC channel, which
 * requires a Node.js process.
 */
export function spawnProcess(
  _name: string,
  spec: ProcessSpec,
  onMessage?: (message: unknown) => void,
): RunningProcess & { send(message: object): void } {
  const log = spec.logFile === undefined ? 'inherit' : openLog(spec.logFile);
  const child = spawnChild(spec.command, spec.args, {
    argv0: spec.argv0,
    detached: spec.sharesGroup !== true,
    stdio: ['ignore', log, log, ...(onMessage === undefined ? [] : ['ipc' as const])],
    env: { ...inEnglish(), ...spec.env },
  });
  if (typeof log === 'number') closeSync(log);
  if (onMessage !== undefined) child.on('message', onMessage);
  const ended = new Promise<string>((resolve) => {
    child.once('error', (error) => resolve(error.message));
    child.once('exit', (code, signal) => resolve(signal ?? `exit ${code}`));
  });
  const { pid } = child;
  const target = pid === undefined || spec.sharesGroup === true ? pid : -pid;
  const send = (signal: NodeJS.Signals) => sendSignal(target, signal);
  // Kill what is left of the group. A node's kubelet would otherwise outlive a node that was killed by its
  // PID. This is best effort, because macOS returns EPERM for a group that has only zombies.
  if (spec.sharesGroup !== true) child.once('exit', () => attempt(() => send('SIGKILL')));
  const { cgroup } = spec;
  const freeze = (signal: 'SIGSTOP' | 'SIGCONT') => {
    if (cgroup === undefined) send(signal);
    else if (!setFrozen(cgroup, signal === 'SIGSTOP') && pid !== undefined) signalDescendants(pid, signal);
  };
  return {
    pid: pid ?? 0,
    ended,
    // Ignore send errors. Sending can only fail if the process has exited, and the `ended` promise already
    // reports that.
    send: (message) => void (child.connected && child.send(message, () => undefined)),
    signal(signal) {
      send(signal);
      // With cgroup v1, a frozen process does not die until it is thawed.
      if (signal === 'SIGKILL' && cgroup !== undefined) thawAll(cgroup);
    },
    pause: () => freeze('SIGSTOP'),
    resume: () => freeze('SIGCONT'),
  };
}

/**
 * Signals all descendants of a process. On a node without a cgroup, this is how the pods are reached, because
 * they have their own process groups.
 */
function signalDescendants(pid: number, signal: NodeJS.Signals): void {
  // Ignore read errors, because a process may exit at any time.
  const children = (attempt(() => readdirSync(`/proc/${pid}/task`)) ?? []).flatMap(
    (thread) =>
      // A thread may exit too.
      attempt(() => readFileSync(`/proc/${pid}/task/${thread}/children`, 'utf8'))?.match(/\d+/g) ?? [],
  );
  for (const child of children.map(Number)) {
    sendSignal(child, signal);
    signalDescendants(child, signal);
  }
}

/**
 * Opens the log file for appending. If the disk is full or the folder is gone, the member runs without a log.
 */
function openLog(path: string): number | 'ignore' {
  try {
    return openSync(path, 'a', 0o600);
  } catch (error) {
    if (hasCode(error, 'ENOSPC', 'EDQUOT', 'ENOENT')) return 'ignore';
    throw error;
  }
}

function sendSignal(target: number | undefined, signal: NodeJS.Signals): void {
  if (target === undefined) return;
  try {
    process.kill(target, signal);
  } catch (error) {
    // ESRCH means that the process has already ended, so no signal is needed.
    if (!hasCode(error, 'ESRCH')) throw error;
  }
}

/** Starts a process that outlives this one and its terminal. */
export function spawnDetached(
  { command, args }: Pick<ProcessSpec, 'command' | 'args'>,
  logFile: string,
): ChildProcess {
  const log = openSync(logFile, 'a', 0o600);
  const child = spawnChild(command, args, { detached: true, stdio: ['ignore', log, log], env: inEnglish() });
  child.unref();
  return child;
}

/**
 * Like `spawnDetached`, but lists the process in `file` of the lab's folder, so that later commands find it.
 * The command runs only once it is listed, so it cannot be lost if this process is killed in between.
 */
export async function spawnRecorded(
  name: string,
  { command, args }: Pick<ProcessSpec, 'command' | 'args'>,
  folder: { readonly path: string; log(name: string): string },
  file: string,
): Promise<ChildProcess> {
  const log = openSync(folder.log(name), 'a', 0o600);
  const words = ['-c', 'read -r go && exec "$@" </dev/null', name, command, ...args];
  const child = spawnChild('/bin/sh', words, { detached: true, stdio: ['pipe', log, log], env: inEnglish() });
  closeSync(log);
  child.unref();
  const gate = child.stdin?.on('error', harmless('the caller notices that the process has exited'));

  try {
    await recordPids(folder.path, [{ name, pid: child.pid }], file).catch(expecting('ENOSPC', 'EDQUOT'));
    gate?.write('\n');
  } finally {
    gate?.end();
  }
  return child;
}
