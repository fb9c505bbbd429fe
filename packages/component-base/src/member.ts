import { readFileSync } from 'node:fs';
import type { Clock } from './clock.ts';
import { errorMessage } from './errors.ts';
import { type Flags, type FlagSpecs, helpText, parseFlags, UsageError } from './flags.ts';
import { createLogger, type LogFields, type Logger } from './log.ts';
import type { Random } from './random.ts';
import { realClock } from './real-clock.ts';
import { realRandom } from './real-random.ts';
import { decodeText } from './text.ts';

/** What a member takes from the world around it. */
export interface Surroundings {
  readonly log: Logger;
  readonly clock: Clock;
  readonly random: Random;
  readonly env: Readonly<Record<string, string | undefined>>;
  /**
   * Gives the member up: lost lease, failed fsync, broken invariant. A member with a process of its own ends at once with exit code 1.
   * Elsewhere the call returns, so the caller must not go on with its work.
   */
  readonly fatal: (msg: string, err?: unknown) => void;
}

/** The arguments of a member's `start`. */
export interface ComponentContext<S extends FlagSpecs> extends Surroundings {
  readonly flags: Flags<S>;
  /** Aborted when the member stops. */
  readonly signal: AbortSignal;
  /** Registers something to stop; run in reverse order of registration. */
  readonly onStop: (stop: () => Promise<void> | void) => void;
  /** Registers what is to be done when the member is asked to stop, while everything still runs. */
  readonly beforeStop: (prepare: () => Promise<void>) => void;
  /** Begins an orderly stop, as SIGTERM does. */
  readonly stop: () => void;
  /** False if other members may share the process. Then its priority and V8's flags are not this member's to change. */
  readonly hasOwnProcess: boolean;
}

/** A member of a lab. It keeps no state in its modules, so one process can hold several. */
export interface ComponentOptions<S extends FlagSpecs> {
  /** Upstream's name: `kube-proxy`, `kubelet`, … */
  readonly name: string;
  readonly summary: string;
  readonly flags: S;
  /** The member's logger; default: JSON lines to stderr, with debug lines from `--v=4` on. */
  logger?(flags: Flags<S>): Logger;
  /** Reads the text of `--config`; default: JSON with the flags' names as keys. */
  readonly readConfig?: (text: string) => ConfigFile;
  /** For a member whose arguments follow other rules than Kubernetes' do, as etcd's. Undefined leaves them to the usual rules. */
  readArguments?(argv: readonly string[], env: Surroundings['env']): Promise<Arguments | undefined>;
  /** Resolves once the member runs; it goes on until the signal. */
  start(context: ComponentContext<S>): Promise<void>;
}

/** Either plain flags to start with, or a text to print instead, such as the help. */
export type Arguments = { readonly argv: readonly string[]; readonly notices: readonly Notice[] } | string;

/** Something to log as soon as there is a logger. */
export interface Notice {
  readonly level: 'info' | 'warn';
  readonly msg: string;
  readonly fields: LogFields;
}

export interface RunningMember {
  /** Runs the preparations, aborts the signal, and stops the parts in reverse order. A second call waits for the first. */
  stop(): Promise<void>;
}

export interface ConfigFile {
  /** Values by the names of flags. */
  readonly values: Readonly<Record<string, unknown>>;
  /** The fields of an upstream configuration that have no effect here. */
  readonly ignored: readonly string[];
}

const COMMON_FLAGS = {
  v: { type: 'number', default: 2, description: 'the verbosity of the log; 4 and above include debug lines' },
  config: { type: 'string', description: 'a JSON file that maps flag names to values' },
} as const satisfies FlagSpecs;

/**
 * Starts a member in this process. It rejects if a flag is wrong or the start fails, and then leaves nothing running. By default a fatal
 * error is logged and stops this member alone.
 */
export async function startMember<const S extends FlagSpecs>(
  member: ComponentOptions<S>,
  argv: readonly string[],
  surroundings: Partial<Surroundings> = {},
): Promise<RunningMember> {
  const prepared = await prepareMember(member, argv, surroundings);
  if (typeof prepared === 'string')
    throw new UsageError('these arguments only print help or version text', prepared);
  const { context, stop, stopParts } = prepared;
  try {
    await member.start(context);
    context.signal.throwIfAborted();
  } catch (error) {
    await stopParts(error);
    throw error;
  }
  return { stop };
}

export interface PreparedMember<S extends FlagSpecs> {
  readonly context: ComponentContext<S>;
  readonly stop: () => Promise<void>;
  /** Stops the parts that are registered and still run, without the preparations. */
  readonly stopParts: (reason: unknown) => Promise<void>;
}

/** Parses the flags and builds the context of a member's `start`, unless the arguments only ask for a text. */
export async function prepareMember<S extends FlagSpecs>(
  member: ComponentOptions<S>,
  argv: readonly string[],
  given: Partial<Surroundings>,
): Promise<PreparedMember<S> | string> {
  const { clock = realClock, random = realRandom, env = process.env } = given;
  const asked = (await member.readArguments?.(argv, env)) ?? usualArguments(member, argv);
  if (typeof asked === 'string') return asked;
  const { flags, ignored } = readFlags(member, asked.argv, env);
  const log =
    given.log ?? member.logger?.(flags) ?? createLogger(member.name, Number(flags.v) >= 4 ? 'debug' : 'info');
  for (const { level, msg, fields } of asked.notices) log[level](msg, fields);
  for (const [name, spec] of Object.entries(member.flags))
    for (const warning of spec.warnings?.((flags[name] ?? []) as readonly string[]) ?? []) log.warn(warning);
  if (ignored.length > 0) log.warn('fields of the configuration file have no effect', { fields: ignored });

  const stopper = new AbortController();
  const parts: (() => Promise<void> | void)[] = [];
  const preparations: (() => Promise<void>)[] = [];
  let partsStopped = Promise.resolve();
  let stopped: Promise<void> | undefined;

  const stopParts = (reason: unknown): Promise<void> => {
    stopper.abort(reason);
    partsStopped = partsStopped.then(async () => {
      for (let stopPart = parts.pop(); stopPart !== undefined; stopPart = parts.pop()) {
        try {
          await stopPart();
        } catch (err) {
          log.warn('stop failed', { err });
        }
      }
    });
    return partsStopped;
  };
  const stop = (): Promise<void> =>
    (stopped ??= Promise.allSettled(preparations.map((prepare) => prepare())).then(() =>
      stopParts(new Error('asked to stop')),
    ));
  const giveUp = (msg: string, err?: unknown): void => {
    log.error(msg, { err });
    stopped = stopParts(new Error(msg, { cause: err }));
  };
  const context: ComponentContext<S> = {
    flags,
    log,
    clock,
    random,
    env,
    fatal: given.fatal ?? giveUp,
    signal: stopper.signal,
    onStop: (stopPart) => void parts.push(stopPart),
    beforeStop: (prepare) => void preparations.push(prepare),
    stop: () => void stop(),
    hasOwnProcess: false,
  };
  return { context, stop, stopParts };
}

function usualArguments<S extends FlagSpecs>(
  { name, summary, flags }: ComponentOptions<S>,
  argv: readonly string[],
): Arguments {
  if (!argv.includes('--help') && !argv.includes('-h')) return { argv, notices: [] };
  return helpText(`kubelab ${name} [flags]`, summary, { ...COMMON_FLAGS, ...flags });
}

function readFlags<S extends FlagSpecs>(
  { name, flags: own, readConfig = readJson }: ComponentOptions<S>,
  argv: readonly string[],
  env: Surroundings['env'],
): { readonly flags: Flags<typeof COMMON_FLAGS & S>; readonly ignored: readonly string[] } {
  const configAt = argv.findIndex((arg) => arg === '--config' || arg.startsWith('--config='));
  const path = configAt < 0 ? undefined : (argv[configAt]?.split(/=(.*)/s)[1] ?? argv[configAt + 1]);
  // A member with a `config` flag of its own reads that file itself: upstream's component configuration.
  const { values: file, ignored } =
    path === undefined || Object.hasOwn(own, 'config')
      ? { values: {}, ignored: [] }
      : readConfigFile(path, readConfig);
  const envPrefix = `KUBELAB_${name.replaceAll('-', '_').toUpperCase()}`;
  return { flags: parseFlags({ ...COMMON_FLAGS, ...own }, { argv, env, envPrefix, file }), ignored };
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
    throw new Error('it must be a JSON object that maps flag names to values');
  return { values: JSON.parse(text) as ConfigFile['values'], ignored: [] };
}
