/**
 * Runs the tests: `run-tests.ts [LANE] [WORD...] [--case PATTERN] [--jobs N] [--coverage] [--resume] [--failed]
 * [--shard INDEX/COUNT]`. Words select files by their paths, and `--case` selects tests by their titles, which in
 * `unit` include the file's path. docs/internals/testing.md describes the other flags.
 * Without a lane it runs what `npm test` runs: the checks, `unit` and `smoke`.
 *
 * The lanes are `unit` (needs nothing installed), `smoke` (one real lab), `e2e` (installation, every driver and every component as a real
 * process), `long` (slow and exhaustive tests), `beside` (a lab compared with Kubernetes) and `guest` (in a virtual machine).
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { batchesOf, filesInShard, filesOf, type Lane, needOf, ROOT } from './test-runner/lanes.ts';
import { LAB_LISTS, removeLeftoverLabs } from './test-runner/leftover-labs.ts';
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

/** How many test processes run at once. Unit tests and long tests spend much of their time waiting, so more of them can run in parallel. */
const JOBS: Readonly<Record<Lane, number>> = {
  unit: availableParallelism() + 1,
  smoke: 1,
  e2e: 2,
  long: 3,
  beside: 1,
  guest: 1,
};

const flags = readOptions();
const summary = new Summary(process.env);
const interruption = new AbortController();

/** Runs one test process, and adds its results to the summary. Yields the text that reports them. */
async function* report(lane: Lane, files: readonly string[]): AsyncGenerator<string | Buffer> {
  const { signal } = interruption;
  const limitMs = FILE_MINUTES_MAX[lane] * 60_000;
  const options = { limitMs, isBatch: lane === 'unit', pattern: flags.case, signal };
  if (signal.aborted) return;
  if (!flags.savesResults) return yield* runProcess(files, summary, options);

  const [own, commit, startMs] = [new Summary(process.env), currentCommit(), performance.now()];
  yield* runProcess(files, own, options);
  // An interrupted file has no result, so `--resume` runs it again.
  if (signal.aborted) return;

  const [file, seconds] = [files.join(), Math.round((performance.now() - startMs) / 1000)];
  count(file, saveResult(lane, file, { commit, seconds, ...own.totals }));
  removeLeftoverLabs();
}

function count(file: string, saved: SavedResult): void {
  summary.add(saved);
  summary.time(file, saved.seconds * 1000);
  if (saved.result === 'flaky') summary.flaky(saved.earlierFailures);
}

/** Returns the files that `--resume` and `--failed` run. With `--resume`, the others count with their saved results. */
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
 * Runs the batches in parallel, and prints the results of each process when it exits. One job slot stays reserved until `busy` resolves.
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
 * Runs `npm run check`, the unit tests and the smoke test. The smoke test spends most of its time waiting, so it runs in parallel with the
 * other two. The load of starting its lab coincides with `npm run check`, which cannot time out.
 */
async function runDefault(): Promise<void> {
  const smoke = runInParallel('smoke', 1, [filesOf('smoke', [])]);
  const checks = spawn('npm', ['run', '--silent', 'check'], { cwd: ROOT, stdio: 'inherit' });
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
process.once('exit', () => rmSync(images, { recursive: true, force: true }));
// Remove the listener limit, because each call to `run` adds listeners to the process and its stdout.
for (const emitter of [process, process.stdout]) emitter.setMaxListeners(0);

if (flags.lane === 'long') {
  const { bundleMembers } = await import('@kubelab/lab/processes');
  const { kubelabCommand } = await import('@kubelab/lab/self');
  await bundleMembers();
  process.env.KUBELAB_TEST_ETCD_LITE = kubelabCommand(['etcd-lite']).args.at(-1);
}

const coverage = flags.coverage ? await import('./test-runner/coverage.ts') : undefined;
coverage?.startCoverage();

// Remove what a killed run has left behind. A second signal ends the runner at once.
process.env.KUBELAB_TEST_LAB_LISTS = LAB_LISTS;
removeLeftoverLabs();
for (const signal of ['SIGINT', 'SIGTERM'])
  process.once(signal, () => interruption.abort(new Error(`interrupted by ${signal}`)));

await (flags.lane === undefined ? runDefault() : runLane(flags.lane));

if (interruption.signal.aborted) {
  const advice = flags.savesResults ? '; add --resume to continue' : '';
  summary.fail('the run', `${(interruption.signal.reason as Error).message}${advice}`);
  // Give the test processes time to exit.
  await delay(1000);
}
removeLeftoverLabs();

const lines = [...(coverage?.reportCoverage() ?? []), ...summary.lines()];
process.stdout.write(`${lines.join('\n')}\n`, () => process.exit(summary.hasPassed ? 0 : 1));
