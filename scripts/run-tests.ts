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
import { filesOf, type Lane, ROOT, runsAlone, usesEngine } from './test-runner/lanes.ts';
import { Summary } from './test-runner/summary.ts';

/** No test file takes longer on a machine with two cores, so one that has not ended by then has failed. */
const FILE_MINUTES_MAX: Readonly<Record<Lane, number>> = {
  unit: 15,
  e2e: 15,
  long: 60,
  beside: 60,
  guest: 300,
};
/** Node's totals, which `Summary` replaces. */
const TOTAL = /^(tests|suites|pass|fail|cancelled|skipped|todo|duration_ms) [\d.]+$/;

const { values: flags, positionals } = parseArgs({
  options: { case: { type: 'string' }, jobs: { type: 'string', default: '2' } },
  allowPositionals: true,
});
const [wanted = 'all', ...words] = positionals;
const summary = new Summary(process.env);

async function* count(events: AsyncIterable<TestEvent>): AsyncGenerator<TestEvent> {
  for await (const event of events) {
    const { type, data } = event;
    const file = data !== undefined && 'file' in data ? relative(ROOT, data.file ?? ROOT) : '';
    if (type === 'test:diagnostic' && TOTAL.test(data.message)) continue;
    if (type === 'test:summary' && file !== '') summary.time(file, data.duration_ms);
    // A suite whose hook fails has no failed test of its own.
    if (type === 'test:fail' && Reflect.get(data.details.error, 'failureType') !== 'subtestsFailed')
      summary.fail(file, data.name);
    if (type === 'test:pass' && data.skip !== undefined)
      summary.skip(file, data.name, data.skip === true ? 'no reason given' : String(data.skip));
    // Node reports a file in which no test was selected as a test that has passed.
    else if (type === 'test:pass' && data.details.type !== 'suite' && !data.name.endsWith('.test.ts'))
      summary.pass();
    yield event;
  }
}

function report(lane: Lane, files: readonly string[], concurrency = 1) {
  const events = run({
    files: files.map((file) => join(ROOT, file)),
    concurrency,
    cwd: ROOT,
    timeout: FILE_MINUTES_MAX[lane] * 60_000,
    ...(flags.case === undefined ? {} : { testNamePatterns: [new RegExp(flags.case)] }),
  });
  return Readable.from(count(events)).pipe(new spec());
}

/** Prints the results while the tests run. */
async function runInOrder(lane: Lane, files: readonly string[], concurrency = 1): Promise<void> {
  if (files.length > 0) await pipeline(report(lane, files, concurrency), process.stdout, { end: false });
}

/** Prints each file's results when it ends. One job takes the files that need the Docker engine, so that no other job waits for it. */
async function runInParallel(lane: Lane, files: readonly string[], jobs: number): Promise<void> {
  if (files.length < 2 || jobs < 2) return runInOrder(lane, files);
  const shared = files.filter((file) => !runsAlone(file));
  const others = shared.filter((file) => !usesEngine(file)).values();
  const work = async (...queues: Iterable<string>[]) => {
    for (const queue of queues)
      for (const file of queue) process.stdout.write(await text(report(lane, [file])));
  };
  await Promise.all([
    work(shared.filter(usesEngine), others),
    ...Array.from({ length: jobs - 1 }, () => work(others)),
  ]);
  await runInOrder(lane, files.filter(runsAlone));
}

async function runLane(lane: Lane): Promise<void> {
  const files = filesOf(lane, words);
  if (lane === 'e2e' || lane === 'long') return runInParallel(lane, files, Number(flags.jobs));
  return runInOrder(lane, files, lane === 'unit' ? availableParallelism() : 1);
}

const isLane = (name: string): name is Lane => name in FILE_MINUTES_MAX;
const lanes = wanted === 'all' ? ['unit', 'e2e'] : [wanted];
if (!lanes.every(isLane)) throw new Error(`unknown lane "${wanted}"`);

// Each test file is a process of its own, which would otherwise strip the types of all its imports again.
process.env.NODE_COMPILE_CACHE ??= join(ROOT, 'node_modules/.cache/kubelab');
// The members' image is built once for all files that start an engine (tests/support/engine.ts).
const images = mkdtempSync(join(tmpdir(), 'kubelab-images-'));
process.env.KUBELAB_TEST_IMAGES = images;
process.once('exit', () => rmSync(images, { recursive: true, force: true }));
// Each call of `run` adds its own listeners to the process and its output.
for (const emitter of [process, process.stdout]) emitter.setMaxListeners(0);

for (const lane of lanes) await runLane(lane);

process.stdout.write(`${summary.lines().join('\n')}\n`, () => process.exit(summary.hasPassed ? 0 : 1));
