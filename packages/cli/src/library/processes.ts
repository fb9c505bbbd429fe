/**
 * Runs a lab's operations in a helper process (`serve.ts`), because the operations change `process.env` and
 * handle signals.
 *
 * This file and `index.ts` run in the user's own process, and must load quickly. The only other kubelab code
 * that they may import is therefore `user-folders.ts`, `lab-remover.ts`, `errors.ts` and `remove-tree.ts`.
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { resolve as resolvePath } from 'node:path';
import { createInterface } from 'node:readline';
import { setImmediate } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { harmless } from '@kubelab/component-base/errors';
import { LabRemover } from '../lab-remover.ts';
import type { Calls } from './serve.ts';

/** The path of the launcher script, which finds a suitable Node.js version. */
export const COMMAND = fileURLToPath(new URL('../../../../kubelab', import.meta.url));

const IDLE_MS = 10_000;

type Result<Name extends keyof Calls> = Awaited<ReturnType<Calls[Name]>>;

interface CallOptions {
  readonly onOutput?: ((line: string) => void) | undefined;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Runs the calls and commands of one lab, and has what it `owns` removed if this process ends without calling
 * `down`.
 */
export class LabRunner {
  readonly name: string;
  readonly home: string;
  readonly #remover: LabRemover | undefined;
  #idle: Helper | undefined;

  constructor(name: string, home: string, owns: 'lab and home' | 'lab' | 'nothing') {
    this.name = name;
    this.home = resolvePath(home);
    if (owns === 'nothing') return;
    this.#remover = new LabRemover({
      command: [COMMAND],
      names: [name],
      folder: owns === 'lab and home' ? this.home : undefined,
      env: this.env,
      // A test runner waits until every process has closed the test's output.
      stderr: 'ignore',
    });
  }

  get env(): NodeJS.ProcessEnv {
    // An IDE may run tests with a Node.js that is not in PATH, or that comes after an older one.
    return {
      PATH: '/usr/bin:/bin',
      ...process.env,
      KUBELAB_NODEJS: process.execPath,
      KUBELAB_HOME: this.home,
    };
  }

  /**
   * Runs a call in a helper process. Concurrent calls get separate helpers, because a lab's locks are held
   * per process.
   */
  async call<Name extends keyof Calls>(
    name: Name,
    argument?: Parameters<Calls[Name]>[0],
    { onOutput, signal }: CallOptions = {},
  ): Promise<Result<Name>> {
    signal?.throwIfAborted();
    const { env } = this;
    const helper =
      this.#idle?.canRunIn(env) === true ? this.#idle : new Helper(this.name, env, this.#remover);
    this.#idle = undefined;
    const abort = () => helper.kill();
    signal?.addEventListener('abort', abort);
    const result = await helper.call(name, argument, onOutput).finally(() => {
      signal?.removeEventListener('abort', abort);
      signal?.throwIfAborted();
    });
    if (name === 'down') {
      helper.end();
      this.#remover?.cancel();
    } else this.#idle = helper;
    return result as Result<Name>;
  }

  /** Runs a kubelab command on this lab and returns its stdout. */
  command(words: readonly string[]): Promise<string> {
    return new Promise((resolve, reject) => {
      const child = spawn(COMMAND, [...words.slice(0, 1), '--name', this.name, ...words.slice(1)], {
        env: this.env,
        stdio: ['ignore', 'pipe', 'pipe'],
      });
      let stdout = '';
      let stderr = '';
      child.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text));
      child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text));
      child.once('error', reject);
      child.once('close', (code) =>
        code === 0 ? resolve(stdout) : reject(failure(words[0], code, stderr, stdout)),
      );
    });
  }
}

/**
 * A helper process. It exits when a call fails, after it has been idle for a while, or with the importing
 * process.
 */
class Helper {
  readonly #child;
  readonly #lines;
  readonly #exitCode: Promise<number | null>;
  readonly #context: string;
  #stderr = '';
  #timer: NodeJS.Timeout | undefined;

  constructor(lab: string, env: NodeJS.ProcessEnv, remover: LabRemover | undefined) {
    // The removal must wait for a call that is still running, which could otherwise start the lab again.
    const child = spawn(COMMAND, ['serve-library', lab], {
      env,
      stdio: ['pipe', 'pipe', 'pipe', remover?.lifeline.writable === true ? remover.lifeline : 'ignore'],
    }) as ChildProcessWithoutNullStreams;
    this.#child = child;
    this.#context = contextOf(env);
    this.#lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
    this.#exitCode = new Promise((resolve) => child.once('close', resolve));
    child.stderr.setEncoding('utf8').on('data', (text: string) => (this.#stderr += text));
    child.on('error', (error) => (this.#stderr += error.message));
    child.stdin.on('error', harmless('the process has exited, and its output explains why'));
  }

  /**
   * Reports whether this helper process can be reused. It must still be running, and its environment and
   * working directory must match those of the calling process.
   */
  canRunIn(env: NodeJS.ProcessEnv): boolean {
    return this.#child.stdin.writable && this.#context === contextOf(env);
  }

  async call(name: string, argument: unknown, onOutput: CallOptions['onOutput']): Promise<unknown> {
    const { stdin, stdout, stderr } = this.#child;
    const handles = [this.#child, stdin as Socket, stdout as Socket, stderr as Socket];
    for (const handle of handles) handle.ref();
    clearTimeout(this.#timer);
    this.#stderr = '';
    let output = '';
    stdin.write(`${JSON.stringify([name, argument])}\n`);
    for (let line = await this.#lines.next(); line.done !== true; line = await this.#lines.next()) {
      const [text = '', reply] = line.value.split('\x1e');
      if (reply !== undefined) {
        // What the call wrote to stderr may not have been read yet.
        await setImmediate();
        if (this.#stderr.trim() !== '') process.emitWarning(`kubelab ${name}: ${this.#stderr.trim()}`);

        this.#timer = setTimeout(() => this.end(), IDLE_MS);
        // An idle helper must not keep the importing process alive.
        for (const handle of [...handles, this.#timer]) handle.unref();
        return (JSON.parse(reply) as { readonly result: unknown }).result;
      }
      output += `${text}\n`;
      onOutput?.(text);
    }
    throw failure(name, await this.#exitCode, this.#stderr, output);
  }

  end(): void {
    this.#child.stdin.end();
  }

  kill(): void {
    this.#child.kill('SIGKILL');
  }
}

function contextOf(env: NodeJS.ProcessEnv): string {
  return JSON.stringify([process.cwd(), env]);
}

function failure(name: string | undefined, code: number | null, stderr: string, stdout: string): Error {
  return new Error(`kubelab ${name}: ${stderr.trim() || stdout.trim() || `exit ${code}`}`);
}
