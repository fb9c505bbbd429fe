import { readFileSync } from 'node:fs';
import type { Clock } from './clock.ts';
import { followCutFile } from './cut-off.ts';
import { type Flags, type FlagSpecs, helpText, parseFlags, UsageError } from './flags.ts';
import { createLogger, errorMessage, type Logger } from './log.ts';
import type { Random } from './random.ts';
import { decodeText } from './text.ts';
import { realClock } from './real-clock.ts';
import { realRandom } from './real-random.ts';

/** The arguments of a component's `start`. */
export interface ComponentContext<S extends FlagSpecs> {
  readonly flags: Flags<S>;
  readonly log: Logger;
  readonly clock: Clock;
  readonly random: Random;
  /** Aborted when the process is asked to end (SIGTERM, SIGINT). */
  readonly signal: AbortSignal;
  /** Registers something to stop; run in reverse order of registration. */
  readonly onStop: (stop: () => Promise<void> | void) => void;
  /** Registers what is to be done when the process is asked to end, while everything still runs. */
  readonly beforeStop: (prepare: () => Promise<void>) => void;
  /** Gives the process up at once with exit code 1: lost lease, failed fsync, broken invariant. */
  readonly fatal: (msg: string, err?: unknown) => never;
}

export interface ComponentOptions<S extends FlagSpecs> {
  /** Upstream's name: `kube-proxy`, `kubelet`, … */
  readonly name: string;
  readonly summary: string;
  readonly flags: S;
  /** The process's logger; default: JSON lines to stderr, with debug lines from `--v=4` on. */
  logger?(flags: Flags<S>): Logger;
  /** Reads the text of `--config`; default: JSON with the flags' names as keys. */
  readonly readConfig?: (text: string) => ConfigFile;
  /** Resolves once the component runs; it goes on until the signal. */
  start(context: ComponentContext<S>): Promise<void>;
}

export interface ConfigFile {
  /** Values by the names of flags. */
  readonly values: Readonly<Record<string, unknown>>;
  /** The fields of an upstream configuration that have no effect here. */
  readonly ignored: readonly string[];
}

const COMMON = {
  v: { type: 'number', default: 2, description: 'log verbosity: 4 and above log debug lines' },
  config: { type: 'string', description: 'file with the same keys as the flags' },
} as const satisfies FlagSpecs;

const STOP_TIMEOUT_MS = 30_000;

/**
 * Runs one process: flags, logs, signals, ordered stop. Exit codes: 0 asked to end, 1 fatal, 2 usage.
 * Crash-only: an unhandled rejection or a broken invariant is logged once and ends the process; starting again is the tested path.
 */
export async function runComponent<const S extends FlagSpecs>(
  options: ComponentOptions<S>,
  argv: readonly string[],
): Promise<void> {
  const specs = { ...COMMON, ...options.flags };
  const usage = `kubelab ${options.name} [flags]`;
  if (argv.includes('--help') || argv.includes('-h')) {
    process.stdout.write(helpText(usage, options.summary, specs));
    return;
  }
  const { flags, ignored } = readFlagsOrExit(specs, options, argv);
  const log = options.logger?.(flags) ?? createLogger(options.name, Number(flags.v) >= 4 ? 'debug' : 'info');
  if (ignored.length > 0) log.warn('fields of the configuration file have no effect', { fields: ignored });
  const stopper = new AbortController();
  const stops: (() => Promise<void> | void)[] = [];
  const preparations: (() => Promise<void>)[] = [];
  const fatal = (msg: string, err?: unknown): never => {
    log.error(msg, { err });
    process.exit(1);
  };
  process.on('uncaughtException', (err) => fatal('uncaught exception', err));
  process.on('unhandledRejection', (err) => fatal('unhandled rejection', err));
  // A second signal while it is stopping changes nothing.
  let isStopping = false;
  const stop = () => {
    if (isStopping) return;
    isStopping = true;
    void Promise.allSettled(preparations.map((prepare) => prepare()))
      .then(() => stopAll(stopper, stops, log))
      .then(() => process.exit(0));
  };
  process.on('SIGTERM', stop);
  process.on('SIGINT', stop);
  followCutFile(process.env.KUBELAB_CUT_FILE, log);
  try {
    await options.start({
      flags,
      log,
      clock: realClock,
      random: realRandom,
      signal: stopper.signal,
      onStop: (fn) => void stops.push(fn),
      beforeStop: (fn) => void preparations.push(fn),
      fatal,
    });
  } catch (err) {
    if (stopper.signal.aborted) return;
    const wrong = wrongFlag(err, flags);
    if (wrong !== undefined) exitForUsage(options.name, wrong);
    log.error('start failed', { err });
    // People at a terminal get a sentence instead of a line of JSON.
    if (process.stderr.isTTY) process.stderr.write(`Error: ${errorMessage(err)}\n`);
    process.exit(1);
  }
}

function readFlagsOrExit<S extends FlagSpecs>(
  specs: S,
  {
    name,
    flags: own,
    readConfig = readJson,
  }: Pick<ComponentOptions<FlagSpecs>, 'name' | 'flags' | 'readConfig'>,
  argv: readonly string[],
): { readonly flags: Flags<S>; readonly ignored: readonly string[] } {
  // A component with a `config` flag of its own reads that file itself: upstream's component configuration.
  const isOurs = !Object.hasOwn(own, 'config');
  try {
    const configAt = argv.findIndex((arg) => arg === '--config' || arg.startsWith('--config='));
    const path = configAt < 0 ? undefined : (argv[configAt]?.split(/=(.*)/s)[1] ?? argv[configAt + 1]);
    const { values: file, ignored } =
      path === undefined || !isOurs ? { values: {}, ignored: [] } : readConfigFile(path, readConfig);
    const envPrefix = `KUBELAB_${name.replaceAll('-', '_').toUpperCase()}`;
    return { flags: parseFlags(specs, { argv, env: process.env, envPrefix, file }), ignored };
  } catch (error) {
    return exitForUsage(name, error);
  }
}

function readConfigFile(path: string, read: (text: string) => ConfigFile): ConfigFile {
  try {
    return read(decodeText(readFileSync(path), 'it'));
  } catch (error) {
    throw new UsageError(`--config ${path}: ${errorMessage(error)}`);
  }
}

function readJson(text: string): ConfigFile {
  if (!text.trimStart().startsWith('{'))
    throw new Error('it must be a JSON object with the names of flags as keys');
  return { values: JSON.parse(text) as ConfigFile['values'], ignored: [] };
}

/** Some values only turn out to be wrong during the start: the error begins with the flag's name, or concerns the file that it names. */
function wrongFlag(error: unknown, flags: Readonly<Record<string, unknown>>): Error | undefined {
  if (!(error instanceof Error)) return undefined;
  if (error instanceof UsageError || /^--[a-z]/.test(error.message)) return error;
  const { path, syscall } = error as NodeJS.ErrnoException;
  if (path === undefined || syscall !== 'open') return undefined;
  const name = Object.keys(flags).find((one) => [flags[one]].flat().includes(path));
  return name === undefined ? undefined : new UsageError(`--${name}: ${error.message}`);
}

/** The line that tells what is wrong with the arguments of a process. */
export function usageLine(name: string, error: unknown): string {
  const hint =
    error instanceof UsageError && error.hint !== undefined ? error.hint : `see 'kubelab ${name} --help'`;
  return `Error: ${errorMessage(error)
    .trim()
    .replaceAll(/\s*\n\s*/g, ' ')} (${hint})\n`;
}

function exitForUsage(name: string, error: unknown): never {
  process.stderr.write(usageLine(name, error));
  process.exit(2);
}

async function stopAll(
  stopper: AbortController,
  stops: readonly (() => Promise<void> | void)[],
  log: Logger,
): Promise<void> {
  setTimeout(() => process.exit(1), STOP_TIMEOUT_MS).unref();
  stopper.abort(new Error('asked to stop'));
  for (const stop of stops.toReversed()) {
    try {
      await stop();
    } catch (err) {
      log.warn('stop failed', { err });
    }
  }
}
