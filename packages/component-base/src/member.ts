import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { SharedStateError } from './assert.ts';
import type { Clock } from './clock.ts';
import { currentValues } from './earlier-settings.ts';
import { errorMessage } from './errors.ts';
import { envName, type Flags, type FlagSpecs, helpText, parseFlags, UsageError } from './flags.ts';
import { reportInternalError } from './internal-errors.ts';
import { createLogger, type LogFields, type Logger } from './log.ts';
import { Metrics } from './metrics.ts';
import { collectProcess } from './process-metrics.ts';
import type { Random } from './random.ts';
import { realClock } from './real-clock.ts';
import { realRandom } from './real-random.ts';
import { decodeText } from './text.ts';

/** The dependencies that a component gets from its process. */
export interface Surroundings {
  readonly log: Logger;
  readonly clock: Clock;
  readonly random: Random;
  readonly env: Readonly<Record<string, string | undefined>>;
  /**
   * Reports a fatal error, such as a lost lease, a failed fsync or a broken invariant. A component in its own
   * process exits immediately with code 1. In a shared process the call returns, so the caller must stop its
   * work.
   */
  readonly fatal: (msg: string, err?: unknown) => void;
}

/** The arguments of a member's `start`. */
export interface ComponentContext<S extends FlagSpecs> extends Surroundings {
  readonly flags: Flags<S>;
  /** The member's own registry, with the `process_*` metrics. */
  readonly metrics: Metrics;
  /** Aborted when the member stops. */
  readonly signal: AbortSignal;
  /** Registers a cleanup function. Cleanup functions run in reverse order of registration. */
  readonly onStop: (stop: () => Promise<void> | void) => void;
  /**
   * Registers a function that runs at the start of a graceful shutdown, while everything is still running.
   */
  readonly beforeStop: (prepare: () => Promise<void>) => void;
  /** Starts a graceful shutdown, as SIGTERM does. */
  readonly stop: () => void;
  /**
   * False if other components may share the process. The component must then not change the process priority
   * or V8's flags.
   */
  readonly hasOwnProcess: boolean;
}

/** Defines a component. Components keep no module-level state, so one process can run several. */
export interface ComponentOptions<S extends FlagSpecs> {
  /** Upstream's name: `kube-proxy`, `kubelet`, … */
  readonly name: string;
  readonly summary: string;
  readonly flags: S;
  /**
   * If true, an error that nothing catches is reported as an internal error, and the component keeps running.
   * Such an error comes from one connection, timer or background call. The component must then call `fatal`
   * when one of its main loops ends, and use `assertShared`.
   */
  readonly survivesErrors?: boolean;
  /**
   * Creates the component's logger. The default writes JSON lines to stderr, including debug lines at `--v=4`
   * and higher.
   */
  logger?(flags: Flags<S>): Logger;
  /** Parses the contents of the `--config` file. The default parses JSON with flag names as keys. */
  readonly readConfig?: (text: string, base?: ConfigFile) => ConfigFile;
  /** If true, `readConfig` is also called for each drop-in file in `--config-dir`, with the result so far. */
  readonly hasDropIns?: boolean;
  /**
   * A custom argument parser, for components such as etcd whose flag syntax differs from that of Kubernetes.
   * If it returns undefined, the default parser is used.
   */
  readArguments?(argv: readonly string[], env: Surroundings['env']): Promise<Arguments | undefined>;
  /** Resolves once the component is running. It keeps running until the signal is aborted. */
  start(context: ComponentContext<S>): Promise<void>;
}

/**
 * Either the arguments to start the component with, or a text to print instead of starting it, such as the
 * help.
 */
export type Arguments = { readonly argv: readonly string[]; readonly notices: readonly Notice[] } | string;

/** A message to log as soon as the logger exists. */
export interface Notice {
  readonly level: 'info' | 'warn';
  readonly msg: string;
  readonly fields: LogFields;
}

export interface RunningMember {
  /**
   * Runs the `beforeStop` functions, aborts the signal, and runs the `onStop` functions. A second call waits
   * for the first.
   */
  stop(): Promise<void>;
}

export interface ConfigFile {
  /** Values by flag name. */
  readonly values: Readonly<Record<string, unknown>>;
  /** The fields of an upstream configuration file that kubelab ignores. */
  readonly ignored: readonly string[];
  /** The key in the file for each flag name, if the two differ. */
  readonly keys?: Readonly<Record<string, string>>;
  /** The content of an upstream configuration file, into which drop-in files are merged. */
  readonly fields?: Readonly<Record<string, unknown>>;
  /** The content of a file that maps flag names to values. */
  readonly flagValues?: Readonly<Record<string, unknown>> | undefined;
}

/**
 * Matches the errors about one flag, and captures the invalid value, the flag's name and the reason. An
 * unknown flag has no reason.
 */
const FLAG_ERROR = /^(?:invalid argument (".*") for "|unknown flag: )?--([\w-]+)(?:(?:" flag)?: (.*))?$/s;

const COMMON_FLAGS = {
  v: { type: 'number', default: 2, description: 'the verbosity of the log; 4 and above include debug lines' },
  config: { type: 'string', description: 'a JSON file that maps flag names to values' },
} as const satisfies FlagSpecs;

/** Describes `--config` for a component that has `readConfig`. */
const YAML_CONFIG_FLAG = {
  type: 'string',
  description:
    "a YAML or JSON file in upstream's configuration format, or one that maps flag names to values",
} as const;

/**
 * Starts a component in this process. Rejects, leaving nothing running, if a flag is invalid or startup
 * fails. By default, a fatal error is logged and stops only this component.
 */
export async function startMember<const S extends FlagSpecs>(
  member: ComponentOptions<S>,
  argv: readonly string[],
  surroundings: Partial<Surroundings> = {},
): Promise<RunningMember> {
  const prepared = await prepareMember(member, argv, surroundings);
  if (typeof prepared === 'string')
    throw new UsageError(
      'cannot start the component: its arguments only print its help or version',
      prepared,
    );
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
  /** Runs the remaining `onStop` functions, but not the `beforeStop` functions. */
  readonly stopParts: (reason: unknown) => Promise<void>;
  /** Handles an uncaught exception or an unhandled rejection in the component's code. */
  readonly onUncaught: Surroundings['fatal'];
  /**
   * If the error is about a flag whose value came from the `--config` file, returns an error that names the
   * file and the key instead.
   */
  readonly blameFile: (error: unknown) => unknown;
}

/**
 * Parses the flags and builds the context for a component's `start`. Returns a string to print instead if the
 * arguments request one, as `--help` does.
 */
export async function prepareMember<S extends FlagSpecs>(
  member: ComponentOptions<S>,
  argv: readonly string[],
  given: Partial<Surroundings>,
): Promise<PreparedMember<S> | string> {
  const { clock = realClock, random = realRandom, env = process.env } = given;
  const asked = (await member.readArguments?.(argv, env)) ?? usualArguments(member, argv);
  if (typeof asked === 'string') return asked;
  const { flags, ignored, outdated, blameFile } = readFlags(member, asked.argv, env);
  const log =
    given.log ?? member.logger?.(flags) ?? createLogger(member.name, Number(flags.v) >= 4 ? 'debug' : 'info');
  for (const { level, msg, fields } of asked.notices) log[level](msg, fields);
  for (const [name, spec] of Object.entries(member.flags))
    for (const warning of spec.warnings?.([flags[name] ?? []].flat().map(String)) ?? []) log.warn(warning);
  for (const warning of outdated) log.warn(warning);
  if (ignored.length > 0) log.warn('ignoring unsupported configuration file fields', { fields: ignored });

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
      stopParts(new Error('shutdown requested')),
    ));
  const giveUp = (msg: string, err?: unknown): void => {
    log.error(msg, { err });
    stopped = stopParts(new Error(msg, { cause: err }));
  };
  const metrics = new Metrics();
  metrics.onScrape(collectProcess);
  const context: Required<ComponentContext<S>> = {
    flags,
    metrics,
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
  const onUncaught = (msg: string, err: unknown): void =>
    member.survivesErrors === true && !stopper.signal.aborted && !(err instanceof SharedStateError)
      ? reportInternalError(log, msg, err)
      : context.fatal(msg, err);
  return { context, stop, stopParts, onUncaught, blameFile };
}

function usualArguments<S extends FlagSpecs>(
  { name, summary, flags, readConfig }: ComponentOptions<S>,
  argv: readonly string[],
): Arguments {
  if (!argv.includes('--help') && !argv.includes('-h')) return { argv, notices: [] };
  const config = readConfig === undefined ? COMMON_FLAGS.config : YAML_CONFIG_FLAG;
  return helpText(`kubelab ${name} [flags]`, summary, { ...COMMON_FLAGS, config, ...flags });
}

function readFlags<S extends FlagSpecs>(
  { name, flags: own, readConfig = readJson, hasDropIns }: ComponentOptions<S>,
  argv: readonly string[],
  env: Surroundings['env'],
) {
  // A component that declares its own `config` flag reads that file itself, in upstream's configuration
  // format.
  const path = Object.hasOwn(own, 'config') ? undefined : argumentOf(argv, '--config');
  const folder = hasDropIns === true ? argumentOf(argv, '--config-dir') : undefined;
  const main = path === undefined ? { values: {}, ignored: [] } : readConfigFile(name, path, readConfig);
  const dropIns = folder ? dropInFiles(folder) : [];
  const {
    values: file,
    ignored,
    keys,
  } = dropIns.reduce<ConfigFile>(
    (base, dropIn) => readConfigFile(name, dropIn, (text) => readConfig(text, base)),
    main,
  );
  const envPrefix = `KUBELAB_${name.replaceAll('-', '_').toUpperCase()}`;
  const blameFile = (error: unknown): unknown => {
    const [, value, flag = '', why] = FLAG_ERROR.exec(errorMessage(error)) ?? [];
    const isOverridden =
      argv.some((arg) => arg.split('=')[0] === `--${flag}`) || env[envName(envPrefix, flag)] !== undefined;
    if (!Object.hasOwn(file, flag) || isOverridden) return error;
    const key = keys?.[flag] ?? flag;
    const problem = value === undefined ? `${key}: ${why}` : `invalid value ${value} for ${key}: ${why}`;
    return new UsageError(
      `${[path ?? [], ...dropIns].flat().join(' or ')}: ${why === undefined ? `unknown key "${key}"` : problem}`,
      'correct the file',
    );
  };
  const outdated: string[] = [];
  const translate = (flag: string, values: readonly string[]) =>
    currentValues(flag, values, (warning) => outdated.push(warning));
  try {
    const flags = parseFlags({ ...COMMON_FLAGS, ...own }, { argv, env, envPrefix, file, translate });
    return { flags, ignored, outdated, blameFile };
  } catch (error) {
    throw blameFile(error);
  }
}

function argumentOf(argv: readonly string[], flag: string): string | undefined {
  const at = argv.findIndex((arg) => arg.split('=')[0] === flag);
  return at < 0 ? undefined : (argv[at]?.split(/=(.*)/s)[1] ?? argv[at + 1]);
}

/** Lists the `.conf` files in a folder and its subfolders, sorted by name at each level. */
function dropInFiles(folder: string): string[] {
  return readdirSync(folder, { withFileTypes: true })
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap((entry) => {
      const path = join(folder, entry.name);
      if (entry.isDirectory()) return dropInFiles(path);
      return path.endsWith('.conf') ? path : [];
    });
}

function readConfigFile(component: string, path: string, read: (text: string) => ConfigFile): ConfigFile {
  try {
    return read(decodeText(readFileSync(path), 'it'));
  } catch (error) {
    throw new UsageError(
      `failed to load ${component} config file, path: ${path}, error: ${errorMessage(error)}`,
    );
  }
}

function readJson(text: string): ConfigFile {
  if (!text.trimStart().startsWith('{'))
    throw new Error('it must be a JSON object that maps flag names to values');
  return { values: JSON.parse(text) as ConfigFile['values'], ignored: [] };
}
