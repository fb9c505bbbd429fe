import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, openSync, readFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { eventually } from '@kubelab/component-base/testing';
import { findProgram } from '../../packages/lab/src/tools.ts';
import { execute, must, type Outcome, type RunOptions } from './lab.ts';
import { TestUser } from './user.ts';

/** Returns the reason why Docker Desktop cannot be simulated on this machine, or false. */
export async function desktopUnavailable(): Promise<string | false> {
  if (process.getuid?.() !== 0) return 'needs root for namespaces';
  if (!existsSync('/dev/fuse')) return 'the kernel has no FUSE';
  for (const program of ['dockerd', 'bindfs', 'setpriv', 'curl'])
    if ((await findProgram(program)) === undefined) return `${program} is not installed`;
  return false;
}

/**
 * A laptop with Docker Desktop, simulated with namespaces. The user has no root and no route to any
 * container. The engine shares only the home folder, and its published ports appear on the user's 127.0.0.1.
 * Neither side has a route to this machine's network.
 */
export class Desktop {
  readonly user = new TestUser();
  readonly #state = mkdtempSync(join(tmpdir(), 'kubelab-desktop-'));
  #laptop: ChildProcess | undefined;

  /** Starts the engine, and copies `image` into it from the engine of this machine. */
  async start(image: string): Promise<void> {
    const { home, uid } = this.user;
    const socket = `unix://${home}/.docker/run/docker.sock`;
    mkdirSync(join(home, '.docker/run'), { recursive: true });
    mkdirSync(join(this.#state, 'data'));
    await this.user.create();
    const log = join(this.#state, 'log');
    const output = openSync(log, 'a');
    const program = [process.execPath, join(import.meta.dirname, 'desktop-machine.ts')];
    const words = [
      '--pdeathsig',
      'TERM',
      'unshare',
      '--net',
      ...program,
      'laptop',
      home,
      `${uid}`,
      this.#state,
    ];
    this.#laptop = spawn('setpriv', words, { stdio: ['ignore', output, output] });
    const answers = async () => (await execute('docker', ['--host', socket, 'version'])).code === 0;
    await eventually('the engine answers', answers, 120_000, 500).catch((error: unknown) => {
      throw new Error(`the engine did not start:\n${readFileSync(log, 'utf8').slice(-2000)}`, {
        cause: error,
      });
    });
    const copy = 'docker save "$0" | docker --host "$1" load';
    must(copy, await execute('sh', ['-c', copy, image, socket], { timeoutMs: 600_000 }));
    await this.ok(
      `docker context create desktop-linux --docker 'host=${socket}' && docker context use desktop-linux`,
    );
  }

  /**
   * Returns the command that runs a shell command as the user, in the user's checkout and with none of this
   * process's environment.
   */
  command(line: string): [string, string[]] {
    const { home, uid, checkout } = this.user;
    const network = `--net=/proc/${this.#laptop?.pid}/ns/net`;
    const asUser = ['setpriv', `--reuid=${uid}`, `--regid=${uid}`, '--clear-groups'];
    const env = ['env', '-i', `--chdir=${checkout}`, `HOME=${home}`, `PATH=${process.env.PATH}`];
    return ['nsenter', [network, ...asUser, ...env, 'sh', '-c', line]];
  }

  run(line: string, options: RunOptions = {}): Promise<Outcome> {
    return execute(...this.command(line), { timeoutMs: 600_000, ...options });
  }

  async ok(line: string, options?: RunOptions): Promise<string> {
    return must(line, await this.run(line, options));
  }

  async remove(): Promise<void> {
    if (this.#laptop?.kill() === true) await once(this.#laptop, 'exit');
    await rm(this.#state, { recursive: true, force: true });
    await this.user.remove();
  }
}
