/**
 * Runs the tests: `run-tests.ts [LANE] [WORD...] [--case PATTERN] [--jobs N]`. The lanes are `unit` (fast, nothing installed), `e2e` (real
 * processes, kernels, containers), `all` (both of these), `long` (the thorough tests), `beside` (a lab compared with Kubernetes) and
 * `guest` (in a virtual machine). Words select files by their paths, and `--case` selects tests by their titles.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { run } from 'node:test';
import { spec, type TestEvent } from 'node:test/reporters';
import { parseArgs } from 'node:util';
import { batchesOf, filesOf, type Lane, ROOT, runsAlone, usesEngine } from './test-runner/lanes.ts';
import { Summary } from './test-runner/summary.ts';

/** No test file takes longer on a machine with two cores, so one that has not ended by then has failed. */
const FILE_MINUTES_MAX: Readonly<Record<Lane, number>> = {
  unit: 15,
  e2e: 15,
  long: 60,
  beside: 60,
  guest: 300,
};
const BATCH = join(import.meta.dirname, 'test-runner/batch.ts');
/** Node's totals, which `Summary` replaces. */
const TOTAL = /^(tests|suites|pass|fail|cancelled|skipped|todo|duration_ms) [\d.]+$/;

const { values: flags, positionals } = parseArgs({
  options: { case: { type: 'string' }, jobs: { type: 'string' } },
  allowPositionals: true,
});
const [wanted = 'all', ...words] = positionals;
const summary = new Summary(process.env);

const abbreviate = (message: string) => message.replace(/\s+/g, ' ').slice(0, 400);

async function* count(name: string, events: AsyncIterable<TestEvent>): AsyncGenerator<TestEvent> {
  for await (const event of events) {
    const { type, data } = event;
    const declaredIn = data !== undefined && 'file' in data ? relative(ROOT, data.file ?? ROOT) : '';
    const file = declaredIn.endsWith('.test.ts') ? declaredIn : name;
    if (type === 'test:diagnostic' && TOTAL.test(data.message)) continue;
    if (type === 'test:summary' && declaredIn !== '') summary.time(name, data.duration_ms);
    // A suite whose hook fails has no failed test of its own.
    if (type === 'test:fail' && Reflect.get(data.details.error, 'failureType') !== 'subtestsFailed')
      summary.fail(file, `${data.name}: ${abbreviate(data.details.error.message)}`);
    if (type === 'test:pass' && data.skip !== undefined)
      summary.skip(file, data.name, data.skip === true ? 'no reason given' : String(data.skip));
    // Node reports a file in which no test was selected as a test that has passed.
    else if (type === 'test:pass' && data.details.type !== 'suite' && !/(\.test|batch)\.ts$/.test(data.name))
      summary.pass();
    yield event;
  }
}

/** Runs some test files in one process, and returns the text that reports their results. */
function report(lane: Lane, files: readonly string[]): Readable {
  const paths = files.map((file) => join(ROOT, file));
  const events = run({
    ...(paths.length === 1 ? { files: paths } : { files: [BATCH], argv: paths }),
    ...(flags.case === undefined ? {} : { testNamePatterns: [new RegExp(flags.case)] }),
    cwd: ROOT,
    timeout: FILE_MINUTES_MAX[lane] * 60_000,
  });
  const name = files.length === 1 ? files.join() : `${files[0]} and ${files.length - 1} more`;
  return Readable.from(count(name, events)).pipe(new spec());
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
