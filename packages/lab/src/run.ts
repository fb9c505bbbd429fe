import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { PassThrough, type Readable } from 'node:stream';
import { convertProcessSignalToExitCode } from 'node:util';
import { harmless } from '@kubelab/component-base/errors';

/** How many elements of a command line an error message shows. */
const WORDS_SHOWN = 4;

export class CommandError extends Error {
  readonly code: number | null;
  readonly stderr: string;
  readonly isTimeout: boolean;
  constructor(words: readonly string[], code: number | null, stderr: string, isTimeout = false) {
    const shown = words.slice(0, WORDS_SHOWN).join(' ') + (words.length > WORDS_SHOWN ? ' …' : '');
    super(`${shown}: ${stderr.trim() || `exit ${code}`}`);
    this.name = 'CommandError';
    this.code = code;
    this.stderr = stderr;
    this.isTimeout = isTimeout;
  }
}

/**
 * The number of active `shieldChildren` calls. It is global, because a terminal signals the whole process
 * group.
 */
let shieldCount = 0;

/**
 * Protects child processes from Ctrl+C by starting them in their own process group, until the returned object
 * is disposed.
 *
 * Commands that clean up after an interrupt need this. For example, if `docker run` is interrupted, the
 * engine still creates the container, and the cleanup would miss it.
 */
export function shieldChildren(): Disposable {
  shieldCount++;
  return { [Symbol.dispose]: () => void shieldCount-- };
}

export function areChildrenShielded(): boolean {
  return shieldCount > 0;
}

/**
 * Returns the environment with messages in English, because kubelab reads those of other programs. The
 * character set stays, so that file names are not escaped.
 */
export function inEnglish(env: NodeJS.ProcessEnv = process.env): NodeJS.ProcessEnv {
  const { LC_ALL: all, ...rest } = env;
  return { ...rest, ...(all && { LC_CTYPE: all }), LC_MESSAGES: 'C' };
}

/**
 * Runs a program to completion and returns its stdout as text. Throws `CommandError` if it fails or exceeds
 * the timeout.
 */
export function run(words: readonly string[], input?: string, timeoutMs?: number): Promise<string> {
  const [command = '', ...args] = words;
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, {
      stdio: ['pipe', 'pipe', 'pipe'],
      detached: areChildrenShielded(),
      env: inEnglish(),
    });
    let isTimeout = false;
    const expire = () => {
      isTimeout = true;
      child.kill('SIGKILL');
    };
    const timer = timeoutMs === undefined ? undefined : setTimeout(expire, timeoutMs);
    let stdout = '';
    let stderr = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text));
    child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text));
    child.once('error', (error) => reject(new CommandError(words, null, error.message)));
    child.once('close', (code) => {
      clearTimeout(timer);
      if (code === 0) resolve(stdout);
      else reject(new CommandError(words, code, stderr, isTimeout));
    });
    child.stdin.on('error', harmless('the exit code reports a failure'));
    child.stdin.end(input);
  });
}

export const NOT_INSTALLED = /^spawn .* ENOENT$/;

/**
 * Returns a `catch` handler for `run` or `docker`. It turns a failure into undefined if the program's error
 * output matches a pattern, and rethrows all others. A silent failure is matched as "exit N".
 */
export function failingWith(...patterns: [RegExp, ...RegExp[]]): (error: unknown) => undefined {
  return (error) => {
    const failure = error instanceof Error ? (error.cause ?? error) : error;
    if (!(failure instanceof CommandError) || failure.isTimeout) throw error;
    const output = failure.stderr.trim() || `exit ${failure.code}`;
    if (!patterns.some((pattern) => pattern.test(output))) throw error;
  };
}

/**
 * Like `run`, but returns undefined on any failure. Say in a comment why that is safe, or use `failingWith`.
 */
export async function tryRun(words: readonly string[], input?: string): Promise<string | undefined> {
  try {
    return await run(words, input);
  } catch (error) {
    if (error instanceof CommandError) return undefined;
    throw error;
  }
}

/** Runs each command, ignoring "already exists" errors. */
export async function ensureAll(commands: readonly (readonly string[])[]): Promise<void> {
  for (const words of commands) {
    try {
      await run(words);
    } catch (error) {
      if (!(error instanceof CommandError) || !/File exists|already exists/.test(error.stderr)) throw error;
    }
  }
}

/** Runs a program on this terminal and returns its exit code. As in a shell, that is 128 + N for signal N. */
export async function runHere([command = '', ...args]: readonly string[]): Promise<number> {
  const child = spawn(command, args, { stdio: 'inherit' });
  await once(child, 'exit');
  return child.signalCode === null ? (child.exitCode ?? 1) : convertProcessSignalToExitCode(child.signalCode);
}

/**
 * Runs a program and returns its stdout and stderr as one stream. Destroying the stream kills the program.
 */
export function outputOf([command = '', ...args]: readonly string[]): Readable {
  const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'pipe'], env: inEnglish() });
  const output = new PassThrough();
  child.once('error', (error) => output.destroy(error));
  child.stdout.pipe(output, { end: false });
  // Discard the stderr of `tail`, because its own messages about the file are not part of the log.
  if (command === 'tail') child.stderr.resume();
  else child.stderr.pipe(output, { end: false });
  child.once('close', () => output.end());
  output.once('close', () => child.kill());
  return output;
}
