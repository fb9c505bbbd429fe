import { writeFileSync } from 'node:fs';
import { flushCompileCache } from 'node:module';
import { setImmediate } from 'node:timers/promises';
import { isInternalError } from './assert.ts';
import { followCutFile } from './cut-off.ts';
import { attempt, errorMessage, harmless } from './errors.ts';
import { type FlagSpecs, UsageError } from './flags.ts';
import { inGoWording } from './go-wording.ts';
import { messageWithCause } from './log.ts';
import { type ComponentOptions, prepareMember } from './member.ts';
import { freeCompilationsEarly, isTuned, optimizeLater, trimWhenIdle } from './tuning.ts';

const STOP_TIMEOUT_MS = 30_000;

/**
 * Runs a component in its own process, and handles `--help` and signals. The exit code is 0 after a requested
 * shutdown, 1 after a fatal error and 2 after a usage error.
 *
 * On an error that nothing catches, the process logs the error once and exits, unless the component sets
 * `survivesErrors`. Components are designed to recover by restarting.
 */
export async function runComponent<const S extends FlagSpecs>(
  member: ComponentOptions<S>,
  argv: readonly string[],
): Promise<void> {
  // Node.js prints its warnings through these streams, and a full disk or a closed pipe must not stop a
  // component.
  for (const stream of [process.stdout, process.stderr])
    stream.on('error', harmless('only the output is lost'));

  const fatal = (msg: string, err?: unknown): never => {
    log.error(msg, { err });
    process.exit(1);
  };
  const prepared = await prepareMember(member, argv, { fatal }).catch((error: unknown) =>
    exitWithLine(member.name, error, error instanceof UsageError ? 2 : 1),
  );
  if (typeof prepared === 'string') return void process.stdout.write(prepared);
  const { flags, log, signal, env } = prepared.context;
  const stop = (): void => void prepared.stop().then(() => process.exit(0));
  signal.addEventListener('abort', () => setTimeout(() => process.exit(1), STOP_TIMEOUT_MS).unref());
  process.on('uncaughtException', (err) => prepared.onUncaught('uncaught exception', err));
  process.on('unhandledRejection', (err) => prepared.onUncaught('unhandled rejection', err));
  process.on('SIGTERM', stop);
  process.on('SIGINT', stop);
  nameProcess(env['KUBELAB_PROCESS_NAME'] ?? member.name);
  followCutFile(env['KUBELAB_CUT_FILE'], log);
  if (isTuned) {
    optimizeLater();
    trimWhenIdle();
  }
  try {
    await member.start({ ...prepared.context, stop, hasOwnProcess: true });
    // Let the imports that `start` has begun finish first, such as that of a client's transport.
    await setImmediate();
    // Write the compile cache to disk now, so that other instances of this component can use it. Otherwise
    // Node would write it only on a clean exit.
    flushCompileCache();
    // Change this V8 flag only after startup, because V8 ignores cached code that was compiled with different
    // flags.
    if (isTuned) freeCompilationsEarly();
  } catch (err) {
    if (signal.aborted) return;
    const wrong = wrongFlag(err, flags);
    if (wrong !== undefined) exitWithLine(member.name, prepared.blameFile(wrong), 2);
    log.error('start failed', {
      err: err instanceof Error && !isInternalError(err) ? messageWithCause(err) : err,
    });
    // On a terminal, print a plain message instead of JSON.
    if (process.stderr.isTTY) process.stderr.write(`Error: ${errorMessage(err)}\n`);
    process.exit(1);
  }
}

/**
 * Returns the usage error to report if a flag's value caused this startup failure. That is the case if the
 * error message starts with a flag name, or if a file named by a flag could not be opened.
 */
function wrongFlag(error: unknown, flags: Readonly<Record<string, unknown>>): Error | undefined {
  if (!(error instanceof Error)) return undefined;
  if (error instanceof UsageError || /^--[a-z]/.test(error.message)) return error;
  const { path, syscall } = error as NodeJS.ErrnoException;
  if (path === undefined || syscall !== 'open') return undefined;
  const name = Object.keys(flags).find((one) => [flags[one]].flat().includes(path));
  return name === undefined ? undefined : new UsageError(`--${name}: ${error.message}`);
}

/** Formats a usage error as one line. */
export function usageLine(name: string, error: unknown): string {
  const hint =
    error instanceof UsageError && error.hint !== undefined ? error.hint : `see 'kubelab ${name} --help'`;
  return `Error: ${inGoWording(errorMessage(error))
    .trim()
    .replaceAll(/\s*\n\s*/g, ' ')} (${hint})\n`;
}

function exitWithLine(name: string, error: unknown, code: number): never {
  process.stderr.write(usageLine(name, error));
  process.exit(code);
}

/**
 * Sets the name that `ps -C`, `pgrep` and `ss` use, which is otherwise "node-MainThread". `process.title`
 * would erase the flags.
 */
function nameProcess(name: string): void {
  // The component works without its name.
  attempt(() => writeFileSync('/proc/self/comm', name));
}
