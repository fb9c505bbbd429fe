/** The lab of a crash test. It has a home of its own, so the user's labs are never involved. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { Cluster } from '@kubelab/crashtest';
import { LabFolder, openFolder } from '@kubelab/lab';
import { resetLab, SaveFolder } from '@kubelab/lab/saves';
import { THIS_COMMAND } from '../this-command.ts';

const SAVE = 'after-setup';
const RESET_MS = 180_000;
/** Removes the lab and its folder when stdin closes, which also happens if this process is killed. */
const REMOVE = 'read _; folder=$1; shift; "$@" >/dev/null && rm -rf "$folder"';

export class ScratchLab implements AsyncDisposable {
  /** A temporary folder, which is removed with the lab. */
  readonly folder: string;
  readonly env: NodeJS.ProcessEnv;
  readonly #lab: LabFolder;
  readonly #remover;
  #exists = false;

  static async open(name: string): Promise<ScratchLab> {
    // The name is validated before there is anything to remove.
    const { name: valid } = new LabFolder(name);
    return new ScratchLab(valid, await mkdtemp(join(tmpdir(), 'kubelab-crashtest-')));
  }

  private constructor(name: string, folder: string) {
    this.folder = folder;
    this.env = { ...process.env, KUBELAB_HOME: join(folder, 'labs') };
    this.#lab = new LabFolder(name, join(folder, 'labs'));
    this.#remover = spawn(
      '/bin/sh',
      ['-c', REMOVE, 'sh', folder, ...THIS_COMMAND, 'down', `--name=${name}`],
      {
        env: { ...this.env, KUBECONFIG: join(folder, 'none') },
        detached: true,
        stdio: ['pipe', 'ignore', 'inherit'],
      },
    );
  }

  /** The lab as `up` creates it with these flags. Without `canReset` it is recreated for each run. */
  cluster(upFlags: readonly string[], canReset: boolean): Cluster {
    const reset = async () => {
      const save = await new SaveFolder(this.#lab.images).read(SAVE);
      await resetLab(await openFolder(this.#lab), save, {
        restartsPods: false,
        waitMs: RESET_MS,
        tell: () => undefined,
      });
    };
    return {
      create: async () => {
        if (this.#exists) await this.#kubelab('down');
        this.#exists = true;
        await this.#kubelab('up', ...upFlags);
        return this.#lab.kubeconfig;
      },
      saves: canReset ? { save: () => this.#kubelab('save', SAVE), reset } : undefined,
    };
  }

  record(file: string): Promise<void> {
    return this.#kubelab('record', file);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#remover.stdin.end();
    if (this.#remover.exitCode === null && this.#remover.signalCode === null)
      await once(this.#remover, 'exit');
  }

  /** The command is detached from the terminal, so that Ctrl+C does not leave a lab half started. */
  async #kubelab(verb: string, ...words: string[]): Promise<void> {
    const [node = '', ...args] = THIS_COMMAND;
    const child = spawn(node, [...args, verb, `--name=${this.#lab.name}`, ...words], {
      env: { ...this.env, KUBECONFIG: join(this.folder, 'none') },
      detached: true,
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    const [errors] = await Promise.all([text(child.stderr), once(child, 'exit')]);
    if (child.exitCode !== 0) throw new Error(`"${verb}" failed: ${errors.trim().replace(/^Error: /, '')}`);
  }
}
