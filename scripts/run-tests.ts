/**
 * Runs the tests: `run-tests.ts [LANE] [WORD...] [--case PATTERN] [--jobs N] [--coverage]`. Words select files by their paths, and `--case`
 * selects tests by their titles, which in `unit` include the file's path.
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
import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { parseArgs } from 'node:util';
import {
  batchesOf,
  filesOf,
  hasLongTests,
  type Lane,
  occupiesCore,
  ROOT,
  runsAlone,
  usesEngine,
} from './test-runner/lanes.ts';
import { runProcess } from './test-runner/run-process.ts';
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

const { values: flags, positionals } = parseArgs({
  options: { case: { type: 'string' }, jobs: { type: 'string' }, coverage: { type: 'boolean' } },
  allowPositionals: true,
});
const [wanted, ...words] = positionals;
const summary = new Summary(process.env);

function report(lane: Lane, files: readonly string[]): Readable {
  const limitMs = FILE_MINUTES_MAX[lane] * 60_000;
  const isThorough = lane === 'long' && files.some(hasLongTests);
  return runProcess(files, summary, { limitMs, isBatch: lane === 'unit', isThorough, pattern: flags.case });
}

/** Runs the files one at a time, and prints results as the tests run. */
async function runInOrder(lane: Lane, files: readonly string[]): Promise<void> {
  for (const file of files) await pipeline(report(lane, [file]), process.stdout, { end: false });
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
  const files = filesOf(lane, words).filter(
    (file) => wanted !== undefined || file !== 'scripts/tidy.test.ts',
  );
  const jobs = Number(flags.jobs ?? JOBS[lane]);
  const isParallel = jobs > 1 && files.length > 1;
  // Coverage makes each process slow to start, so those runs share processes even with `--jobs 1`.
  if (lane === 'unit' && (isParallel || flags.coverage))
    return runInParallel(lane, jobs, batchesOf(files), busy);
  if (!isParallel) return runInOrder(lane, files);
  const {
    engine = [],
    core = [],
    other = [],
  } = Object.groupBy(
    files.filter((file) => !runsAlone(file)).map((file) => [file]),
    (batch) => {
      if (batch.some(usesEngine)) return 'engine';
      return batch.some(occupiesCore) ? 'core' : 'other';
    },
  );
  // Test files that need the Docker engine cannot run concurrently, so a single job runs them all.
  const engineJob = runInParallel(lane, 1, engine);
  await runInParallel(lane, 1, core);
  await runInParallel(lane, jobs, other, engineJob);
  await runInOrder(lane, files.filter(runsAlone));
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

const isLane = (name: string): name is Lane => name in FILE_MINUTES_MAX;
if (wanted !== undefined && !isLane(wanted)) throw new Error(`unknown lane "${wanted}"`);

// Share a compile cache, so that each process does not have to strip the types from all its imports again.
process.env.NODE_COMPILE_CACHE ??= join(ROOT, 'node_modules/.cache/kubelab');
// The node image is built once for all files that start a Docker engine (tests/support/engine.ts).
const images = mkdtempSync(join(tmpdir(), 'kubelab-images-'));
process.env.KUBELAB_TEST_IMAGES = images;
process.once('exit', () => rmSync(images, { recursive: true, force: true }));
// Remove the listener limit, because each call to `run` adds listeners to the process and its stdout.
for (const emitter of [process, process.stdout]) emitter.setMaxListeners(0);

if (wanted === 'long') {
  const { bundleMembers } = await import('@kubelab/lab/processes');
  const { kubelabCommand } = await import('@kubelab/lab/self');
  await bundleMembers();
  process.env.KUBELAB_TEST_ETCD_LITE = kubelabCommand(['etcd-lite']).args.at(-1);
}

const coverage = flags.coverage ? await import('./test-runner/coverage.ts') : undefined;
coverage?.startCoverage();

await (wanted === undefined ? runDefault() : runLane(wanted));

const lines = [...(coverage?.reportCoverage() ?? []), ...summary.lines()];
process.stdout.write(`${lines.join('\n')}\n`, () => process.exit(summary.hasPassed ? 0 : 1));
