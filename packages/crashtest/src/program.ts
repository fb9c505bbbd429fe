/**
 * Runs the user's commands, each in a process group, so that a kill also reaches the children of a script.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { attempt } from '@kubelab/component-base';
import { withoutColours } from '@kubelab/inspect/plain-text';

const OUTPUT_CHARACTERS_MAX = 4_000_000;
/**
 * How long to wait for the pipes to close after the program exits. A child process that has left the process
 * group may keep them open.
 */
const PIPES_MS = 200;

/**
 * A shell script that starts a watchdog and then runs the command. The watchdog kills the process group when
 * its pipe from kubelab closes, so no process is left behind even if kubelab itself is killed.
 */
const WITH_WATCHDOG = '( (read _ <&3; kill -s KILL 0) >/dev/null 2>&1 & ); exec "$@" 3<&-';

export class Program implements AsyncDisposable {
  /** The most recent output on stdout and stderr. */
  output = '';
  /** Set once the program has exited. `text` says how it exited, for example `exited with code 1`. */
  end: { readonly isSuccess: boolean; readonly text: string } | undefined;
  readonly ended: Promise<void>;
  /**
   * Keeps a reference to the watchdog's pipe so that it stays open. The watchdog takes a closed pipe to mean
   * that kubelab has exited.
   */
  readonly #child: ChildProcess;

  constructor(words: readonly string[], env: NodeJS.ProcessEnv) {
    const child = spawn('/bin/sh', ['-c', WITH_WATCHDOG, 'sh', ...words], {
      env,
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
    });
    this.#child = child;
    const streams = [child.stdout, child.stderr].filter((stream) => stream !== null);
    for (const stream of streams)
      stream.setEncoding('utf8').on('data', (text: string) => {
        this.output += text;
        if (this.output.length > 2 * OUTPUT_CHARACTERS_MAX)
          this.output = this.output.slice(-OUTPUT_CHARACTERS_MAX);
      });
    const closed = Promise.all(
      streams.map((stream) => new Promise((resolve) => stream.once('close', resolve))),
    );
    this.ended = new Promise<string | number>((resolve) => {
      child.once('error', ({ message }) => resolve(`could not start: ${message}`));
      child.once('exit', (code, signal) => resolve(code ?? `was killed by ${signal}`));
    }).then(async (how) => {
      await Promise.race([closed, new Promise((resolve) => setTimeout(resolve, PIPES_MS))]);
      this.end = { isSuccess: how === 0, text: typeof how === 'number' ? `exited with code ${how}` : how };
    });
  }

  static shell(command: string, env: NodeJS.ProcessEnv): Program {
    return new Program(['/bin/sh', '-c', command], env);
  }

  signal(name: 'SIGKILL' | 'SIGSTOP' | 'SIGCONT'): void {
    const { pid } = this.#child;
    if (pid !== undefined) attempt(() => process.kill(-pid, name));
  }

  lastLines(count: number): string {
    return withoutColours(this.output.slice(-4000)).trimEnd().split('\n').slice(-count).join('\n');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.signal('SIGKILL');
    await this.ended;
    for (const stream of this.#child.stdio) stream?.destroy();
  }
}
