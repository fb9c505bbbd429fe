import { followCutFile } from './cut-off.ts';
import { type FlagSpecs, helpText, UsageError } from './flags.ts';
import { errorMessage } from './log.ts';
import { COMMON_FLAGS, type ComponentOptions, type PreparedMember, prepareMember } from './member.ts';

const STOP_TIMEOUT_MS = 30_000;

/**
 * Gives a member a process of its own: `--help`, signals and exit codes (0 asked to end, 1 fatal, 2 usage).
 * Crash-only: an unhandled rejection or a broken invariant is logged once and ends the process; starting again is the tested path.
 */
export async function runComponent<const S extends FlagSpecs>(
  member: ComponentOptions<S>,
  argv: readonly string[],
): Promise<void> {
  if (argv.includes('--help') || argv.includes('-h')) {
    const specs = { ...COMMON_FLAGS, ...member.flags };
    process.stdout.write(helpText(`kubelab ${member.name} [flags]`, member.summary, specs));
    return;
  }
  const fatal = (msg: string, err?: unknown): never => {
    log.error(msg, { err });
    process.exit(1);
  };
  let prepared: PreparedMember<S>;
  try {
    prepared = prepareMember(member, argv, { fatal });
  } catch (error) {
    exitForUsage(member.name, error);
  }
  const { flags, log, signal, env } = prepared.context;
  const stop = (): void => void prepared.stop().then(() => process.exit(0));
  signal.addEventListener('abort', () => setTimeout(() => process.exit(1), STOP_TIMEOUT_MS).unref());
  process.on('uncaughtException', (err) => fatal('uncaught exception', err));
  process.on('unhandledRejection', (err) => fatal('unhandled rejection', err));
  process.on('SIGTERM', stop);
  process.on('SIGINT', stop);
  followCutFile(env['KUBELAB_CUT_FILE'], log);
  try {
    await member.start({ ...prepared.context, stop });
  } catch (err) {
    if (signal.aborted) return;
    const wrong = wrongFlag(err, flags);
    if (wrong !== undefined) exitForUsage(member.name, wrong);
    log.error('start failed', { err });
    // People at a terminal get a sentence instead of a line of JSON.
    if (process.stderr.isTTY) process.stderr.write(`Error: ${errorMessage(err)}\n`);
    process.exit(1);
  }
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
