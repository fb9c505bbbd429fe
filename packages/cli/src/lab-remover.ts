/** Removes temporary labs when their owner ends. */
import { spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { harmless } from '@kubelab/component-base/errors';

/**
 * Waits on file descriptor 3. A line cancels the removal, and the end of the input starts it. The script
 * waits in the background, so that killing the owner's whole process tree does not reach it. It ignores the
 * signals with which a CI system or a logout ends all of a user's processes.
 */
const SCRIPT = `folder=$1 names=$2 failed=; shift 2
trap '' HUP TERM
{
  read -r _ <&3 && exit
  for name in $names; do "$@" down "--name=$name" >/dev/null || failed=1; done
  [ -z "$failed" ] && [ -n "$folder" ] && find "$folder" -xdev -delete
} &`;

export interface RemoverOptions {
  /** The words that run kubelab. */
  readonly command: readonly string[];
  readonly names: readonly string[];
  /** A folder to delete after the labs. */
  readonly folder: string | undefined;
  readonly env: NodeJS.ProcessEnv;
  readonly stderr: 'inherit' | 'ignore';
}

/** A process that removes labs once this one has ended, even if it was killed. */
export class LabRemover {
  /** The removal also waits for each child process that is given this socket. */
  readonly lifeline: Socket;
  readonly #closed: Promise<unknown>;

  constructor({ command, names, folder = '', env, stderr }: RemoverOptions) {
    const child = spawn('/bin/sh', ['-c', SCRIPT, 'sh', folder, names.join(' '), ...command], {
      // The owner's working directory may be deleted before the labs are.
      cwd: '/',
      env,
      detached: true,
      stdio: ['ignore', 'ignore', stderr, 'pipe'],
    });
    this.lifeline = child.stdio[3] as Socket;
    this.lifeline.on('error', harmless('the script has already ended')).unref();
    this.#closed = new Promise((resolve) => this.lifeline.once('close', resolve));
  }

  /** Ends the process without removing anything. */
  cancel(): void {
    this.lifeline.end('\n');
  }

  async removeNow(): Promise<void> {
    this.lifeline.ref().resume().end();
    await this.#closed;
  }
}
