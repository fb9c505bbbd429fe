/**
 * Runs the tests: `run-tests.ts [LANE] [WORD...] [--case PATTERN] [--jobs N] [--coverage] [--resume]
 * [--failed] [--shard INDEX/COUNT]`. Words select files by their paths, and `--case` selects tests by their
 * titles, which in `unit` include the file's path. docs/internals/testing.md describes the other flags.
 * Without a lane it runs what `npm test` runs: the checks, `unit` and `smoke`.
 *
 * A file's suffix decides its lane: `unit` (no lab), `smoke` (two small labs), `e2e` (the gate: each driver,
 * Compose, the package and the last release's data), `long` (everything else), `beside` (a lab compared with
 * Kubernetes) or `guest` (in a virtual machine).
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { batchesOf, filesInShard, filesOf, type Lane, needOf, ROOT } from './test-runner/lanes.ts';
import {
  type Leftover,
  LIST_VARIABLE,
  removeAbandoned,
  removeLeftovers,
  startWatchdog,
} from './test-runner/leftovers.ts';
import { exitWithUsageError, readOptions } from './test-runner/options.ts';
import { runProcess } from './test-runner/run-process.ts';
import { currentCommit, type SavedResult, savedResult, saveResult } from './test-runner/saved-results.ts';
import { Summary } from './test-runner/summary.ts';

/** Time limits for one test file. No file needs longer than this on two cores. */
const FILE_MINUTES_MAX: Readonly<Record<Lane, number>> = {
  unit: 10,
  smoke: 15,
  e2e: 30,
  long: 60,
  beside: 60,
  guest: 300,
};

/**
 * How many test processes run at once. Unit tests and long tests spend much of their time waiting, so more of
 * them can run in parallel.
 */
const JOBS: Readonly<Record<Lane, number>> = {
  unit: availableParallelism() + 2,
  smoke: 1,
  e2e: 2,
  long: 3,
  beside: 1,
  guest: 1,
};

const flags = readOptions();
const summary = new Summary(process.env);
const interruption = new AbortController();
const runList = startWatchdog();
let processCount = 0;

/** Runs one test process, adds its results to `results`, and removes whatever it leaves behind. */
async function* runAndCleanUp(lane: Lane, files: readonly string[], results: Summary) {
  const list = runList + String(++processCount).padStart(5, '0');
  yield* runProcess(files, results, {
    limitMs: FILE_MINUTES_MAX[lane] * 60_000,
    isBatch: lane === 'unit',
    pattern: flags.case,
    env: { [LIST_VARIABLE]: list },
    signal: interruption.signal,
  });

  // Unit tests have no labs, so their processes can wait until the end of the run.
  if (lane !== 'unit') for (const failure of await removeLeftovers(list)) results.fail(files.join(), failure);
}

/** Runs one test process, and adds its results to the summary. Yields the text that reports them. */
async function* report(lane: Lane, files: readonly string[]): AsyncGenerator<string | Buffer> {
  const { signal } = interruption;
  if (signal.aborted) return;
  if (!flags.savesResults) return yield* runAndCleanUp(lane, files, summary);

  const [own, commit, startMs] = [new Summary(process.env), currentCommit(), performance.now()];
  yield* runAndCleanUp(lane, files, own);
  // An interrupted file has no result, so `--resume` runs it again.
  if (signal.aborted) return;

  const [file, seconds] = [files.join(), Math.round((performance.now() - startMs) / 1000)];
  count(file, saveResult(lane, file, { commit, seconds, ...own.totals }));
}

function count(file: string, saved: SavedResult): void {
  summary.add(saved);
  summary.time(file, saved.seconds * 1000);
  if (saved.result === 'flaky') summary.flaky(saved.earlierFailures);
}

/**
 * Returns the files that `--resume` and `--failed` run. With `--resume`, the others count with their saved
 * results.
 */
function remaining(lane: Lane, files: readonly string[]): string[] {
  const commit = currentCommit();
  if (flags.resume && commit === undefined) exitWithUsageError('--resume needs a git checkout');
  if (!flags.resume && files.every((file) => savedResult(lane, file) === undefined))
    exitWithUsageError('--failed found no saved results for these files');

  const left: string[] = [];
  for (const file of files) {
    const saved = savedResult(lane, file);
    if (flags.failed && saved?.result === 'failed') left.push(file);
    else if (flags.resume && saved !== undefined && saved.commit === commit) count(file, saved);
    else if (flags.resume) left.push(file);
  }

  console.log(`Running ${left.length} of ${files.length} files at commit ${commit ?? 'unknown'}`);
  if (!flags.resume && left.length === 0) process.exit(0);
  return left;
}

/** Runs the files one at a time, and prints results as the tests run. */
async function runInOrder(lane: Lane, files: readonly string[]): Promise<void> {
  for (const file of files) for await (const part of report(lane, [file])) process.stdout.write(part);
}

/**
 * Runs the batches in parallel, and prints the results of each process when it exits. One job slot stays
 * reserved until `busy` resolves.
 */
async function runInParallel(
  lane: Lane,
  jobs: number,
  batches: string[][],
  busy?: Promise<void>,
): Promise<void> {
  const queue = batches.values();
  const work = async (startsAfter?: Promise<void>) => {
    await startsAfter;
    for (const files of queue) process.stdout.write(await text(report(lane, files)));
  };
  await Promise.all([work(busy), ...Array.from({ length: jobs - 1 }, () => work())]);
}

async function runLane(lane: Lane, busy?: Promise<void>): Promise<void> {
  // Without a lane, `npm run check` has already run the project rules.
  const selected = filesInShard(filesOf(lane, flags.words), flags.shard).filter(
    (file) => flags.lane !== undefined || file !== 'scripts/tidy.test.ts',
  );
  const files = flags.resume || flags.failed ? remaining(lane, selected) : selected;

  const jobs = Number(flags.jobs ?? JOBS[lane]);
  const isParallel = jobs > 1 && files.length > 1;
  // Coverage makes each process slow to start, so those runs share processes even with `--jobs 1`.
  if (lane === 'unit' && (isParallel || flags.coverage))
    return runInParallel(lane, jobs, batchesOf(files), busy);
  if (!isParallel) return runInOrder(lane, files);

  const { engine = [], machine = [], nothing = [] } = Object.groupBy(files, needOf);
  const separately = (some: readonly string[]) => some.map((file) => [file]);
  // Test files that need the Docker engine cannot run concurrently, so a single job runs them all.
  const engineJob = runInParallel(lane, 1, separately(engine));
  await runInParallel(lane, jobs, separately(nothing), engineJob);
  await runInOrder(lane, machine);
}

/**
 * Runs `npm run check`, the unit tests and the smoke test. The smoke test spends most of its time waiting, so
 * it runs in parallel with the other two. The load of starting its lab coincides with `npm run check`, which
 * cannot time out.
 */
async function runDefault(): Promise<void> {
  const smoke = runInParallel('smoke', 1, [filesOf('smoke', [])]);
  const env = { ...process.env, [LIST_VARIABLE]: runList };
  const checks = spawn('npm', ['run', '--silent', 'check'], { cwd: ROOT, env, stdio: 'inherit' });
  interruption.signal.addEventListener('abort', () => checks.kill());
  const [code] = await once(checks, 'close');
  if (code !== 0) summary.fail('npm run check', 'see its output at the top');
  await runLane('unit', smoke);
  await smoke;
}

// Share a compile cache, so that each process does not have to strip the types from all its imports again.
process.env.NODE_COMPILE_CACHE ??= join(ROOT, 'node_modules/.cache/kubelab');
// The node image is built once for all files that start a Docker engine (tests/support/engine.ts).
const images = mkdtempSync(join(tmpdir(), 'kubelab-images-'));
process.env.KUBELAB_TEST_IMAGES = images;
writeFileSync(runList, JSON.stringify({ folder: images } satisfies Leftover));
// Remove the listener limit, because each call to `run` adds listeners to the process and its stdout.
for (const emitter of [process, process.stdout]) emitter.setMaxListeners(0);

// Bundled commands start several times faster. A run of unit tests alone is often too short to gain from
// that.
if (flags.lane === 'long' || flags.lane === undefined) {
  const { bundleMembers } = await import('@kubelab/lab/processes');
  const { kubelabCommand } = await import('@kubelab/lab/self');
  await bundleMembers();
  process.env.KUBELAB_TEST_ETCD_LITE = kubelabCommand(['etcd-lite']).args.at(-1);
}

const coverage = flags.coverage ? await import('./test-runner/coverage.ts') : undefined;
coverage?.startCoverage();

await removeAbandoned();
// A second signal ends the runner at once, and leaves the rest to the watchdog.
for (const signal of ['SIGINT', 'SIGTERM'])
  process.once(signal, () => interruption.abort(new Error(`interrupted by ${signal}`)));

await (flags.lane === undefined ? runDefault() : runLane(flags.lane));

if (interruption.signal.aborted) {
  const advice = flags.savesResults ? '; add --resume to continue' : '';
  summary.fail('the run', `${(interruption.signal.reason as Error).message}${advice}`);
}
for (const failure of await removeLeftovers(runList)) summary.fail('the run', failure);

const lines = [...(coverage?.reportCoverage() ?? []), ...summary.lines()];
process.stdout.write(`${lines.join('\n')}\n`, () => process.exit(summary.hasPassed ? 0 : 1));
