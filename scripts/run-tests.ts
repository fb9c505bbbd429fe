/**
 * Runs the tests: `run-tests.ts [LANE] [WORD...] [--case PATTERN] [--jobs N]`. The lanes are `unit` (fast, nothing installed), `e2e` (real
 * processes, kernels, containers), `all` (both of these), `long` (the thorough tests), `beside` (a lab compared with Kubernetes) and
 * `guest` (in a virtual machine). Words select files by their paths, and `--case` selects tests by their titles.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { parseArgs } from 'node:util';
import { batchesOf, filesOf, type Lane, ROOT, runsAlone, usesEngine } from './test-runner/lanes.ts';
import { runProcess } from './test-runner/run-process.ts';
import { Summary } from './test-runner/summary.ts';

/** No test file takes longer on a machine with two cores, so one that has not ended by then has failed. */
const FILE_MINUTES_MAX: Readonly<Record<Lane, number>> = {
  unit: 5,
  e2e: 15,
  long: 60,
  beside: 60,
  guest: 300,
};

const { values: flags, positionals } = parseArgs({
  options: { case: { type: 'string' }, jobs: { type: 'string' } },
  allowPositionals: true,
});
const [wanted = 'all', ...words] = positionals;
const summary = new Summary(process.env);

function report(lane: Lane, files: readonly string[]): Readable {
  const limitMs = FILE_MINUTES_MAX[lane] * 60_000;
  return runProcess(files, summary, { limitMs, isBatch: lane === 'unit', pattern: flags.case });
}

/** Prints the results while the tests run. */
async function runInOrder(lane: Lane, files: readonly string[]): Promise<void> {
  for (const file of files) await pipeline(report(lane, [file]), process.stdout, { end: false });
}

/** Prints the results of each process when it ends. The first job starts with `serial`, whose files would only wait for each other. */
async function runInParallel(lane: Lane, jobs: number, batches: string[][], serial: string[][] = []) {
  const queue = batches.values();
  const work = async (mine: Iterable<string[]>) => {
    for (const files of mine) process.stdout.write(await text(report(lane, files)));
  };
  await Promise.all([
    work(serial).then(() => work(queue)),
    ...Array.from({ length: jobs - 1 }, () => work(queue)),
  ]);
}

async function runLane(lane: Lane): Promise<void> {
  const files = filesOf(lane, words);
  // Unit tests also wait for timers, so one more job than cores keeps the cores busy.
  const jobs = Number(flags.jobs ?? (lane === 'unit' ? availableParallelism() + 1 : 2));
  if (!(jobs > 1) || files.length < 2 || lane === 'beside' || lane === 'guest')
    return runInOrder(lane, files);
  if (lane === 'unit') return runInParallel(lane, jobs, batchesOf(files));
  const { engine = [], other = [] } = Object.groupBy(
    files.filter((file) => !runsAlone(file)).map((file) => [file]),
    (batch) => (batch.some(usesEngine) ? 'engine' : 'other'),
  );
  await runInParallel(lane, jobs, other, engine);
  await runInOrder(lane, files.filter(runsAlone));
}

const isLane = (name: string): name is Lane => name in FILE_MINUTES_MAX;
const lanes = wanted === 'all' ? ['unit', 'e2e'] : [wanted];
if (!lanes.every(isLane)) throw new Error(`unknown lane "${wanted}"`);

// Each process would otherwise strip the types of all its imports again.
process.env.NODE_COMPILE_CACHE ??= join(ROOT, 'node_modules/.cache/kubelab');
// The members' image is built once for all files that start an engine (tests/support/engine.ts).
const images = mkdtempSync(join(tmpdir(), 'kubelab-images-'));
process.env.KUBELAB_TEST_IMAGES = images;
process.once('exit', () => rmSync(images, { recursive: true, force: true }));
// Each call of `run` adds its own listeners to the process and its output.
for (const emitter of [process, process.stdout]) emitter.setMaxListeners(0);

for (const lane of lanes) await runLane(lane);

process.stdout.write(`${summary.lines().join('\n')}\n`, () => process.exit(summary.hasPassed ? 0 : 1));
