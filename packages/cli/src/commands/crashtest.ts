import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { access, constants, mkdir, open } from 'node:fs/promises';
import { dirname } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { convertProcessSignalToExitCode } from 'node:util';
import { errorMessage, type Flags, UsageError } from '@kubelab/component-base';
import { shellQuote } from '@kubelab/component-base/shell-quote';
import { decodeText, readText } from '@kubelab/component-base/text';
import {
  compileInvariant,
  junitXml,
  parseReplay,
  type Replay,
  type Report,
  reportJson,
  reportText,
  type Shard,
} from '@kubelab/crashtest';
import { DRIVER_NAMES, readParts } from '@kubelab/lab/plan';
import { findProgram, isProgram } from '@kubelab/lab/processes';
import { invalidValue } from '../core/flag-values.ts';
import { writeFinding, writeSummary } from '../crashtest/report-folder.ts';
import { runCrashtest } from '../crashtest/run.ts';
import { warn } from '../terminal.ts';
import { programFor } from '../up/choose-parts.ts';
import { UP_FLAGS } from '../up/flags.ts';
import { writeUserFile } from '../write-user-file.ts';
import { COMMON, defineCommand, toggle } from '../command.ts';

const ATTEMPTS = 5;
const COUNTS_MAX = { jobs: 32, attempts: 1000 };

const flags = {
  manifests: {
    type: 'list',
    default: [],
    keepsCommas: true,
    description:
      "the operator's install files: a file, a folder, a kustomization, or - for standard input; may be repeated",
  },
  deployment: {
    type: 'string',
    description: 'which NAME or NAME/CONTAINER of the manifests is the operator, if there are several',
  },
  'host-network': {
    type: 'boolean',
    description:
      "with --manifests, run the operator in this machine's network (default: only if pods run programs)",
  },
  setup: {
    type: 'string',
    description: 'a shell command that runs once before the operator starts, such as installing CRDs',
  },
  workload: {
    type: 'string',
    description: 'a shell command that creates, changes and deletes objects in each run',
  },
  check: { type: 'string', description: 'a shell command that must succeed once the cluster has settled' },
  invariant: {
    type: 'list',
    default: [],
    keepsCommas: true,
    description:
      'a CEL expression that must hold after every change, such as "size(objects.Pod) <= 3"; may be repeated',
  },
  loops: toggle('only check that the operator stops writing after the workload, without injecting faults'),
  budget: {
    type: 'duration',
    description: 'stop after this time, such as 10m; the trials most likely to find a bug run first',
  },
  shard: { type: 'string', description: 'run one part of the plan, such as 2/4, to split it across CI jobs' },
  jobs: { type: 'number', default: 1, description: 'how many labs run trials in parallel' },
  accepted: {
    type: 'string',
    description: "a file of known findings that do not fail the test; append a finding's accept.txt to it",
  },
  ignore: {
    type: 'list',
    default: [],
    description:
      'a kind or field not to compare: ConfigMap, status.lastSeen or Database:status.lastSeen; may be repeated',
  },
  settle: {
    type: 'duration',
    description: 'how long the operator gets to recover before a difference counts (default 10s to 65s)',
  },
  timeout: {
    type: 'duration',
    default: 300_000,
    description: "the limit for the setup, the operator's start, the workload and the check",
  },
  report: {
    type: 'string',
    description: "a folder for each finding's diff, logs, recording and replay file",
  },
  replay: {
    type: 'string',
    description: 'run one finding again from its replay.json; other arguments override those in the file',
  },
  attempts: {
    type: 'number',
    description: `how many times --replay injects the fault (default ${ATTEMPTS})`,
  },
  json: toggle('print the result as JSON'),
  junit: { type: 'string', description: 'write the result to this file as JUnit XML' },
  upstream: {
    ...UP_FLAGS.upstream,
    description: '"all" confirms each finding on real Kubernetes (docs/upstream.md)',
  },
  'upstream-dir': UP_FLAGS['upstream-dir'],
  driver: {
    type: 'string',
    suggest: DRIVER_NAMES,
    description:
      'docker or netns if the operator talks to its pods; default: hollow, whose pods run no programs',
  },
  config: { type: 'string', description: 'a YAML file that describes the lab (docs/configuration.md)' },
} as const;

const EXAMPLE = 'kubelab crashtest --manifests config/default --workload ./workload.sh -- ./bin/manager';
const REPLAY_HINT = 'a replay runs its commands in the current folder, so start it where the crash test ran';
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
const DURATION_MS_MAX = 7 * 24 * 3_600_000;

export const crashtest = defineCommand({
  usage: 'crashtest --workload <command> [flags] -- <operator command>',
  summary:
    'Finds the bugs in an operator that only a crash or a stale cache reveals, in a temporary lab (docs/crashtest.md). ' +
    'Exits with 0 without findings, 1 with findings, and 2 if the test could not run.',
  flags,
  async run({ flags, rest }) {
    const { fault, recorded, ...subject } = await subjectOf(flags, rest);
    const [shard, accepted] = [shardOf(flags.shard), await acceptedIn(flags.accepted)];
    await requireUsable(flags, subject);
    const interrupt = new AbortController();
    for (const name of SIGNALS) process.on(name, () => interrupt.abort(name));
    const { upstream, 'upstream-dir': folder, report: reportFolder } = flags;
    // Decides whether the lab needs a generated name. Containers and network namespaces are named after their
    // lab, so the name must be unique on the whole machine, not just in one kubelab home folder.
    const needsOwnName =
      flags.name === COMMON.name.default && (subject.options.driver ?? 'hollow') !== 'hollow';
    let hasResult = false;
    try {
      const report = await runCrashtest({
        subject,
        fault,
        onlyLoops: flags.loops,
        recorded,
        attempts: flags.attempts ?? ATTEMPTS,
        shard,
        jobs: flags.jobs,
        accepted,
        labName: needsOwnName ? `crashtest-${randomBytes(3).toString('hex')}` : flags.name,
        upstream: partsOf(upstream).length === 0 ? undefined : { upstream, 'upstream-dir': folder },
        budgetMs: flags.budget,
        timeoutMs: flags.timeout,
        reportFolder,
        signal: interrupt.signal,
        async onReport(result) {
          hasResult = true;
          await writeResult(flags, subject, result);
        },
      });
      if (report.stopped !== undefined) throw new Error(report.stopped);
      if (fault === undefined) suggestNextStep(report, subject.manifests?.stdin !== undefined);
      return exitCodeOf(report);
    } catch (error) {
      const signal = SIGNALS.find((name) => name === interrupt.signal.reason);
      const stopped = signal === undefined ? errorMessage(error) : `interrupted by ${signal}`;
      if (!hasResult && flags.junit !== undefined)
        await writeUserFile(
          flags.junit,
          junitXml({ findings: [], intermittent: [], trials: [], stopped, durationMs: 0 }),
        );
      const lacksFile = fault !== undefined && /not found|no such file|does not exist/i.test(stopped);
      const hint = error instanceof UsageError ? error.hint : undefined;
      // Throw a UsageError, because exit code 1 is reserved for findings.
      if (signal === undefined) throw new UsageError(stopped, hint ?? (lacksFile ? REPLAY_HINT : undefined));
      process.stderr.write('Interrupted. The operator and the lab were removed.\n');
      return convertProcessSignalToExitCode(signal);
    }
  },
});

async function writeResult(
  given: Flags<typeof flags>,
  subject: Omit<Replay, 'fault'>,
  report: Report,
): Promise<void> {
  const folder = given.report;
  try {
    if (folder === undefined) return;
    for (const finding of report.findings) await writeFinding(folder, 'finding', finding, subject);
    for (const finding of report.intermittent) await writeFinding(folder, 'intermittent', finding, subject);
    await writeSummary(folder, report);
  } finally {
    process.stdout.write(given.json ? reportJson(report) : reportText(report));
    if (given.junit !== undefined) await writeUserFile(given.junit, junitXml(report));
  }
}

function suggestNextStep({ findings, intermittent }: Report, isPiped: boolean): void {
  const [first] = [...findings, ...intermittent];
  if (first === undefined) return;

  const lead = isPiped ? 'To reproduce a finding, pipe the same manifests into' : 'To reproduce a finding:';
  warn(
    first.folder === undefined
      ? 'Add --report DIR to get diffs, logs, recordings and replay files.'
      : `${lead} "kubelab crashtest --replay ${shellQuote(`${first.folder}/replay.json`)}"`,
  );
}

function exitCodeOf({ findings, trials, plan, loops }: Report): number {
  if (loops !== undefined) return loops.length > 0 ? 1 : 0;
  if (findings.length > 0) return 1;
  // If the plan has few trials, a shard may get none of them, which is not an error.
  const isEmptyShard = trials.length === 0 && (plan?.size ?? 0) > 0;
  if (isEmptyShard || trials.some(({ result }) => result === 'passed' || result === 'accepted')) return 0;
  throw new Error('nothing was tested, because no trial reached a verdict');
}

function shardOf(text: string | undefined): Shard | undefined {
  if (text === undefined) return undefined;
  const [index = 0, count = 0] = /^\d{1,4}\/\d{1,4}$/.test(text) ? text.split('/').map(Number) : [];
  if (index >= 1 && index <= count) return { index, count };
  throw invalidValue('shard', text, 'use INDEX/COUNT, from 1/4 to 4/4 for example');
}

async function acceptedIn(file: string | undefined): Promise<string> {
  if (file === undefined) return '';
  return readText(file).catch((error: unknown) => {
    throw new UsageError(`cannot read --accepted ${file}: ${errorMessage(error)}`);
  });
}

const partsOf = (words: readonly string[]) =>
  words.length === 0 ? [] : readParts(words, '"--upstream" flag');

async function subjectOf(given: Flags<typeof flags>, rest: readonly string[]) {
  const file = given.replay;
  const stored: Partial<ReturnType<typeof parseReplay>> =
    file === undefined
      ? {}
      : await readText(file)
          .then(parseReplay)
          .catch((error: unknown) => {
            throw new UsageError(`cannot replay ${file}: ${errorMessage(error)}`);
          });
  const workload = given.workload ?? stored.workload ?? '';
  const operator = rest.length > 0 ? rest : (stored.operator ?? []);
  if (workload.trim() === '') throw new UsageError('--workload is required', EXAMPLE);
  if (operator.length === 0) throw new UsageError('the operator\'s command is missing after "--"', EXAMPLE);
  return {
    operator,
    manifests: await manifestsOf(given, stored.manifests),
    setup: given.setup ?? stored.setup,
    workload,
    check: given.check ?? stored.check,
    invariants: [...new Set([...(stored.invariants ?? []), ...given.invariant])],
    ignore: [...(stored.ignore ?? []), ...given.ignore],
    options: {
      config: given.config ?? stored.options?.config,
      driver: given.driver ?? stored.options?.driver,
      settle: given.settle ?? stored.options?.settle,
    },
    fault: stored.fault,
    recorded: stored.recorded ?? {},
  };
}

async function manifestsOf(
  given: Flags<typeof flags>,
  stored: Replay['manifests'],
): Promise<Replay['manifests']> {
  const deployment = given.deployment ?? stored?.deployment;
  const hostNetwork = given['host-network'] ?? stored?.hostNetwork;
  const sources = given.manifests.length > 0 ? given.manifests : stored?.sources;
  if (sources === undefined) {
    if ((deployment ?? hostNetwork) === undefined) return undefined;
    throw new UsageError('--deployment and --host-network need --manifests', EXAMPLE);
  }

  if (!sources.includes('-')) return { sources, deployment, hostNetwork };
  if (given.manifests.length > 0) return { sources, stdin: await readStdin(), deployment, hostNetwork };

  const stdin = stored?.stdin ?? (process.stdin.isTTY ? '' : await readStdin());
  if (stdin.trim() === '')
    throw new UsageError(
      'the crash test read its manifests from standard input, and a replay file does not contain them',
      'pipe the same manifests into this command',
    );
  return { sources, stdin, deployment, hostNetwork };
}

async function readStdin(): Promise<string> {
  try {
    return decodeText(await buffer(process.stdin), 'standard input');
  } catch (error) {
    throw new UsageError(errorMessage(error));
  }
}

/** Rejects invalid input early, instead of failing minutes later. */
async function requireUsable(
  given: Flags<typeof flags>,
  { operator: [program = ''], invariants = [] }: Pick<Replay, 'operator' | 'invariants'>,
): Promise<void> {
  for (const source of invariants)
    try {
      compileInvariant(source);
    } catch (error) {
      throw new UsageError(`invalid argument "${source}" for "--invariant" flag: ${errorMessage(error)}`);
    }
  for (const name of ['budget', 'settle', 'timeout'] as const)
    if (!((given[name] ?? 1) >= 1 && (given[name] ?? 1) <= DURATION_MS_MAX))
      throw new UsageError(
        `invalid argument for "--${name}" flag`,
        'use a duration from 1ms to 168h, such as 10m',
      );
  for (const name of ['jobs', 'attempts'] as const) {
    const count = given[name] ?? 1;
    if (!Number.isInteger(count) || count < 1 || count > COUNTS_MAX[name])
      throw new UsageError(
        `invalid argument for "--${name}" flag`,
        `use a whole number from 1 to ${COUNTS_MAX[name]}`,
      );
  }
  const isReplay = given.replay !== undefined;
  if (isReplay && (given.shard !== undefined || given.jobs > 1))
    throw new UsageError('--shard and --jobs cannot be used with --replay, which has only one trial');
  const forTrials = (['replay', 'shard', 'budget', 'accepted'] as const).find(
    (name) => given[name] !== undefined,
  );
  if (given.loops && (forTrials !== undefined || given.jobs > 1))
    throw new UsageError(`--${forTrials ?? 'jobs'} cannot be used with --loops, which runs no trials`);
  if (!isReplay && given.attempts !== undefined) throw new UsageError('--attempts needs --replay');
  if (program.includes('/') && !existsSync(program))
    throw new UsageError(
      `the operator "${program}" is not an executable file: it does not exist${program.startsWith('/') ? '' : ` in ${process.cwd()}`}`,
      isReplay ? REPLAY_HINT : 'build it first, or correct the path',
    );
  if (program.includes('/') ? !(await isProgram(program)) : (await findProgram(program)) === undefined)
    throw new UsageError(
      `the operator "${program}" is not an executable file`,
      'for a shell command, use: -- sh -c "…"',
    );
  for (const part of partsOf(given.upstream)) await programFor(part, given['upstream-dir'], undefined);
  try {
    if (given.report !== undefined) {
      await mkdir(given.report, { recursive: true, mode: 0o700 });
      await access(given.report, constants.W_OK);
    }
    if (given.junit !== undefined) {
      await mkdir(dirname(given.junit), { recursive: true });
      await (await open(given.junit, 'a', 0o600)).close();
    }
  } catch (error) {
    throw new UsageError(`cannot write the result: ${errorMessage(error)}`);
  }
}
